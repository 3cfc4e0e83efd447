"""Transactions, ranges and puts of absent keys through `henge`, on three nodes."""

import json
import os
import sys
import tempfile
import unittest

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
PROGRAMS = os.path.join(os.environ.get("BUILD_FOLDER", os.path.join(TOP, "build")), "bin")
sys.path.insert(0, os.path.join(TOP, "scripts"))
from releases.nodes import Nodes  # noqa: E402

USAGE, HINDERED = 2, 5
TYPED = ("together", "spread")


class TransactionsTest(unittest.TestCase):
    nodes: Nodes

    @classmethod
    def setUpClass(cls) -> None:
        cls.nodes = cls.enterClassContext(Nodes(PROGRAMS, cls.enterClassContext(tempfile.TemporaryDirectory()), 3))
        cls.nodes.start()
        cls.nodes.converge()
        for placement in TYPED:
            cls.nodes.henge("bucket", "create", placement, "--kind", "typed", "--placement", placement)

    def henge(self, bucket: str, *words: str, text: str = "") -> str:
        return self.nodes.henge("-t", "60s", "-b", bucket, *words, text=text)

    def refusal(self, status: int, bucket: str, *words: str) -> str:
        done = self.nodes.attempt("-t", "60s", "-b", bucket, *words)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr

    def fill(self, bucket: str, keys: list[str]) -> None:
        self.henge(bucket, "import", "--format", "tsv", text="".join(f"{key}\tv\n" for key in keys))

    def test_an_order_and_its_index_change_together(self) -> None:
        place = ["transact", "incr", "{u7}:n", "by", "2", "put", "{u7}:order", "tea", "if-absent",
                 "put", "{u7}:open", "", "ttl", "1h"]
        for bucket in TYPED:
            self.assertRegex(self.henge(bucket, *place), r"\Aok: 3 items, \d durable copies\n\{u7\}:n = 2\n\Z")
            self.assertIn("item 2 of 3, key '{u7}:order'", self.refusal(HINDERED, bucket, *place))
            self.assertEqual(self.henge(bucket, "mget", "{u7}:n", "{u7}:order"), "{u7}:n\t2\n{u7}:order\ttea\n")
            self.assertIn("time_left_ms", self.henge(bucket, "get", "{u7}:open", "-o", "json"))
            seen = json.loads(self.henge(bucket, "get", "{u7}:order", "-o", "json"))["context"]
            lines = f"put {{u7}}:order 'tea, sent' if-unchanged {seen}\ndelete {{u7}}:open\n"
            sent = json.loads(self.henge(bucket, "transact", "-", "-o", "json", text=lines))
            self.refusal(HINDERED, bucket, "transact", "check", "{u7}:order", "if-unchanged", seen)
            self.henge(bucket, "transact", "check", "{u7}:order", "if-unchanged", sent["items"][0]["context"])
            self.assertEqual(self.henge(bucket, "range", "{u7}"), "{u7}:n\n{u7}:order\n")
            self.henge(bucket, "transact", "--escaped", "-", text="put {e}\\x43 'a\\x44'\n")
            self.assertEqual(self.henge(bucket, "get", "{e}C").strip(), "aD")
        self.assertIn("typed", self.refusal(USAGE, "default", *place))
        self.assertIn("hash tag", self.refusal(USAGE, "spread", "transact", "incr", "{a}", "incr", "{b}"))

    def test_a_range_shows_collections_as_a_scan_does(self) -> None:
        for bucket in TYPED:
            for command in ("HSET {c}:hash name Ada", "SADD {c}:set x", "SET {c}:text v"):
                self.henge(bucket, "redis", *command.split())
            for output in ("table", "json"):
                self.assertCountEqual(self.henge(bucket, "range", "{c}", "-o", output).splitlines(),
                                      self.henge(bucket, "scan", "--prefix", "{c}", "-o", output).splitlines())
            self.assertEqual(self.henge(bucket, "range", "{c}:h", "--keys-only", "-o", "json"), '{"key":"{c}:hash"}\n')
            self.assertRegex(self.henge(bucket, "delete-range", "{c}"), r"^deleted (3 keys|at least)")
            self.assertEqual(self.henge(bucket, "range", "{c}"), "")

    def test_a_range_is_counted_and_deleted_within_its_bounds(self) -> None:
        keys = [f"{{r}}:{i:03}" for i in range(300)]
        for bucket in (*TYPED, "default"):
            self.fill(bucket, keys)
            self.assertEqual(self.henge(bucket, "range", "{r}:", "--count"), "300\n")
            deleted = self.henge(bucket, "delete-range", "{r}:", "--start", keys[1], "--end", keys[-1], "-o", "json")
            # On a busy machine a step may be too late, and its keys are then not counted.
            self.assertTrue(json.loads(deleted)["count"] == 298 or not json.loads(deleted)["exact"], deleted)
            self.assertEqual(self.henge(bucket, "range", "{r}:", "--keys-only", "-o", "table").split(), keys[::299])

    def test_mget_reads_one_instant(self) -> None:
        keys = [f"{{m}}:{i}" for i in range(100)]
        for bucket in (*TYPED, "default"):
            self.fill(bucket, keys)
            reads = json.loads(self.henge(bucket, "mget", *keys, "-o", "json"))
            self.assertEqual({read["facts"]["snapshot"] for read in reads}, {bucket in TYPED})

    def test_a_put_if_absent_in_each_kind_of_bucket(self) -> None:
        for bucket in (*TYPED, "default"):
            self.henge(bucket, "put", "new", "first", "--if-absent")
            self.refusal(HINDERED, bucket, "put", "new", "second", "--if-absent")
            self.assertEqual(self.henge(bucket, "get", "new"), "first")


if __name__ == "__main__":
    unittest.main()
