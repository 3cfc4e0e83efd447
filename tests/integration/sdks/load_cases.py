"""One client that asks for much: bursts, many waits, timeouts beside a stall, a slow reader, and large messages."""

import signal
import time

from callers import CALL_MS, connected
from fixture import SdkTest

MIB = 1 << 20
BURST = 100_000
STALL_S = 2


class LoadTest(SdkTest):
    SIZE = 1

    def setUp(self):
        self.call = self.enterContext(connected(self.nodes.endpoints, 500))

    def assert_that_all_kinds_of_calls_work(self):
        for words in (("put", "default", "{k}"), ("range", "default", "{k}"), ("command", "typed", "INCR=k"),
                      ("watch", "default", "{k}=0"), ("lock", "linearizable", f"{self.id()}=60000=a")):
            self.call.result(*words)

    def test_waits_for_locks_hold_up_no_other_call(self):
        for key in "a", "b":
            self.enterContext(self.client.lock(key, ttl=600, bucket="linearizable"))
            self.call("many", "linearizable", f"lock/550/0/{key}=60000=x", 10 * CALL_MS)
        self.until("the waits", lambda: self.nodes.figure(0, "henge_lock_waiters") > 1050)
        self.assert_that_all_kinds_of_calls_work()
        self.assertEqual(self.call.tally(0), {"open": 1100})
        self.assertEqual(self.call("close", "-", "-", CALL_MS), "ok")
        self.assertEqual(self.call.tally(), {"not-applied CANCELLED": 1100})

    def test_watches_hold_up_no_other_call(self):
        for i in range(1100):
            self.assertEqual(self.call("watch", "default", f"many{i}:=0", CALL_MS), "ok")
        self.assert_that_all_kinds_of_calls_work()
        self.client.put("many1099:k", b"1")
        self.until("the change", lambda: self.call.result("watched", "-", "many1099:")["state"] == {"many1099:k": "1"})

    def test_timeouts_beside_a_stall_dont_get_the_connection_cut(self):
        self.call.result("range", "default", "{stall}")
        self.nodes.freeze(0)
        try:
            self.call("many", "default", f"range/{3000 * STALL_S}/3000/{{stall}}", 100)
            self.call("many", "typed", f"command/{1000 * STALL_S}/1000/GET=stall", 100)
            ends = self.call.tally()
        finally:
            self.nodes.nodes[0].send_signal(signal.SIGCONT)
        self.assertFalse({"ok", "open"} & set(ends), ends)
        self.assert_that_all_kinds_of_calls_work()
        self.assertEqual(self.nodes.figure(0, "henge_connections_cut_total"), 0)

    def test_a_slow_watcher_skips_old_states(self):
        def watched():
            return self.call.result("watched", "-", "slow")

        self.call.result("watch", "default", "slow=200")
        for i in range(100):
            self.client.put("slow", b"%d" % i)
            time.sleep(0.01)  # The node would merge changes that come at once, even for a quick reader.
        before = watched()["changes"]
        self.until("the last state", lambda: watched()["state"] == {"slow": "99"})
        self.assertLessEqual(watched()["changes"] - before, 4)

    def test_the_calls_of_a_burst_wait_for_their_turn(self):
        self.client.create_bucket("burst")
        self.call.result("get", "burst", "k")
        self.call("many", "burst", f"put/{BURST}/0/#", 5000)
        ends = self.call.tally(10 * CALL_MS)
        applied, unknown = ends.get("ok", 0), sum(count for end, count in ends.items() if end.startswith("unknown"))
        self.assertEqual((sum(ends.values()), ends.get("open")), (BURST, None))
        # On a busy machine even the few calls that are in flight at the end may miss their timeout.
        self.assertTrue(applied > 0 and unknown <= BURST // 20, ends)
        self.assertTrue(applied <= sum(1 for _ in self.client.scan(bucket="burst")) <= applied + unknown, ends)

    def test_the_largest_commands_and_replies(self):
        for size in 2 * MIB, 8 * MIB:
            self.call.result("command", "typed", f"SET=large=*{size}")
            self.assertEqual(self.call.result("command", "typed", "GET=large"), size)
        self.assertEqual(self.call("command", "typed", f"SET=large=*{9 * MIB}", CALL_MS), "error")
        self.assertEqual(self.call("command", "typed", f"SET=large=*{11 * MIB}", CALL_MS),
                         "not-applied INVALID_ARGUMENT")
        self.assertRegex(self.call.message(), "10 MiB|10485760")
        self.assertEqual(self.call.result("command", "typed", "MGET" + "=large" * 9, 3 * CALL_MS), 72 * MIB)
        self.assertEqual(self.call("command", "typed", "MGET" + "=large" * 40, 3 * CALL_MS), "error")
