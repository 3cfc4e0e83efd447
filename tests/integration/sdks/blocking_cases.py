"""Blocking Redis commands, which only C++ and Python have, and the command `henge`, which uses the C++ SDK."""

import subprocess

from callers import CALL_MS, FAILOVER_MS, connected
from credential_cases import TokenCases
from fixture import TIMEOUT_S, SdkTest, run
from wire import HENGE

WAITS = 1100


def blocked(nodes):
    return nodes.figure(0, "henge_typed_blocked_commands")


class BlockingTest(SdkTest):
    SIZE = 1

    def test_blocked_commands_hold_up_no_other_call_and_end_at_close(self):
        call = self.enterContext(connected(self.nodes.endpoints, 500))
        call("many", "typed", f"command/{WAITS}/0/BLPOP=queue#=0", 10 * CALL_MS)
        self.until("the waits", lambda: blocked(self.nodes) == WAITS)
        call.result("range", "default", "{k}")
        call.result("command", "typed", f"RPUSH=queue{WAITS - 1}=a")
        self.until("the pop", lambda: blocked(self.nodes) == WAITS - 1)
        self.assertEqual(call("close", "-", "-", CALL_MS), "ok")
        self.assertEqual(call.tally(), {"ok": 1, "not-applied CANCELLED": WAITS - 1})
        self.assertEqual(blocked(self.nodes), 0)


class BlockingTokenTest(TokenCases):
    def test_a_blocked_command_outlasts_its_token(self):
        call = self.enterContext(connected(self.nodes.endpoints, FAILOVER_MS, self.setting))
        call("many", "typed", "command/2/0/BLPOP=queue#=0", 10 * CALL_MS)
        self.until("the waits", lambda: blocked(self.nodes) == 2)
        self.replace_token()
        call.result("command", "typed", "RPUSH=queue0=a")
        self.until("the pop", lambda: call.tally(0).get("ok") == 1)
        self.assertEqual(call("close", "-", "-", CALL_MS), "ok")
        self.assertEqual(call.tally(), {"not-applied CANCELLED": 1})


class CommandTest(TokenCases):
    def test_henge_watch_outlasts_its_token(self):
        henge = [HENGE, "--endpoint", self.nodes.endpoints, "--token-file", self.token]
        watch = self.enterContext(subprocess.Popen([*henge, "watch", "present", "--count=2"], text=True,
                                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(watch.kill)
        self.assertEqual(watch.stdout.readline(), "put\tpresent\t1\n")
        self.replace_token()
        run(*henge, "put", "present", "2")
        self.assertEqual((*watch.communicate(timeout=TIMEOUT_S), watch.returncode), ("put\tpresent\t2\n", "", 0))
