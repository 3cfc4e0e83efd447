"""The cluster port answers for its own slots, so that a client which asks all nodes gets each key once."""

import contextlib
import subprocess
import unittest

from wire import HENGED, TIMEOUT_S, Client, PortTest

DATABASES = {0: "--kind typed --placement spread", 1: "--kind typed", 2: "--kind cache --max-memory 16MiB"}


def scan_all(client, count=10):
    keys, cursor = [], "0"
    while True:
        cursor, page = client("SCAN", cursor, "COUNT", count)
        keys += page
        if cursor == "0":
            return keys


class SlotsTest(PortTest):
    def masters(self, database=0, node=0):
        """Returns a client of each announced port, together with that port's slots."""
        slots = {}
        for first, last, master in self.connect(node)("CLUSTER", "SLOTS"):
            slots.setdefault(master[1], set()).update(range(first, last + 1))
        masters = [(self.enterContext(contextlib.closing(Client(port))), own) for port, own in slots.items()]
        for client, _ in masters:
            client("SELECT", database)
        return masters

    def fill(self, database, count):
        keys, plain = [f"key:{i}" for i in range(count)], self.connect()
        self.assertEqual(set(plain.lines(f"SELECT {database}", "FLUSHDB", *(f"SET {key} 1" for key in keys))), {"+OK"})
        return keys, plain

    def doctor(self):
        return subprocess.run(self.nodes.henge_command("doctor"), capture_output=True, text=True, check=False).stdout


class ClusterPortTest(SlotsTest):
    @classmethod
    def setUpClass(cls):
        cls.start("--resp-cluster-listen", "127.0.0.1:0", size=3)
        for number, kind in DATABASES.items():
            cls.nodes.change_bucket(f"create db{number} {kind} --redis-db {number}")

    def setUp(self):
        self.until("all nodes", lambda: all(len(self.masters(node=i)) == 3 for i in range(3)))

    def test_both_ports_announce_the_cluster_ports(self):
        ports = {self.nodes.port(i, "resp_cluster") for i in range(3)}
        for client in (self.connect(), self.masters()[0][0]):
            self.assertEqual({master[1] for _, _, master in client("CLUSTER", "SLOTS")}, ports)
        self.assertNotIn("resp_cluster_listen", self.doctor())

    def test_each_node_takes_the_same_change_of_functions(self):
        library, masters = "#!lua name=one\nredis.register_function('f', function() return 1 end)", self.masters()
        self.assertEqual([client("FUNCTION", "LOAD", library) for client, _ in masters], ["one"] * 3)
        self.assertIn("already exists", masters[0][0]("FUNCTION", "LOAD", library + " "))
        self.assertEqual([client("FUNCTION", "DELETE", "one") for client, _ in masters], ["+OK"] * 3)

    def test_the_nodes_together_show_each_key_once(self):
        for database in DATABASES:
            with self.subTest(database=database):
                (keys, plain), masters = self.fill(database, 60), self.masters(database)
                slot_of = dict(zip(keys, plain.lines(*(f"CLUSTER KEYSLOT {key}" for key in keys)), strict=True))
                for client, slots in masters:
                    own = [key for key in keys if slot_of[key] in slots]
                    self.assertCountEqual(scan_all(client), own)
                    self.assertCountEqual(client("KEYS", "*"), own)
                    self.assertEqual(client.lines("GET key:0", "DBSIZE", "GET key:1"), ["1", len(own), "1"])
                    self.assertIn(client("RANDOMKEY"), own)
                self.assertCountEqual(scan_all(plain), keys)
                self.assertEqual(plain("CLUSTER", "GETKEYSINSLOT", slot_of["key:7"], 9), ["key:7"])
                self.assertEqual(plain("CLUSTER", "COUNTKEYSINSLOT", slot_of["key:7"]), 1)
                client, slots = masters[0]
                self.assertEqual(client("FLUSHDB"), "+OK")
                self.assertCountEqual(plain("KEYS", "*"), [key for key in keys if slot_of[key] not in slots])

    def test_estimated_sizes_add_up(self):
        self.nodes.change_bucket(f"create large {DATABASES[0]} --tablets per-slot --redis-db 9")
        self.fill(9, 1001)
        self.until("the sum", lambda: sum(client("DBSIZE") for client, _ in self.masters(9)) == 1001)

    def test_a_key_event_comes_from_one_node_and_subscribers_count_once(self):
        plain, subscribers = self.connect(), self.masters()
        plain("CONFIG", "SET", "notify-keyspace-events", "KE$")
        self.addCleanup(plain, "CONFIG", "SET", "notify-keyspace-events", "")
        self.nodes.await_state()
        for client, _ in subscribers:
            client("SUBSCRIBE", "__keyevent@0__:set")
            client("PSUBSCRIBE", "__keyspace@0__:*")
        self.assertEqual([client("PUBSUB", "NUMSUB", "__keyevent@0__:set")[1] for client, _ in self.masters()], [1] * 3)
        self.assertEqual(plain("PUBSUB", "NUMSUB", "__keyevent@0__:set")[1], 3)
        for i in range(30):
            key = f"event:{i}"
            plain("SET", key, 1)
            slot = plain("CLUSTER", "KEYSLOT", key)
            (own,) = (client for client, slots in subscribers if slot in slots)
            self.assertEqual([own.read()[2], own.read()[2]], [f"__keyspace@0__:{key}", key])

    def test_the_others_take_over_the_slots_of_a_dead_node(self):
        keys, _ = self.fill(0, 40)
        self.nodes.kill(2)
        self.addCleanup(self.nodes.bring_back, 2)
        masters = self.masters()
        self.assertEqual(len(masters), 2)
        self.assertCountEqual([key for client, _ in masters for key in scan_all(client)], keys)

    def test_wrong_settings_are_refused(self):
        plain = ["--resp-listen", "127.0.0.1:0"]
        for settings, error in [(["--resp-cluster-listen", "127.0.0.1:0"], "without resp_listen"),
                                ([*plain, "--resp-cluster-listen", "nonsense"], "resp_cluster_listen"),
                                ([*plain, "--resp-cluster-listen", "0.0.0.0:0"], "without encryption"),
                                ([*plain, "--resp-cluster-outside", "127.0.0.1:1"], "without resp_cluster_listen")]:
            done = subprocess.run([HENGED, "--data-dir", self.new_folder(), *settings, "--check-config"],
                                  capture_output=True, text=True, check=False, timeout=TIMEOUT_S)
            self.assertTrue(done.returncode != 0 and error in done.stderr, done)


class WithoutClusterPortTest(SlotsTest):
    @classmethod
    def setUpClass(cls):
        cls.start(size=2)

    def test_doctor_warns_once_a_client_has_asked_for_the_slots(self):
        self.connect()("CLUSTER", "INFO")
        self.assertNotIn("resp_cluster_listen", self.doctor())
        self.until("both nodes", lambda: len(self.masters()) == 2)
        self.assertIn("give each member resp_cluster_listen", self.doctor())


if __name__ == "__main__":
    unittest.main()
