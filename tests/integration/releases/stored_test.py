"""The stores, the backup and the export of each earlier release open whole. scripts/dev/pin-release says what they hold."""

import json
import os
import shutil
import tarfile
import tempfile
import unittest

from pinned import EARLIER, GOLDEN, PROGRAMS, read
from releases.nodes import Nodes

# Of each of two rounds: 59 keys in each bucket, and four more in `default`. One further key was deleted.
RECORDS = 2 * (3 * 59 + 4) - 1


def contents(export):
    """The settings of the buckets and their records, whatever their order."""
    found = {}
    for line in map(json.loads, export.splitlines()):
        if "bucket" in line:
            bucket = line["bucket"]
            found[bucket] = line
        else:
            values = [(one.get("value"), one.get("value_b64"), one["expires_at_ms"]) for one in line.get("siblings", [line])]
            found[bucket, line.get("key", line.get("key_b64"))] = sorted(values)
    return found


def new_cluster(folder):
    """In place of the stored one, and with enough nodes for the quorums of its buckets."""
    for name in ("n1", "n2"):
        shutil.rmtree(os.path.join(folder, name))
    return Nodes(PROGRAMS, folder, 2, token="new")


class StoredTest(unittest.TestCase):
    def each_release(self, check):
        for release in EARLIER:
            with self.subTest(release), tempfile.TemporaryDirectory() as folder:
                with tarfile.open(os.path.join(GOLDEN, release, "stored.tar.xz")) as archive:
                    archive.extractall(folder)
                check(folder)

    def assert_whole(self, nodes):
        wanted = contents(read(nodes.folder, "export.jsonl"))
        self.assertEqual(len(wanted), RECORDS + 3)
        self.assertEqual(contents(nodes.henge("export", "--all-buckets", "-c", "all", "-t", "30s")), wanted)

    def test_a_stopped_cluster_starts(self):
        def check(folder):
            with Nodes(PROGRAMS, folder, 4) as nodes:
                nodes.start()
                nodes.converge()
                self.assert_whole(nodes)
                figures = [member["status"]["figures"] for member in nodes.json("status")["members"]]
                self.assertGreater(sum(one["henge_hints_delivered_total"] for one in figures), 0)
                # Its versions go on: a put replaces the old siblings.
                nodes.henge("put", "-c", "all", "late:siblings", "merged")
                self.assertEqual(nodes.henge("get", "-c", "all", "-o", "raw", "late:siblings"), "merged")
                for _ in range(2):
                    self.assertEqual(nodes.json("cluster", "upgrade", "finish", "-t", "30s")["next"], "")
        self.each_release(check)

    def test_an_incremental_backup_is_restored(self):
        def check(folder):
            with new_cluster(folder) as nodes:
                nodes.start()
                nodes.converge()
                nodes.henge("backup", "verify", "increment")
                nodes.henge("backup", "restore", "increment")
                self.assert_whole(nodes)
        self.each_release(check)

    def test_an_export_is_imported(self):
        def check(folder):
            with new_cluster(folder) as nodes:
                nodes.start()
                nodes.converge()
                nodes.henge("import", "export.jsonl")
                self.assert_whole(nodes)
        self.each_release(check)


if __name__ == "__main__":
    unittest.main()
