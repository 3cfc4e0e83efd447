"""One client while nodes die, freeze and join, or another cluster takes their address."""

import signal
import unittest
import unittest.mock

from fixture import TIMEOUT_S, RedisNodes, SdkTest, henge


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
