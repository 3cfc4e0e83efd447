"""What docs/reference/sdks/README.md promises to a service: its start and its end, logs, the hook, and typed values."""

import contextlib
import json
import signal
import threading
import time

from callers import CALL_MS, FAILOVER_MS, connected
from fixture import TIMEOUT_S, SdkTest, henge
from proxies import TappedLink

DOWN_S = 3.5  # Longer than it may take to connect.
HELD_BACK_S = 0.5  # A request is held back for so long, so that the close begins while the request is in flight.


class ServiceTest(SdkTest):
    SIZE = 1

    def setUp(self):
        self.call = self.enterContext(connected(self.nodes.endpoints))

    def restart(self):
        self.nodes.kill(0)
        self.nodes.bring_back(0)

    def test_a_client_is_made_while_the_cluster_is_down(self):
        self.nodes.kill(0)
        try:
            call = self.enterContext(connected(self.nodes.endpoints, FAILOVER_MS, "lazy=1"))
            self.assertRegex(call("put", "default", "lazy", 200), "^not-applied (UNAVAILABLE|DEADLINE_EXCEEDED)$")
            self.assertIn(self.nodes.endpoints, call.message())
            for word in "put/1/0/lazy", "range/1/0/{lazy}", "command/1/0/GET=lazy":
                self.assertEqual(call("many", "typed" if "GET" in word else "default", word, 3 * CALL_MS), "ok")
            call.send("create-bucket", "lazy", "versioned", 3 * CALL_MS)
            time.sleep(DOWN_S)
        finally:
            self.nodes.bring_back(0)
        self.assertEqual(call.answer(), "ok")
        self.assertEqual(call.tally(3 * CALL_MS), {"ok": 3})

    def test_close_lets_an_update_end_and_releases_the_locks(self):
        in_flight = threading.Event()

        def hold_back(data):
            if b"closing" in data:
                in_flight.set()
                time.sleep(HELD_BACK_S)

        link = self.enterContext(contextlib.closing(TappedLink(self.nodes.client_ports[0], hold_back)))
        call = self.enterContext(connected(f"127.0.0.1:{link.port}", CALL_MS, "endpoints_only=1"))
        self.client.put("closing", b"1")
        self.call.result("lock", "linearizable", "theirs=600000=b")
        call.result("lock", "linearizable", "mine=600000=a")
        call.result("watch", "default", "{close}=0")
        call("many", "linearizable", "lock/1/0/theirs=600000=a", 10 * CALL_MS)
        self.until("the wait", lambda: self.nodes.figure(0, "henge_lock_waiters") == 1)
        call("many", "default", "append/1/0/closing", CALL_MS)
        self.assertTrue(in_flight.wait(TIMEOUT_S))
        self.assertEqual(call("close", "-", "-", CALL_MS), "ok")
        self.assertEqual(call.tally(), {"ok": 1, "not-applied CANCELLED": 1})
        self.assertEqual(self.client.get("closing").values, [b"1+"])
        self.assertIs(call.result("held", "linearizable", "mine"), False)
        self.assertEqual(self.client.get("mine", bucket="linearizable").values, [])
        # The closed client has left the queue, so the lock is free at once and not after that client's TTL.
        self.call.result("unlock", "linearizable", "theirs")
        self.call.result("lock", "linearizable", "theirs=600000=b", 3000)

    def test_close_doesnt_wait_for_ever_for_a_frozen_node(self):
        self.call.result("lock", "linearizable", "frozen=600000=a")
        self.nodes.freeze(0)
        self.addCleanup(self.nodes.nodes[0].send_signal, signal.SIGCONT)
        self.call("many", "default", "get/1/0/k", 100 * CALL_MS)
        self.assertEqual(self.call("close", "-", "-", CALL_MS), "ok")
        self.assertEqual(self.call.tally(), {"not-applied CANCELLED": 1})

    def test_restarts_of_a_node_are_logged_once_each_and_leave_no_socket(self):
        self.call.result("watch", "default", "secret=0")
        sockets = self.call.sockets()
        for restarts in 1, 2:
            self.restart()
            self.call.result("write", "default", f"secret={restarts}")
            self.until("the watch", lambda value=str(restarts):
                       self.call.result("watched", "-", "secret")["state"] == {"secret": value})
            self.assertEqual([self.nodes.endpoints in line for line in self.call.logged("warning")], [True] * restarts)
            self.assertGreaterEqual(sum(self.nodes.endpoints in line for line in self.call.logged("info")), restarts)
        self.assertNotIn("secret", "".join(self.call.logged("warning") + self.call.logged("info")))
        self.until("the end of the old sockets", lambda: self.call.sockets() <= sockets)

    def test_an_ended_watch_and_a_lost_lock_are_logged(self):
        self.client.create_bucket("dropped", kind="linearizable")
        self.call.result("watch", "dropped", "secret=0")
        self.call.result("lock", "dropped", "secret=1500=a")
        self.client.drop_bucket("dropped")
        self.until("the end of the watch", lambda: self.call.result("watched", "-", "secret")["ended"] == "NOT_FOUND")
        self.until("the loss of the lock", lambda: not self.call.result("held", "dropped", "secret"))
        for what in "watch", "lock":
            self.until(f"a line about the {what}", lambda word=what: any(
                word in line and "dropped" in line for line in self.call.logged("warning")))
        self.assertNotIn("secret", "".join(self.call.logged("warning")))

    def test_the_hook_sees_each_call_once(self):
        self.call.hooked()
        calls = [("put", "default", "{h}", "put default OK"), ("get", "default", "{h}", "get default OK"),
                 ("append", "default", "{h}", "update default OK"), ("touch", "default", "{h}", "touch default OK"),
                 ("range", "default", "{h}", "range default OK"), ("delete", "default", "{h}", "delete default OK"),
                 ("scan-page", "default", "{h}==1", "scan default OK"), ("get", "none", "h", "get none NOT_FOUND"),
                 ("put-many", "default", "h1=h2", "put_many default OK"),
                 ("get-many", "default", "h1=h2", "get_many default OK"),
                 ("put-json", "default", "h3=1", "put default OK"),
                 ("add-json", "default", "h3=2", "update default OK"),
                 ("put-if-absent", "linearizable", "h", "put_if linearizable OK"),
                 ("put-if-absent", "linearizable", "h", "put_if linearizable ABORTED"),
                 ("increment", "linearizable", "h", "increment linearizable OK"),
                 ("command", "typed", "GET=h", "execute typed OK"),
                 ("lock", "linearizable", "hooked=60000=a", "lock linearizable OK"),
                 ("unlock", "linearizable", "hooked", "unlock linearizable OK"),
                 ("create-bucket", "hooked", "typed", "create_bucket hooked OK")]
        for *words, line in calls:
            with self.subTest(line):
                self.call(*words, CALL_MS)
                self.assertEqual(self.call.hooked(), [line])

    def test_typed_values(self):
        self.assertIsNone(self.call.result("get-json", "default", "json"))
        self.call.result("add-json", "default", "json=3")
        self.assertEqual(json.loads(self.client.get("json").value), {"items": [3]})
        self.client.put("json", b' {"items": [1]}', blind=True)
        self.assertEqual(self.call.result("get-json", "default", "json"), {"items": [1, 3]})
        self.call.result("add-json", "default", "json=2")
        self.assertEqual(json.loads(self.client.get("json").value), {"items": [1, 2, 3]})

    def test_a_value_that_the_codec_cant_read_changes_nothing(self):
        for value in b"", b"{", b'{"items": [1]} more', b"\xff\xfe", b"[" * 100_000:
            with self.subTest(value[:20]):
                self.client.put("broken", value)
                for name in "get-json", "add-json":
                    self.assertEqual(self.call(name, "default", "broken=1", CALL_MS), "not-applied INVALID_ARGUMENT")
                self.assertEqual([line.split()[-1] == "OK" for line in self.call.hooked()], [False, False])
                self.assertEqual(self.client.get("broken").values, [value])

    def test_a_cursor_goes_on_in_another_process(self):
        keys = [f"{{pages}}{i}" for i in range(7)]
        self.client.put_many(dict.fromkeys(keys, b"v" * 700_000))
        other = self.enterContext(connected(self.nodes.endpoints))
        for name in "range-page", "scan-page":
            with self.subTest(name):
                pages = [self.call.result(name, "default", "{pages}==2")]
                while not pages[-1]["done"]:
                    pages.append(other.result(name, "default", f"{{pages}}={pages[-1]['cursor']}=2"))
                found = [key for page in pages for key in page["keys"]]
                self.assertEqual(found if name == "range-page" else sorted(found), keys)
                self.assertGreater(len(pages), 1)
                self.assertEqual(self.call(name, "default", "{pages}=ff00ff=2", CALL_MS),
                                 "not-applied INVALID_ARGUMENT")

    def test_the_sign_of_the_first_state_follows_the_last_present_key(self):
        self.client.put_many({f"first:{i}": b"v" * 4096 for i in range(300)})
        self.assertEqual(self.call.result("watch", "default", "first:=0"), 300)
        self.assertEqual(self.call.result("watch", "default", "nothing:=0"), 0)
        self.assertEqual(self.call("watch", "none", "first:=0", CALL_MS), "not-applied NOT_FOUND")

    def test_an_election(self):
        other = self.enterContext(connected(self.nodes.endpoints))
        self.assertIsNone(other.result("leader", "linearizable", "chair"))
        self.call.result("campaign", "linearizable", "chair=60000=a")
        self.assertEqual(other.result("leader", "linearizable", "chair"), "a")
        self.assertRegex(other("campaign", "linearizable", "chair=60000=b", 200), "^not-applied ")
        other.send("campaign", "linearizable", "chair=60000=b", CALL_MS)
        self.call.result("unlock", "linearizable", "chair")
        self.assertEqual(other.answer(), "ok")
        self.assertEqual(self.call.result("leader", "linearizable", "chair"), "b")

    def test_creating_a_bucket(self):
        for kind, name, word in (("versioned", "range", "{k}"), ("linearizable", "lock", "k=60000=a"),
                                 ("typed", "INCR", "k")):
            self.call.result("create-bucket", f"my-{kind}", kind)
            self.call.result(name, f"my-{kind}", word)
        self.assertEqual(self.call("create-bucket", "my-typed", "versioned", CALL_MS), "not-applied ALREADY_EXISTS")
        self.assertEqual(self.call("create-bucket", "No/Name", "versioned", CALL_MS), "not-applied INVALID_ARGUMENT")
        self.assertRaises(henge.NotApplied, self.client.increment, "k", bucket="my-versioned")
