"""A conversion and a large flush replace a database's bucket. Neither its clients nor its backups notice."""

import os
import pty
import subprocess
import unittest

from wire import TIMEOUT_S, PortTest, encode

KEYS = 2100
FILL = f"for i = 1, {KEYS} do redis.call('set', 'key:' .. i, i) end"


class SwapTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start(f"--backup-dir={cls.new_folder()}", size=3)

    def filled(self, number):
        client = self.new_database(number)
        self.assertIsNone(client("EVAL", FILL, 0))
        return client

    def blocked_readers(self, number):
        readers = [self.select(number, node) for node in range(3)]
        for node, reader in enumerate(readers):
            reader.send(encode("XREAD", "BLOCK", 20000, "STREAMS", "news", "$"))
            self.until("the wait", lambda node=node: self.nodes.figure(node, "henge_resp_blocked_clients") == 1)
        return readers

    def assert_all_get_the_next_entry(self, client, readers):
        added = client("XADD", "news", "*", "field", "value")
        self.assertEqual([reader.read() for reader in readers], [[["news", [[added, ["field", "value"]]]]]] * 3)

    def test_a_blocked_reader_outlasts_a_flush(self):
        client, readers = self.filled(1), self.blocked_readers(1)
        self.assertEqual(client("FLUSHDB"), "+OK")
        self.assert_all_get_the_next_entry(client, readers)

    def test_a_blocked_reader_outlasts_a_conversion(self):
        client, readers = self.new_database(2), self.blocked_readers(2)
        self.run_henge("bucket convert db2 --placement spread")
        self.assert_all_get_the_next_entry(client, readers)

    def test_a_flush_breaks_each_watch(self):
        client, present, absent = self.filled(3), self.select(3, 1), self.select(3, 2)
        self.assertEqual([present("WATCH", "key:1"), absent("WATCH", "none"), client("FLUSHDB")], ["+OK"] * 3)
        self.assertEqual([one.lines("MULTI", "SET a b", "EXEC")[-1] for one in (present, absent)], [None, None])

    def test_a_flushed_bucket_is_restored_after_a_reaping(self):
        def reaped():
            return min(self.nodes.figure(node, "henge_reaped_records_total") for node in range(3))

        client = self.filled(4)
        self.assertEqual(reaped(), 0)
        self.assertEqual(client("DEL", "key:1"), 1)
        self.until("the reaping", reaped)
        self.run_henge("backup create flushed")
        self.assertEqual(client("FLUSHDB"), "+OK")
        self.run_henge("backup restore flushed --into db4")
        self.assertEqual(client.lines("DBSIZE", "GET key:1"), [KEYS - 1, None])

    def test_a_merge_follows_a_conversion(self):
        client = self.new_database(5)
        self.assertEqual(client("MSET", "kept", 1, "changed", 1, "deleted", 1), "+OK")
        self.run_henge("backup create converted")
        self.run_henge("bucket convert db5 --placement spread")
        self.assertEqual(client.lines("INCR changed", "DEL deleted"), [2, 1])
        self.assertEqual(self.run_henge("backup restore converted --merge --into db5")["records"], 3)
        self.assertEqual(client("MGET", "kept", "changed", "deleted"), ["1", "2", None])

    def test_a_terminal_is_asked_before_commands_break(self):
        client = self.new_database(6)
        self.assertEqual(client("SUNION", "one", "other"), [])
        for answer, converts in (b"\n", False), (b"y\n", True):
            outer, inner = pty.openpty()
            self.addCleanup(os.close, outer)
            self.addCleanup(os.close, inner)
            os.write(outer, answer)
            done = subprocess.run(self.nodes.henge_command("bucket", "convert", "db6", "--placement=spread"),
                                  stdin=inner, stdout=inner, stderr=inner, timeout=TIMEOUT_S, check=False)
            self.assertIn(b"[y/N]", os.read(outer, 4096))
            self.assertEqual(done.returncode == 0, converts)
            self.assertEqual("CROSSSLOT" in client("SUNION", "one", "other"), converts)


if __name__ == "__main__":
    unittest.main()
