"""Typed buckets through `henge`: commands, scans, explanations, and what export and backup keep."""

import json
import os
import shutil
import sys
import tempfile
import unittest

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
PROGRAMS = os.path.join(os.environ.get("BUILD_FOLDER", os.path.join(TOP, "build")), "bin")
sys.path.insert(0, os.path.join(TOP, "scripts"))
from releases.nodes import Nodes  # noqa: E402

ERROR, USAGE, NOT_FOUND = 1, 2, 3
LATER = 4_000_000_000_000
RECORDS = [{"key": "text", "value": "v", "expires_at_ms": 0},
           {"key": "", "value": "", "expires_at_ms": LATER},
           {"key_b64": "/wA=", "value_b64": "/g==", "expires_at_ms": LATER},
           {"key": "user", "type": "hash", "fields": [["z", "1"], ["", "<b>\n"]], "expires_at_ms": LATER},
           {"key": "binary", "type": "hash", "fields_b64": [["/w==", "AA=="]], "expires_at_ms": 0}]


def records_in(bucket):
    """Returns the records that the bucket can hold. A spread bucket has no empty key."""
    return [record for record in RECORDS if bucket != "spread" or record.get("key") != ""]


def lines_of(records):
    return "".join(json.dumps(record) + "\n" for record in records)


def started(context):
    nodes = context(Nodes(PROGRAMS, context(tempfile.TemporaryDirectory()), 1))
    nodes.start()
    nodes.converge()
    return nodes


def exported(nodes, bucket):
    return [{name: value for name, value in json.loads(line).items() if name != "time_left_ms"}
            for line in nodes.henge("-b", bucket, "export").splitlines()]


class TypedTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = started(cls.enterClassContext)
        cls.filled("together", "--redis-db", "5")
        cls.filled("spread", "--placement", "spread", "--mode", "strict")

    @classmethod
    def filled(cls, bucket, *settings):
        cls.nodes.henge("bucket", "create", bucket, "--kind", "typed", *settings)
        cls.nodes.henge("-b", bucket, "import", text=lines_of(records_in(bucket)))

    def test_a_reply_has_three_forms(self):
        self.assertEqual(self.nodes.henge("redis", "--escaped", "hset", "get", "[a,b]", "-1", "", r"\xff"), "2\n")
        self.assertEqual(self.nodes.henge("redis", "hkeys", "get"), "[a,b]\n\n")
        self.assertEqual(self.nodes.henge("redis", "hgetall", "get", "-o", "table"),
                         '1# "[a,b]" => "-1"\n2# "" => "\\xff"\n')
        self.assertEqual(self.nodes.json("redis", "hgetall", "get")["reply"], [["[a,b]", "-1"], ["", {"b64": "/w=="}]])
        self.assertEqual(self.nodes.json("redis", "incrby", "n", str(2**60))["reply"], str(2**60))
        self.assertEqual(self.nodes.henge("-b", "redis-0", "incr", "n"), f"{2**60 + 1}\n")
        self.assertEqual(self.nodes.henge("redis", "--db", "5", "get", "text"), "v\n")

    def test_what_does_not_fit_is_refused_with_the_reason(self):
        for line, status, reason in (("redis -b together get user", ERROR, "WRONGTYPE"),
                                     ("redis nosuch", ERROR, "unknown command"),
                                     ("redis -b default get k", USAGE, "--kind typed"),
                                     ("redis -b nosuch get k", NOT_FOUND, "nosuch"),
                                     ("redis -b spread --db 1 get k", USAGE, "leave one out"),
                                     ("bucket create x --placement together", USAGE, "--kind typed"),
                                     ("bucket create x --kind typed --redis-db 16", USAGE, "0 to 15"),
                                     ("bucket set spread --redis-db 5", ERROR, "together"),
                                     ("bucket set spread --placement together", USAGE, "bucket create"),
                                     ("bucket show nosuch", NOT_FOUND, "nosuch"),
                                     ("export -b together --format csv out.csv", USAGE, "is a hash"),
                                     ("import", ERROR, "line 4: key 'user': it is a hash")):
            with self.subTest(line):
                done = self.nodes.attempt(*line.split(), text=lines_of(RECORDS))
                self.assertIn(reason, done.stderr)
                self.assertEqual(done.returncode, status)
        self.assertFalse(os.path.exists(os.path.join(self.nodes.folder, "out.csv")))

    def test_a_number_can_be_given_and_taken(self):
        for word, number in (("9", 9), ("none", None)):
            self.nodes.henge("bucket", "set", "spread", "--redis-db", word)
            self.assertEqual(self.nodes.json("bucket", "show", "spread").get("redis_db"), number)
        self.assertRegex(self.nodes.henge("bucket", "list"), r"typed +together +5")

    def test_scan_explain_and_status_know_the_types(self):
        self.assertRegex(self.nodes.henge("-b", "together", "-o", "table", "scan"), r"user +hash .* in .*\{z: 1")
        self.assertIn("hash of 2 fields, expires in", self.nodes.henge("-b", "together", "explain", "user"))
        live = {keys["bucket"]: keys["live"] for keys in self.nodes.json("status")["keys"]}
        self.assertEqual(live["together"], len(RECORDS))

    def test_a_scan_goes_on_behind_each_key(self):
        for bucket in ("together", "spread"):
            keys, cursor = "", []
            for _ in records_in(bucket):
                done = self.nodes.attempt("-b", bucket, "scan", "--limit", "1", *cursor)
                keys += done.stdout
                cursor = done.stderr.split()[-2:]
            self.assertEqual(keys, self.nodes.henge("-b", bucket, "scan"))

    def test_an_import_replaces_whole_keys_or_leaves_them_alone(self):
        self.filled("changed")
        self.nodes.henge("-b", "changed", "redis", "eval", "redis.call('hset', 'user', 'more', 'x') "
                         "redis.call('del', 'text') redis.call('rename', 'binary', 'text')", "0")
        found = json.loads(self.nodes.attempt("-b", "changed", "-o", "json", "verify", text=lines_of(RECORDS)).stdout)
        self.assertEqual((found["equal"], found["different"], found["missing"]), (2, 2, 1))
        done = self.nodes.henge("-b", "changed", "-o", "json", "import", "--if-absent", text=lines_of(RECORDS))
        self.assertEqual(json.loads(done)["kept"], 4)
        self.nodes.henge("-b", "changed", "import", text=lines_of(RECORDS))
        too_large = {"key": "user", "type": "hash", "fields": [["f", "x" * 8_400_000]]}
        unfit = lines_of([{**RECORDS[3], "expires_at_ms": 1_000_000_000_000}, too_large])
        done = json.loads(self.nodes.attempt("-b", "changed", "-o", "json", "import", text=unfit).stdout)
        self.assertEqual((done["expired"], done["failed"]), (1, 1))
        self.assertCountEqual(exported(self.nodes, "changed"), RECORDS)

    def assert_copied_to(self, other):
        for bucket in ("together", "spread"):
            self.assertCountEqual(exported(other, bucket), records_in(bucket))
            ours, theirs = ({**nodes.json("bucket", "show", bucket), "id": 0} for nodes in (self.nodes, other))
            self.assertEqual(ours, theirs)

    def test_an_export_of_all_buckets_fills_another_cluster(self):
        other = started(self.enterContext)
        other.henge("import", text=self.nodes.henge("export", "--all-buckets"))
        self.assert_copied_to(other)

    def test_a_backup_fills_another_cluster_or_bucket(self):
        other = started(self.enterContext)
        self.nodes.henge("backup", "create", "one")
        shutil.copytree(*(os.path.join(nodes.folder, "backups") for nodes in (self.nodes, other)), dirs_exist_ok=True)
        other.henge("backup", "restore", "one")
        self.assert_copied_to(other)
        other.henge("backup", "restore", "one", "--into", "together=copy")
        self.assertEqual(other.henge("-b", "copy", "redis", "hincrby", "user", "z", "1"), "2\n")


if __name__ == "__main__":
    unittest.main()
