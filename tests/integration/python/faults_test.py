"""One client while nodes die, freeze, join or deny it, and while the program's log or token function fails."""

import contextlib
import hashlib
import logging
import queue
import signal
import sys
import tempfile
import threading
import time
import unittest
import unittest.mock
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from fixture import TIMEOUT_S, TOP, RedisNodes, SdkTest, henge, processes

sys.path += [str(TOP / "tests/integration/resp"), str(TOP / "tests/integration/sdks")]
from proxies import Balancer


class FaultTest(SdkTest):
    def restart(self, node):
        self.nodes.start(node)
        self.nodes.await_serving(node, TIMEOUT_S)

    def test_calls_and_locks_outlast_each_node(self):
        client = self.new_client(endpoints=self.nodes.endpoints.split(",")[0])
        with client.lock("lock", ttl=20, bucket="linearizable"), client.watch("0") as watch:
            for node in range(3):
                self.nodes.kill(node)
                client.put_many({str(key): b"%d" % node for key in range(30)})
                self.assertEqual(next(watch).value, b"%d" % node)
                self.restart(node)

    def test_a_frozen_node_is_avoided_until_it_is_back(self):
        typed = self.client.bucket("typed")
        typed.put("k", b"v")
        first = typed.owners("k")[0]
        key = next(str(i) for i in range(100, 1000) if self.client.owners(str(i))[0] == first)
        process = self.nodes.nodes[first.id - 1]
        # Wait until reads of the key go to this node, because the client learns of the freeze only from such a read.
        self.until("its link", lambda: self.client.get(key).facts.coordinator == first.id)
        self.nodes.freeze(first.id - 1)
        self.addCleanup(process.send_signal, signal.SIGCONT)
        logs = self.enterContext(self.assertLogs("henge", "INFO"))
        self.assertEqual(typed.execute("GET", "k"), b"v")
        self.assertEqual([typed.execute("INCR", "n") for _ in range(3)], [1, 2, 3])
        self.assertNotEqual(self.client.put(key, b"v").facts.coordinator, first.id)
        self.until("a line", lambda: f"WARNING:henge:lost the node {first.address}: it doesn't answer" in logs.output)
        process.send_signal(signal.SIGCONT)
        self.until("the news", lambda: f"INFO:henge:the node {first.address} is back" in logs.output)
        self.until("its return", lambda: self.client.get(key).facts.coordinator == first.id)

    def test_a_write_passes_each_suspect_node_that_misses_its_probe(self):
        client = self.new_client()
        typed = client.bucket("typed")
        typed.execute("SET", "passed", 0)
        slow, frozen, _ = typed.owners("passed")
        nodes = client._scope.cluster._nodes
        self.until("all links", lambda: all(node.link for node in nodes.values()))
        for member in slow, frozen:
            nodes[member.address].health.suspect = True
        process = self.nodes.nodes[frozen.id - 1]
        self.nodes.freeze(frozen.id - 1)
        self.addCleanup(process.send_signal, signal.SIGCONT)
        with unittest.mock.patch("henge._commands.PROBE_S", 0):
            self.assertEqual(typed.execute("INCR", "passed"), 1)

    def test_a_watch_tells_what_has_changed_while_it_was_away(self):
        self.client.put_many({"w:stays": b"1", "w:goes": b"1"})
        client = self.new_client(endpoints=self.nodes.endpoints.split(",")[0], endpoints_only=True)
        with client.watch(prefix="w:") as watch:
            self.assertEqual({next(watch).key, next(watch).key}, {b"w:stays", b"w:goes"})
            self.nodes.kill(0)
            self.client.delete("w:goes")
            self.restart(0)
            self.assertEqual(next(watch), henge.Change(b"w:goes", [], 0))

    def test_another_cluster_at_the_same_address_gets_no_request(self):
        other = self.enterContext(RedisNodes(self.folder / "other", size=1))
        client = self.new_client(endpoints=other.endpoints)
        client.connect()
        # The ports determine the cluster's id, so swapping them makes another cluster.
        other.peer_ports, other.admin_ports = other.admin_ports, other.peer_ports
        other.replace_disk(0)
        other.await_serving(0, TIMEOUT_S)

        def refuses():
            with self.assertRaises(henge.Unavailable) as caught:
                client.put("k", b"v", timeout=0.2)
            return "belongs to cluster" in str(caught.exception)

        self.until("the reason", refuses)
        with self.assertLogs("henge", "WARNING"):
            self.assertEqual(client.get_or_compute("k", timeout=0.1)(lambda: b"computed")(), b"computed")


class OneNodeTest(SdkTest):
    SIZE = 1

    def handle_lines(self, emit):
        handler = logging.Handler()
        handler.handle = emit
        logging.getLogger("henge").addHandler(handler)
        self.addCleanup(logging.getLogger("henge").removeHandler, handler)

    def check_that_the_client_goes_on(self, client, name):
        losses = queue.SimpleQueue()
        client.lock(f"{name} kept", ttl=900, bucket="linearizable").acquire()
        self.nodes.kill(0)
        self.nodes.bring_back(0)
        client.put(name, b"")
        for _ in range(2):
            client.lock(name, ttl=3, on_lost=losses.put, bucket="linearizable").acquire()
            self.client.delete(name, bucket="linearizable")
            self.assertIsInstance(losses.get(timeout=TIMEOUT_S), henge.LockLost)
        client.close()
        self.assertIsNone(self.client.leader(f"{name} kept", bucket="linearizable"))

    def test_a_log_handler_that_raises_stops_nothing(self):
        lines = []
        self.handle_lines(lambda record: (lines.append(record.getMessage()), 1 / 0))
        with unittest.mock.patch.object(logging, "raiseExceptions", False):
            self.check_that_the_client_goes_on(self.new_client(), "raises")
        self.assertEqual(sum("no renewal" in line for line in lines), 2)

    def test_a_log_handler_that_blocks_stops_nothing(self):
        go_on = threading.Event()
        self.addCleanup(go_on.set)
        self.handle_lines(lambda _: go_on.wait())
        with self.new_client() as client:  # Its close writes the remaining lines before the next case begins.
            self.check_that_the_client_goes_on(client, "blocks")
            go_on.set()

    def test_a_log_handler_may_close_the_client(self):
        client, closed = self.new_client(bucket="linearizable"), threading.Event()
        self.handle_lines(lambda _: (client.close(), closed.set()))
        client.lock("released", ttl=900).acquire()
        client.lock("taken", ttl=3).acquire()
        self.client.delete("taken", bucket="linearizable")
        self.assertTrue(closed.wait(TIMEOUT_S))
        self.assertIsNone(self.client.leader("released", bucket="linearizable"))

    def test_one_silence_doesnt_prolong_the_next(self):
        balancer = self.enterContext(contextlib.closing(Balancer(*self.nodes.client_ports)))
        client = self.new_client(endpoints=balancer.address, endpoints_only=True, failover_timeout=0.3)
        client.put("silences", b"v")
        for _ in range(6):  # Five doublings of the failover timeout would outlast the call.
            balancer.forget()
            self.assertEqual(client.get("silences", timeout=8).value, b"v")


class CredentialTest(unittest.TestCase):
    """Each node has an access file of its own."""

    class Nodes(RedisNodes):
        def _command(self, i):
            return [*super()._command(i), "--access-file", str(CredentialTest.folder / f"{i}.toml")]

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="henge-python-")))
        (cls.folder / "ops").touch(0o600)
        (cls.folder / "ops").write_text("ops")
        for node in range(3):
            cls.write_rules(node, "old")
        cls.nodes = cls.enterClassContext(cls.Nodes(cls.folder / "nodes", token_file=cls.folder / "ops", size=3))
        cls.ops = cls.enterClassContext(henge.Client(cls.nodes.endpoints, token="ops", timeout=TIMEOUT_S))

    @classmethod
    def write_rules(cls, node, token):
        hashes = [f"sha256:{hashlib.sha256(one.encode()).hexdigest()}" for one in ("ops", token)]
        (cls.folder / f"{node}.toml").write_text(f'[app]\ntokens = {hashes}\nbuckets = {{ "*" = "admin" }}\n')

    def admit_only(self, token, at=range(3)):
        def is_admitted(endpoint):
            with (contextlib.suppress(henge.AccessDenied),
                  henge.Client(endpoint, token=token, endpoints_only=True, timeout=TIMEOUT_S) as client):
                return client.members()
            return False

        for node in at:
            self.write_rules(node, token)
            self.nodes.nodes[node].send_signal(signal.SIGHUP)
            self.until("the rules", lambda node=node: is_admitted(self.nodes.endpoints.split(",")[node]))

    def until(self, what, ready):
        processes.wait_until(ready, None, what, TIMEOUT_S, 0.01)

    def client(self, token):
        self.admit_only("old")
        client = self.enterContext(henge.Client(self.nodes.endpoints, token=token, timeout=TIMEOUT_S))
        client.members()
        self.until("all links", lambda: all(node.link for node in client._scope.cluster._nodes.values()))
        return client

    def test_a_token_function_that_hangs_is_passed_over_and_asked_again(self):
        tokens, go_on = ["old"], threading.Event()
        self.addCleanup(go_on.set)
        client = self.client(lambda: tokens[0] if tokens else go_on.wait())
        tokens.clear()
        for node in range(3):
            self.nodes.kill(node)
        self.nodes.bring_back(0, 1, 2)
        client.put("hangs", b"")
        tokens.append("new")
        self.admit_only("new")
        client.put("hangs", b"")

    def test_a_slow_token_function_fails_no_call_and_hides_no_denial(self):
        tokens = ["old"]
        client = self.client(lambda: time.sleep(1.3) or tokens[-1])
        tokens.append("new")
        self.admit_only("new")
        client.put("slow", b"")
        self.admit_only("other")
        self.assertRaises(henge.AccessDenied, client.get, "slow")

    def test_a_denial_is_final_once_all_nodes_have_denied(self):
        client = self.client("old")
        self.admit_only("other", at=[0, 1])
        for i in range(10):
            client.put(f"{{{i}}}", b"")
            self.assertEqual(len(list(client.range(f"{{{i}}}"))), 1)
            self.assertEqual(next(client.watch(f"{{{i}}}")).value, b"")
            self.assertEqual(client.execute("INCR", i), 1)
        self.admit_only("other", at=[2])
        self.assertRaises(henge.AccessDenied, client.get, "k")

    def test_a_denial_isnt_final_while_the_other_nodes_are_away(self):
        client = self.client("old")
        flags = self.enterContext(client.live_map("away"))
        self.admit_only("other", at=[0])
        self.nodes.kill(1)
        self.nodes.kill(2)
        self.until("the denial of the watch", lambda: isinstance(flags.error, henge.AccessDenied))
        self.nodes.kill(0)
        self.nodes.start(0)
        node = client._scope.cluster._nodes[self.nodes.endpoints.split(",")[0]]
        self.until("the denial of a dial", lambda: node.denial(0))
        with ThreadPoolExecutor() as pool:
            put = pool.submit(client.put, "away", b"back")
            self.nodes.bring_back(1, 2)
            put.result()
        self.until("the change", lambda: flags.get("away") == b"back")


class GrowthTest(SdkTest):
    def test_requests_go_to_a_new_owner(self):
        def commits():
            plan = self.nodes.run(["cluster", "plan"], TIMEOUT_S)
            return plan["copies_planned"] and self.nodes.run(["cluster", "commit", str(plan["plan"])], TIMEOUT_S)

        def is_routed(key):
            return self.client.get(key).facts.coordinator == self.client.owners(key)[0].id == 4

        self.nodes.join()
        self.until("a plan", commits)
        self.until("the new node", lambda: any(is_routed(str(key)) for key in range(50)))


if __name__ == "__main__":
    unittest.main()
