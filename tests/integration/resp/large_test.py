"""Large values, long-running commands, and large flushes. SCALE=20 gives the sizes of docs/reference/limits.md."""

import concurrent.futures
import os
import unittest

from wire import PortTest, encode

SCALE = int(os.environ.get("SCALE", "1"))
MIB = 1 << 20
ADD_MEMBERS = "for i = ARGV[1], ARGV[2] do redis.call('zadd', KEYS[1], i, 'member:' .. i) end"
SET_KEYS = "for i = ARGV[2], ARGV[3] do redis.call('set', ARGV[1] .. i, i) end"
DELETE_BY_PREFIX = """
local cursor, deleted = '0', 0
repeat
  local page = redis.call('scan', cursor, 'match', ARGV[1], 'count', 1000)
  for _, key in ipairs(page[2]) do deleted = deleted + redis.call('del', key) end
  cursor = page[1]
until cursor == '0'
return deleted
"""


class LargeTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start(size=3)
        cls.nodes.change_bucket("create spread --kind typed --placement spread --redis-db 1")
        cls.nodes.change_bucket("create cache --kind cache --max-memory 256MiB --redis-db 2")

    def setUp(self):
        self.clients = [self.connect(i) for i in range(3)]
        self.client = self.clients[0]
        self.assertEqual(self.client("FLUSHALL"), "+OK")

    def in_steps(self, count, *words):
        for first in range(1, count + 1, 5000):
            self.assertIsNone(self.client("EVAL", *words, first, min(first + 4999, count)))

    def long_jobs(self):
        return sum(self.nodes.figure(i, "henge_typed_long_jobs_total") for i in range(3))

    def test_a_value_has_up_to_8_mib(self):
        value = os.urandom(8 * MIB).decode("latin-1")
        for database, (write, read) in [(0, ("SET k", "GET k")), (1, ("HSET h f", "HGET h f")),
                                        (0, ("RPUSH l", "LPOP l")), (2, ("SET k", "GET k"))]:
            with self.subTest(database=database, write=write):
                for client in self.clients[:2]:
                    client("SELECT", database)
                self.assertIn(self.client(*write.split(), value), ("+OK", 1))
                self.assertTrue(self.clients[1](*read.split()) == value)
                self.assertRegex(self.client(*write.split(), value + "x"), "^-ERR .*(8 MiB|8388608)")

    def test_a_bitmap_has_2_to_the_32_bits_and_a_change_writes_little(self):
        last = 2**32 - 1
        self.assertEqual(self.client.lines("SETBIT b 9585057 1", f"SETBIT b {last} 1", "SETBIT b 0 1"), [0, 0, 0])
        self.assertEqual(self.clients[1].lines("STRLEN b", "BITCOUNT b", "BITPOS b 1 1", f"GETBIT b {last}"),
                         [512 * MIB, 3, 9585057, 1])
        self.assertIn("out of range", self.client("SETBIT", "b", last + 1, 1))
        self.assertIn("128 MiB", self.client("GET", "b"))
        self.assertEqual(self.client("SET", "full", "\xff" * 4 * MIB), "+OK")
        self.assertEqual(self.client("SETBIT", "full", 5, 0), 1)
        before = self.nodes.disk_bytes(0)
        self.assertEqual([self.client("SETBIT", "full", 300_007 * i, 0) for i in range(1, 101)], [1] * 100)
        self.assertLess(self.nodes.disk_bytes(0) - before, 100 * MIB)
        self.assertEqual(self.clients[2]("BITCOUNT", "full"), 32 * MIB - 101)

    def test_a_clean_up_that_is_behind_catches_up_while_other_partitions_are_served(self):
        members = 50_000 * SCALE
        self.in_steps(members, ADD_MEMBERS, 1, "z")
        other, before = self.clients[1], self.long_jobs()
        other("SELECT", 1)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            removed, counted = pool.submit(self.client, "ZREMRANGEBYSCORE", "z", 2, "+inf"), 0
            while not removed.done():
                counted += 1
                self.assertEqual(other("INCR", "n"), counted)
        self.assertEqual(removed.result(), members - 1)
        self.assertEqual(self.long_jobs(), before + 1)
        self.assertEqual(self.clients[2]("ZRANGE", "z", 0, -1), ["member:1"])

    def test_a_long_list_and_a_long_backlog_are_read_and_renamed(self):
        items = [f"{i:08}" * 8192 for i in range(16 * (17 if SCALE == 1 else 63))]
        for command in ("RPUSH", "l"), ("XADD", "s", "*", "f"):
            self.client.send(b"".join(encode(*command, item) for item in items))
            self.assertNotIn("-", [str(self.client.read())[0] for _ in items])
        self.assertEqual(self.client.lines("RENAME l m", "XGROUP CREATE s g 0"), ["+OK", "+OK"])
        for client in self.clients:
            self.assertTrue(client("LRANGE", "m", 0, -1) == items)
        [[_, entries]] = self.clients[1]("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">")
        self.assertTrue([fields[1] for _, fields in entries] == items)
        self.assertEqual(self.client("XPENDING", "s", "g")[0], len(items))

    def test_a_script_scans_a_large_database_and_a_flush_empties_it(self):
        self.in_steps(12_000 * SCALE, SET_KEYS, 0, "stays:")
        self.in_steps(1500, SET_KEYS, 0, "goes:")
        self.assertEqual(self.clients[1]("EVAL", DELETE_BY_PREFIX, 0, "goes:*"), 1500)
        self.assertEqual(self.client.lines("KEYS goes:*", "GET stays:7", "WATCH stays:7"), [[], "7", "+OK"])
        self.assertEqual(self.clients[1]("FLUSHDB", "ASYNC"), "+OK")
        self.assertEqual(self.client.lines("MULTI", "SET k v", "EXEC")[-1], None)
        for client in self.clients:
            self.assertEqual(client.lines("KEYS *", "DBSIZE", "GET stays:7"), [[], 0, None])
        self.assertEqual(self.client.lines("SET k v", "KEYS *"), ["+OK", ["k"]])

    def test_a_script_reads_many_jobs_that_differ_only_in_their_id(self):
        jobs = [f'{{"class":"Mailer","id":"{i:08}","args":"{"x" * 980}"}}' for i in range(10_000)]
        for first in range(0, len(jobs), 1000):
            self.client("RPUSH", "jobs", *jobs[first:first + 1000])
        self.assertEqual(self.client("EVAL", "return #redis.call('lrange', KEYS[1], 0, -1)", 1, "jobs"), len(jobs))

    def test_a_script_without_an_end_is_undone(self):
        self.assertIn("too long", self.client("EVAL", "redis.call('set', 'k', 1) while true do end", 0))
        self.assertIsNone(self.client("GET", "k"))


if __name__ == "__main__":
    unittest.main()
