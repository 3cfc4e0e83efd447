"""Large work over slow links completes, and causes no failover to another sequencer (T50)."""

import concurrent.futures
import contextlib
import threading
import time
import unittest

from links import HUNDRED_MEGABITS, LinkTest

MIB = 1 << 20


class LargeWorkCase(LinkTest):
    def terms(self):
        return sum(self.nodes.figure(node, "henge_terms_lost_total") for node in range(self.nodes.size))

    @contextlib.contextmanager
    def in_one_term(self, database):
        """Sends each node ten reads a second during the with block, and asserts that no new sequencer's term begins."""
        stop = threading.Event()

        def read(client):
            while not stop.wait(0.1):
                self.assertEqual(client("GET", "small"), "value")

        clients = [self.select(database, node) for node in range(self.nodes.size)]
        for client in clients:
            self.assertEqual(client("SET", "small", "value"), "+OK")
        terms, began = self.terms(), time.monotonic()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            readers = [pool.submit(read, client) for client in clients]
            try:
                yield
            finally:
                stop.set()
                print(f"{time.monotonic() - began:.1f} s, {self.terms() - terms:.0f} terms lost", flush=True)
        for reader in readers:
            reader.result()
        self.assertEqual(self.terms(), terms)


class SlowLinkTest(LargeWorkCase):
    @classmethod
    def setUpClass(cls):
        cls.start_linked(3, HUNDRED_MEGABITS)

    def test_the_largest_value_through_each_node(self):
        self.new_database(1)
        for node in range(3):
            client, value = self.select(1, node), str(node) * 8 * MIB
            with self.in_one_term(1):
                self.assertEqual(client("SET", "large", value), "+OK")
                self.assertTrue(client("GET", "large") == value)

    def test_a_conversion_catches_up_with_large_keys(self):
        client, keys, value = self.new_database(2), 1000, "v" * (128 << 10)
        self.assertEqual(client("SET", "", "holds the switch up"), "+OK")
        self.run_henge("bucket convert db2 --placement spread --no-wait")
        script = "for i = ARGV[1], ARGV[1] + 19 do redis.call('set', i, ARGV[2]) end"
        for first in range(0, keys, 20):
            self.assertIsNone(client("EVAL", script, 0, first, value))
        self.assertEqual(client("DEL", ""), 1)
        self.run_henge("bucket convert db2 --placement spread")
        self.assertEqual(client.lines(*(f"STRLEN {key}" for key in range(keys))), [len(value)] * keys)


class LoopbackTest(LargeWorkCase):
    @classmethod
    def setUpClass(cls):
        cls.start(size=3)

    def test_a_command_of_48_mib_through_each_node(self):
        for node in range(3):
            with self.in_one_term(0):
                self.assertEqual(self.connect(node)("RPUSH", f"list{node}", *["v" * 6 * MIB] * 8), 8)


if __name__ == "__main__":
    unittest.main()
