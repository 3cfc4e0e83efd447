"""A client whose only address is that of a load balancer, while a node or the client itself is frozen."""

import contextlib
import signal
import time

from callers import FAILOVER_MS, connected
from fixture import SdkTest, processes
from links import Link
from proxies import Balancer

SOON_MS = 8000  # Far less than it takes pings to find a silent connection.
LOCK_MS = 6000
FOLLOW_MS = 3500
SLOW_BYTES_PER_SECOND = 400_000


class BalancerTest(SdkTest):
    def setUp(self):
        self.ports = self.nodes.client_ports
        self.balancer = self.enterContext(contextlib.closing(Balancer(self.ports[0])))

    def caller(self):
        return self.enterContext(connected(self.balancer.address, FAILOVER_MS, "endpoints_only=1"))

    @contextlib.contextmanager
    def first_node_frozen(self):
        self.nodes.freeze(0)
        try:
            yield
        finally:
            self.nodes.nodes[0].send_signal(signal.SIGCONT)
            self.nodes.await_state()

    def test_calls_locks_and_watches_leave_a_frozen_node(self):
        writer, ranger, commander, holder, watcher = (self.caller() for _ in range(5))
        ranger.result("range", "default", "{k}")
        commander.result("command", "typed", "GET=k")
        watcher.result("watch", "default", "watched=0")
        holder.result("lock", "linearizable", f"kept={LOCK_MS}=a")
        self.balancer.route(self.ports)  # Each third connection still goes to the frozen node.
        with self.first_node_frozen():
            ttl_over = time.monotonic() + LOCK_MS / 1000
            writer.result("write", "default", "watched=1", SOON_MS)
            ranger.result("range", "default", "{k}", SOON_MS)
            # A command has no op id, so the first one waits at its node until its timeout.
            commander("command", "typed", "GET=k", 2000)
            commander.result("command", "typed", "GET=k", SOON_MS)
            self.until("the change", lambda: watcher.result("watched", "-", "watched")["state"] == {"watched": "1"})
            time.sleep(max(ttl_over - time.monotonic(), 0))
            self.assertIs(holder.result("held", "linearizable", "kept"), True)
            self.assertEqual(writer.result("get", "linearizable", "kept"), ["a"])
        self.until("the end of the old connections", lambda: max(writer.sockets(), holder.sockets()) == 1)

    def test_a_command_gets_its_reply_from_a_node_that_has_only_stalled(self):
        call = self.caller()
        self.balancer.route(self.ports[1:])
        with self.first_node_frozen():
            call.send("command", "typed", "INCR=stalled", 2 * SOON_MS)
            self.until("a new connection", lambda: self.balancer.connections > 1)
            time.sleep(1)  # The stall outlasts the change of connections.
        self.assertEqual(call.answer(), "ok")
        self.assertEqual(call.result("get", "typed", "stalled"), ["1"])

    def test_a_wait_for_a_lock_and_a_watch_follow_the_other_calls_to_a_new_connection(self):
        call = self.caller()
        call.result("watch", "default", "followed=0")
        with self.client.lock("followed", ttl=600, bucket="linearizable"):
            call("many", "linearizable", "lock/1/0/followed=60000=a", 10 * SOON_MS)
            self.until("the wait", lambda: any(self.nodes.figure(i, "henge_lock_waiters") for i in range(self.SIZE)))
            self.balancer.forget()
            call.result("write", "default", "followed=1", SOON_MS)
        # By themselves, both would notice the silence only after 6 s.
        self.assertEqual(call.tally(FOLLOW_MS), {"ok": 1})
        processes.wait_until(lambda: call.result("watched", "-", "followed")["state"] == {"followed": "1"}, None,
                             "the change", FOLLOW_MS / 1000)

    def test_the_first_connection_may_reach_a_frozen_node(self):
        self.balancer.route(self.ports)
        with self.first_node_frozen():
            call = self.caller()
            call.result("put", "default", "first", SOON_MS)
            self.balancer.route(self.ports[:1])
            call.result("create-bucket", "beside-a-frozen-node", "versioned")

    def test_a_client_that_was_frozen_leaves_the_connection_that_the_balancer_has_forgotten(self):
        call = self.caller()
        call.result("write", "linearizable", "counted=0")
        with call.frozen():
            self.balancer.forget()
        call.result("increment", "linearizable", "counted", SOON_MS)
        self.assertEqual(call.result("get", "linearizable", "counted"), ["1"])

    def test_calls_that_end_before_the_failover_timeout_also_get_a_new_connection(self):
        calls = ("get", "default", "k"), ("range", "default", "{k}"), ("command", "typed", "GET=k")
        callers = [self.caller() for _ in calls]
        self.balancer.forget()
        for call, words in zip(callers, calls, strict=True):
            end = time.monotonic() + SOON_MS / 1000
            while (ending := call(*words, FAILOVER_MS // 2)) != "ok":
                self.assertLess(time.monotonic(), end, (words, ending))

    def test_a_wait_for_a_lock_is_no_silence(self):
        self.enterContext(self.client.lock("awaited", ttl=600, bucket="linearizable"))
        call = self.enterContext(connected(self.balancer.address, 2000, "endpoints_only=1"))
        call.result("get", "default", "k")
        connections = self.balancer.connections
        self.assertRegex(call("lock", "linearizable", "awaited=60000=a", 3500), "^not-applied ")
        self.assertEqual(self.balancer.connections, connections)

    def test_a_slow_link_is_no_frozen_node(self):
        link = self.enterContext(contextlib.closing(Link(self.ports[0], SLOW_BYTES_PER_SECOND)))
        call = self.enterContext(connected(f"127.0.0.1:{link.port}", FAILOVER_MS, "endpoints_only=1"))
        value = "v" * SLOW_BYTES_PER_SECOND
        call.result("write", "default", f"{{slow}}={value}")
        self.assertEqual(call.result("get", "default", "{slow}"), [value])
        self.assertEqual(call.result("range", "default", "{slow}"), ["{slow}"])
        call.result("command", "typed", f"APPEND=slow=*{len(value)}")
        self.assertEqual(call.result("command", "typed", "GET=slow"), len(value))
