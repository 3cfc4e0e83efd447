"""Sets, sorted sets, lists, streams and large hashes through export, import and verify."""

import json
import os
import tempfile
import unittest

from typed_test import ERROR, LATER, exported, lines_of, started

SMALL = [{"key": "set", "type": "set", "members_b64": ["/wA="], "expires_at_ms": LATER},
         {"key": "zset", "type": "zset", "scores_b64": [["/w==", "-inf"]], "expires_at_ms": 0},
         {"key": "list", "type": "list", "items": ["b", "", "b"], "expires_at_ms": 0},
         {"key": "empty", "type": "stream", "state": [["0-0", "0", "0-0"]], "expires_at_ms": 0},
         {"key": "stream", "type": "stream", "entries_b64": [["1-1", "/w==", "", "/w==", "AA=="]],
          "state": [["9-0", "4", "2-0"]], "groups": [["", "1-1", "1"], ["h", "0-0", "-1"]], "consumers": [["h", "c"]],
          "expires_at_ms": LATER}]
FILL = """
for i = 1, 2500 do
  redis.call('rpush', 'list', i)
  redis.call('sadd', 'set', '\\255' .. i)
  redis.call('zadd', 'zset', i / 7, i)
  redis.call('xadd', 'stream', i, 'n', i)
end
redis.call('pfadd', 'visitors', 'ada', 'bob')
for i = 1, 4 do redis.call('hset', 'hash', i, string.rep('x', 900000)) end
redis.call('xgroup', 'create', 'stream', 'g', 0)
redis.call('xreadgroup', 'group', 'g', 'ann', 'count', 1500, 'streams', 'stream', '>')
redis.call('xclaim', 'stream', 'g', 'bob', 0, 7, 'idle', 5000000, 'retrycount', 9)
redis.call('xdel', 'stream', 3)
"""


def parts_of_list(*items):
    return [{"key": "k", "type": "list", "part": number, "more": number < len(items), "items": [item]}
            for number, item in enumerate(items, 1)]


class CollectionsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = started(cls.enterClassContext)

    def use(self, bucket, *options):
        self.nodes.henge("bucket", "create", bucket, "--kind", "typed", *options)
        self.bucket = bucket

    def redis(self, line, *words):
        return self.nodes.json("-b", self.bucket, "redis", *line.split(), *words)["reply"]

    def expect(self, line, records, /, **figures):
        """Runs a command on the records, checks the figures of its result, and returns its messages."""
        done = self.nodes.attempt("-b", self.bucket, "-o", "json", *line.split(), text=lines_of(records))
        self.assertEqual({name: json.loads(done.stdout)[name] for name in figures}, figures, done.stderr)
        return done.stderr

    def test_small_collections_come_back_as_they_were(self):
        self.use("small", "--placement", "spread")
        self.expect("import", SMALL + SMALL, written=10, failed=0)
        self.assertCountEqual(exported(self.nodes, "small"), SMALL)
        self.redis("rpoplpush list list")
        self.redis("set zset v")
        self.redis("del set")
        self.expect("verify", SMALL, equal=2, different=2, missing=1)
        self.assertIn("CSV has no place", self.nodes.attempt("-b", "small", "export", "--format", "csv").stderr)
        lines = self.nodes.henge("-b", "small", "-o", "json", "scan")
        scanned = self.nodes.attempt("-b", "small", "import", text=lines)
        self.assertEqual((scanned.returncode, scanned.stderr.count("none of the key's members")), (ERROR, 3))

    def test_what_has_expired_is_no_difference(self) -> None:
        past = 1_000_000_000_000
        records = [{"key": "text", "value": "v", "expires_at_ms": past},
                   {"key": "set", "type": "set", "members": ["a"], "expires_at_ms": past},
                   {"key": "hash", "type": "hash", "fields": [["a", "1", past], ["b", "1", LATER]]}]
        self.use("expired")
        self.expect("import --dry-run", records, records=1, expired=2)
        self.expect("import", records, written=1, expired=2)
        self.expect("verify", records, ok=True, equal=1, expired=2)
        self.redis("del hash")
        self.assertIn("(key 'hash')", self.expect("verify", records, ok=False, missing=1))

    def test_a_dry_run_refuses_what_the_bucket_refuses(self) -> None:
        records = [{"key": "", "value": "v"}, {"key": "k" * 4093, "value": "v"},
                   {"key": "long", "value": "v" * 1_100_000},
                   {"key": "two", "siblings": [{"value": "a"}, {"value": "b"}]}, *parts_of_list("a", "b")]
        for bucket, options, failed in (("together", "typed", 2), ("apart", "typed --placement spread", 2),
                                        ("versions", "versioned", 3)):
            self.bucket = bucket
            self.nodes.henge("bucket", "create", self.bucket, "--kind", *options.split())
            self.assertIn("key '", self.expect("import --dry-run", records, records=5 - failed, failed=failed))
            self.expect("import", records, written=5 - failed, failed=failed)


    def test_large_collections_go_in_parts(self):
        reads = ("lrange list 0 -1", "sintercard 1 set", "zrange zset 0 -1 withscores", "xrange stream - +",
                 "xinfo stream stream", "pfcount visitors", "hlen hash")
        self.use("large")
        self.redis("eval", FILL, "0")
        wanted = [self.redis(line) for line in reads]
        records = exported(self.nodes, "large")
        self.assertEqual([len(record["items"]) for record in records if "items" in record], [1000, 1000, 500])
        self.use("copy")
        self.expect("import --dry-run", records, records=6, failed=0)
        self.expect("import", records + records, written=12, failed=0)
        self.expect("import --if-absent", records, written=0, kept=6)
        self.assertEqual([self.redis(line) for line in reads], wanted)
        self.assertEqual(self.redis("xpending stream g")[3], [["ann", "1498"], ["bob", "1"]])
        ((entry, consumer, _, deliveries),) = self.redis("xpending stream g idle 4000000 - + 9")
        self.assertEqual((entry, consumer, deliveries), ("7-0", "bob", 9))
        self.expect("verify", records, equal=6)
        self.redis("lset list 1500 other")
        self.redis("xack stream g 1400")
        self.expect("verify", records, equal=4, different=2)

    def test_items_too_large_for_one_reply_are_exported(self):
        self.use("heavy")
        for _ in range(3):
            self.redis("eval", "for i = 1, 6 do redis.call('rpush', 'k', string.rep(i, 1000000)) end", "0")
        self.assertEqual("".join(record["items"][0][0] for record in exported(self.nodes, "heavy")), "123456" * 3)

    def test_a_missing_part_is_named_and_nothing_follows_it(self):
        self.use("gaps")
        parts = parts_of_list("a", "b", "c", "d")
        for line, records, reason, held in (("import", parts[1:], "without those before", []),
                                            ("import --skip 1", parts, "without those before", []),
                                            ("import", parts[:3], "part 4 doesn't follow", ["a", "b", "c"]),
                                            ("import", parts[:1] + parts[2:], "part 2 doesn't follow", ["a"]),
                                            ("import", parts_of_list("z", "x" * 8_400_000, "c"), "incomplete", ["z"])):
            with self.subTest(reason):
                self.assertIn(reason, self.expect(line, records, written=0, failed=1))
                self.assertEqual(self.redis("lrange k 0 -1"), held)

    def test_a_resumed_import_begins_the_open_collection_again(self):
        self.use("resumed")
        line = "import --resume-file " + os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "position")
        records = [SMALL[0], *parts_of_list("a", "b", "c")]
        records[2]["part"], records[3]["part"] = 2.0, "3"  # Other programs may write the numbers in these forms.
        self.expect(line, records[:3], written=1, failed=1)
        self.expect(line, records, written=1, failed=0, skipped_lines=1)
        self.assertEqual(self.redis("lrange k 0 -1"), ["a", "b", "c"])

    def test_a_bad_line_leaves_its_key_alone(self):
        self.use("bad")
        self.redis("set k old")
        entry = ["5-0", "f", "v"]
        for kind, rest, reason in (("zset", {"scores": [["a", 1.5], ["b", "nan"]]}, "'nan' in \"scores\" is no score"),
                                   ("set", {"members": [["a"]]}, "at least one string"),
                                   ("set", {"items": ["a"]}, 'must be "list"'),
                                   ("list", {"items": ["a"], "part": 0}, "from 1"),
                                   ("stream", {"entries": [["*", "f", "v"]]}, "is no id"),
                                   ("stream", {"entries": [[*entry, "g"]]}, "id with its fields"),
                                   ("stream", {"entries": [entry, entry]}, "must ascend"),
                                   ("stream", {"entries": [entry], "state": [["4-0", 1, "0-0"]]}, "must cover"),
                                   ("stream", {"consumers": [["g", "c"]]}, "lacks 'g'")):
            with self.subTest(reason):
                self.assertIn(reason, self.expect("import", [{"key": "k", "type": kind, **rest}], failed=1))
        self.assertEqual(self.redis("get k"), "old")


if __name__ == "__main__":
    unittest.main()
