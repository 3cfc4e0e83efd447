"""Scans, exports and imports of collections that are too large for one reply, or that change meanwhile."""

import json
import subprocess
import unittest

from wire import PortTest

# isort: split
import busy_keys

LARGE = [f"{i:03}".ljust(200_000, "x") for i in range(180)]  # Together these exceed the size of a reply.


class ExportCase(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start("--limits-command-size=16MiB")  # A reply may be twice as large as a command.
        cls.port = cls.nodes.resp_port(0)

    def setUp(self):
        self.client = self.connect()
        self.assertEqual(self.client("FLUSHDB"), "+OK")

    def henge(self, *arguments, text="", status=0):
        done = subprocess.run(self.nodes.henge_command("-b", "redis-0", "-t", "30s", *arguments), input=text,
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done

    def export_and_import(self):
        lines = self.henge("export").stdout
        self.assertEqual(self.client("FLUSHDB"), "+OK")
        self.henge("import", text=lines)


class ExportTest(ExportCase):
    def test_large_members_are_scanned_exported_and_imported(self):
        for member in LARGE:
            self.client("HSET", "H", member[:3], member)
            self.client("SADD", "S", member)
            self.client("ZADD", "Z", 1, member)
        self.export_and_import()
        for key in "HSZ":
            cursor, words = self.client(f"{key}SCAN", key, 0, "COUNT", 1000)
            while cursor != "0":
                cursor, more = self.client(f"{key}SCAN", key, cursor)
                words += more
            self.assertTrue(sorted(word for word in words if len(word) > 3) == LARGE, key)

    def test_keys_that_change_are_exported_at_one_instant(self):
        with busy_keys.sliding(self.port, busy_keys.TYPES, 1200, 0):
            lines = self.henge("export").stdout.splitlines()
        self.assertEqual(busy_keys.torn([json.loads(line) for line in lines], 1200), [])


class LongExportTest(ExportCase):
    def test_groups_and_consumers_beyond_a_reply_are_exported(self):
        self.client("XGROUP", "CREATE", "s", "g", 0, "MKSTREAM")
        for name in LARGE:
            self.client("XGROUP", "CREATE", "s", name, 0)
            self.client("XGROUP", "CREATECONSUMER", "s", "g", name)
        self.export_and_import()
        (group,) = self.client("XINFO", "GROUPS", "s", "LIMIT", len(LARGE), 5)
        self.assertEqual(group[:4], ["name", "g", "consumers", len(LARGE)])
        self.assertIn("wrong number of arguments for 'xinfo|groups'", self.client("XINFO", "GROUPS", "s", "LIMIT"))

    def test_changing_keys_beyond_a_reply_are_named(self):
        with busy_keys.sliding(self.port, ("list", "hash"), len(LARGE), 200_000):
            self.assertIn("key 'list': it keeps changing", self.henge("export", "--prefix", "list", status=1).stderr)
            done = self.henge("export", "--incomplete")
        self.assertIn("left out key 'list'", done.stderr)
        self.assertRegex(done.stderr, "key 'hash': .* different instants")
        self.assertEqual({json.loads(line)["key"] for line in done.stdout.splitlines()},
                         {"hash", "last-hash", "last-list"})


if __name__ == "__main__":
    unittest.main()
