"""A cluster client gets each key once from the nodes of its slot map, however old that is."""

import contextlib
import unittest

from cluster_port_test import scan_all
from wire import TIMEOUT_S, Client, Nodes, PortTest

KEYS = [f"{{{i}}}" for i in range(90)]
SlotMap = dict[int, set[int]]  # The slots of each node, by the node's number.


class OldMapsTest(PortTest):
    library = "test"  # The library name that the connections give in CLIENT SETINFO.

    def begin(self, flags: str) -> None:
        settings = ("--shards", "1", "--resp-cluster-listen", "127.0.0.1:0")
        self.nodes = self.enterContext(Nodes(self.new_folder(), settings, size=3))
        self.new_database(0, flags)
        self.await_nodes(0, 1, 2)
        self.fill(self.connect())

    def await_nodes(self, *nodes: int) -> None:
        clients, line = [self.connect(i) for i in nodes], f"cluster_known_nodes:{len(nodes)}"
        self.until("the nodes", lambda: all(line in client("CLUSTER", "INFO") for client in clients))

    def fill(self, client: Client) -> None:
        self.assertEqual(set(client.lines(*(f"SET {key} 1" for key in KEYS))), {"+OK"})

    def fetch(self, node: int, library: str | None = None) -> SlotMap:
        slots: SlotMap = {}
        with contextlib.closing(Client(self.nodes.resp_port(node))) as client:
            client("CLIENT", "SETINFO", "lib-name", library or self.library)
            for first, last, master in client("CLUSTER", "SLOTS"):
                slots.setdefault(int(master[2][:8], 16) - 1, set()).update(range(first, last + 1))
        self.assertEqual(sum(map(len, slots.values())), 16384)
        return slots

    def master(self, node: int) -> Client:
        client = self.enterContext(contextlib.closing(Client(self.nodes.port(node, "resp_cluster"))))
        client("CLIENT", "SETINFO", "lib-name", self.library)
        return client

    def assert_whole(self, *maps: SlotMap) -> None:
        for slots in maps:
            masters = {node: self.master(node) for node in slots}
            clients = list(masters.values())
            self.assertCountEqual([key for client in clients for key in client("KEYS", "*")], KEYS)
            self.assertCountEqual([key for client in clients for key in scan_all(client, 30)], KEYS)
            self.assertEqual(sum(client("DBSIZE") for client in clients), len(KEYS))
            for key in KEYS[:6]:
                slot = clients[0]("CLUSTER", "KEYSLOT", key)
                self.assertEqual([masters[i]("KEYS", f"{key}*") for i in slots if slot in slots[i]], [[key]])
            self.assertEqual({client("FLUSHALL") for client in clients}, {"+OK"})
            self.assertEqual(clients[0]("EXISTS", *KEYS), 0)
            self.fill(clients[0])
            for client in clients:
                client.close()

    def restart(self, node: int, library: str | None = None) -> SlotMap:
        """Restarts a node, and returns the slot map from the time when it was down."""
        self.nodes.kill(node)
        without = self.fetch((node + 1) % 3, library)
        self.nodes.bring_back(node)
        self.await_nodes(*range(len(self.nodes.nodes)))
        return without


class RestartTest(OldMapsTest):
    def test_maps_from_before_during_and_after_an_absence(self) -> None:
        self.begin("--placement spread")
        before, during = self.fetch(0), self.restart(2)
        self.assert_whole(during)
        after = self.fetch(2)
        self.assertEqual([len(during), len(after)], [2, 3])
        self.assert_whole(before, during, after)
        self.assertIn(self.master(2)("RANDOMKEY"), KEYS)
        clients = [self.master(node) for node in during]
        self.until("the sum of INFO", lambda: len(KEYS) == sum(
            int(client.info("keyspace").get("db0", "keys=0").split(",")[0].removeprefix("keys="))
            for client in clients))


class ChangesTest(OldMapsTest):
    def commit_plan(self) -> None:
        self.run_henge(f"cluster commit {self.run_henge('cluster plan')['plan']} --wait")

    def test_a_rolling_restart(self) -> None:
        self.begin("")
        maps = [self.fetch(0)]
        for node in range(3):
            maps.append(self.restart(node))
            self.assert_whole(maps[0], *maps[-2:], self.fetch(node))

    def test_an_idle_client_across_a_join_and_a_rolling_restart(self) -> None:
        self.begin("--placement spread --tablets 16")
        idle = self.fetch(0)
        self.nodes.join()
        self.commit_plan()
        self.assertEqual(len(self.fetch(0)), 4)
        for library in "other", self.library:
            for node in range(3):
                busy = self.restart(node, library)
            self.assert_whole(idle, self.fetch(3))
        self.assert_whole(busy)

    def test_an_idle_client_across_a_restart_of_all_nodes(self) -> None:
        self.library = ""
        self.begin("--placement spread")
        idle = self.restart(2)
        self.nodes.stop(0, 1, 2)
        self.nodes.bring_back(0, 1, 2)
        self.await_nodes(0, 1, 2)
        self.assert_whole(idle)
        self.assert_whole(idle, self.fetch(2))

    def test_the_only_master_returns(self) -> None:
        self.begin("--placement spread --tablets 1")
        (master,) = self.fetch(0)
        self.assert_whole(self.restart(master), self.fetch(master))

    def test_key_events_reach_the_subscribers_of_an_old_map(self) -> None:
        self.begin("--placement spread")
        self.connect()("CONFIG", "SET", "notify-keyspace-events", "E$")
        self.nodes.await_state()
        subscribers = {node: self.master(node) for node in self.restart(2)}
        self.fetch(2)
        for client in subscribers.values():
            client("SUBSCRIBE", "__keyevent@0__:set")
        self.fill(self.connect())
        events = [client.read()[2] for node, client in subscribers.items() for _ in range(self.master(node)("DBSIZE"))]
        self.assertCountEqual(events, KEYS)

    def test_a_node_lists_again_once_no_client_can_have_an_old_map(self) -> None:
        self.begin("--placement spread")
        self.library = ""
        held = self.master(0)
        self.assert_whole(self.restart(2), self.fetch(2))
        held.close()
        returned = self.master(2)
        self.until("its share", lambda: returned.lines("CLUSTER SLOTS", "DBSIZE")[1] > 0)

    def test_a_scan_across_a_conversion_a_join_and_splits(self) -> None:
        self.begin("")
        maps = [self.fetch(0)]
        found = scan_all(self.master(0))
        self.run_henge("bucket convert db0 --placement spread --tablets 3")
        maps.append(self.fetch(0))
        found += scan_all(self.master(1))
        self.nodes.join()
        self.commit_plan()
        self.nodes.await_that("splits", lambda: int(self.run_henge("bucket show db0")["tablets"]) > 3 and
                              len(self.fetch(0)) == 4, 4 * TIMEOUT_S, 0.2)
        self.run_henge("cluster pause --splits")
        self.nodes.await_state()
        self.assertCountEqual(found + scan_all(self.master(2)), KEYS)
        self.assert_whole(*maps, self.fetch(3))


if __name__ == "__main__":
    unittest.main()
