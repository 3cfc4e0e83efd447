"""Long-running commands in a cache, and large collections that outlast restarts and a conversion."""

import unittest

from wire import TIMEOUT_S, PortTest

MEMBERS = [f"{i:01000}" for i in range(1200)]
READS = ("HGETALL h", "LRANGE l 0 -1", "ZRANGE z 0 -1 WITHSCORES", "SMEMBERS s", "XRANGE x - +",
         "HPEXPIRETIME h FIELDS 2 7 8")


class CacheCollectionsTest(PortTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start("--limits-cache-memory", "64MiB", size=3)

    def setUp(self) -> None:
        self.nodes.change_bucket("create c --kind cache --placement together --max-memory 30MiB --redis-db 0")
        self.addCleanup(self.nodes.change_bucket, "drop c --yes")
        self.client = self.connect()

    def has_three_copies(self) -> bool:
        self.connect()("EXISTS", *"hlzsx")
        return len({self.nodes.figure(i, "henge_cache_bytes") for i in range(3)}) == 1

    def test_a_script_deletes_more_keys_than_a_short_run_may_change(self) -> None:
        script = "local n = 0 for i = 1, 3000 do n = n + redis.call(ARGV[1], ARGV[2] .. i, 'v') end return n"
        for command in "SETNX", "DEL":
            self.assertEqual(self.client("EVAL", script, 0, command, "k" * 3000), 3000)

    def test_all_types_outlast_each_node_and_a_conversion(self) -> None:
        pairs = [word for pair in enumerate(MEMBERS) for word in pair]
        for words in ("HSET", "h", *pairs), ("ZADD", "z", *pairs), ("RPUSH", "l", *MEMBERS), ("SADD", "s", *MEMBERS):
            self.assertEqual(self.client(*words), len(MEMBERS))
        self.client.lines(*(f"XADD x * f {member}" for member in MEMBERS), "HEXPIRE h 1000 FIELDS 1 7")
        # A large hash is stored in pages. A value of this size makes its field move to another page.
        self.client("HSET", "h", 9, "v" * 100_000)
        for node in range(3):
            self.connect().lines(f"HSET h new{node} v", f"HDEL h {node}", "LMOVE l l LEFT RIGHT", "ZPOPMIN z", "SPOP s",
                                 "XADD x MAXLEN 1100 * f v")
            before = self.connect().lines(*READS)
            self.assertEqual(len(before[0]), len(pairs))
            self.until("three copies", self.has_three_copies)
            self.nodes.kill(node)
            self.assertTrue(self.connect((node + 1) % 3).lines(*READS) == before, f"without node {node}")
            self.nodes.start(node)
            self.nodes.await_serving(node, TIMEOUT_S)
        self.run_henge("bucket convert c --placement spread")
        self.assertTrue(self.connect().lines(*READS) == before, "after the conversion")


if __name__ == "__main__":
    unittest.main()
