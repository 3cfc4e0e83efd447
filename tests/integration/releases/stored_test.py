"""The stores, the backup and the export of each earlier release open whole. scripts/dev/pin-release says what they hold."""

import json
import os
import re
import shutil
import tarfile
import tempfile
import unittest

from pinned import EARLIER, GOLDEN, PROGRAMS, read
from releases import redis_data, site_data
from releases.nodes import Nodes

# Of each of two rounds: 59 keys in each bucket, and four more in `default`. One further key was deleted.
RECORDS = 2 * (3 * 59 + 4) - 1
VERSIONED = ("default", "carts", "ledger")
WITHOUT_REDIS = ("0.1", "0.2")
WITHOUT_SITES = (*WITHOUT_REDIS, "0.3")
WITHOUT_TABLETS = (*WITHOUT_SITES, "0.4")
WITHOUT_RANGES = (*WITHOUT_TABLETS, "0.5")


def contents(export):
    """The settings of the buckets and their records, whatever their order. The members of collections are left out."""
    found = {}
    for line in map(json.loads, export.splitlines()):
        if "bucket" in line:
            bucket = line["bucket"]
            found[bucket] = line
        elif "type" in line:
            found.setdefault((bucket, line["key"]), (line["type"], line.get("expires_at_ms")))
        else:
            values = [(one.get("value"), one.get("value_b64"), one["expires_at_ms"]) for one in line.get("siblings", [line])]
            found[bucket, line.get("key", line.get("key_b64"))] = sorted(values)
    return found


def new_cluster(folder):
    """In place of the stored one, and with enough nodes for the quorums of its buckets."""
    for name in ("n1", "n2"):
        shutil.rmtree(os.path.join(folder, name))
    return Nodes(PROGRAMS, folder, 2, token="new", all_ports=True)


class StoredTest(unittest.TestCase):
    def each_release(self, check):
        for release in EARLIER:
            with self.subTest(release), tempfile.TemporaryDirectory() as folder:
                with tarfile.open(os.path.join(GOLDEN, release, "stored.tar.xz")) as archive:
                    archive.extractall(folder)
                self.has_redis = release not in WITHOUT_REDIS
                self.has_tablets = release not in WITHOUT_TABLETS
                self.has_ranges = release not in WITHOUT_RANGES
                check(folder)

    def assert_whole(self, nodes):
        wanted = contents(read(nodes.folder, "export.jsonl"))
        self.assertEqual(sum(name[0] in VERSIONED for name in wanted), RECORDS)
        found = contents(nodes.henge("export", "--all-buckets", "-c", "all", "-t", "30s"))
        self.assertEqual(set(found), set(wanted))
        for name, content in wanted.items():
            # A later release may export further settings of a bucket.
            kept = {key: found[name].get(key) for key in content} if isinstance(content, dict) else found[name]
            self.assertEqual(kept, content, name)
        if self.has_redis:
            self.assert_same_replies(nodes)
        if self.has_ranges:
            listed = nodes.henge("range", "-b", "orders", "-c", "all", "{ada}:")
            self.assertEqual(re.findall(r"{\w+}:([\w:]+)", listed), ["early:1", "early:2", "late:1", "late:2"])

    def assert_same_replies(self, nodes):
        commands, replies = zip(*json.loads(read(nodes.folder, "replies.json")), strict=True)
        self.assertLessEqual({f"+{kind}\r\n" for kind in ("string", "hash", "set", "zset", "list", "stream")},
                             set(replies))
        self.assert_replies(nodes, commands, replies)

    def assert_replies(self, nodes, commands, replies):
        for command, reply, wanted in zip(commands, redis_data.run(nodes, commands), replies, strict=True):
            self.assertEqual(reply.decode("latin-1"), wanted, command)

    def assert_redis_keys_go_on(self, nodes):
        with nodes.redis() as redis:
            self.assertIn(b"\r\nxE\r\n", redis.call("CONFIG", "GET", "notify-keyspace-events"))
            for database in (*redis_data.TYPED, redis_data.LINEARIZABLE):
                redis.call("SELECT", database)
                self.assertEqual(redis.call("INCR", "counter"), b":43\r\n")
                if database in redis_data.TYPED:
                    self.assertEqual(redis.call("HINCRBY", "early:paged:hash", "m149", 1), b":155\r\n")
                    self.assertEqual(redis.call("RPUSH", "late:paged:list", "new"), b":151\r\n")
                    self.assertEqual(redis.call("RPOP", "late:paged:list", 2), b"*2\r\n$3\r\nnew\r\n$4\r\nm149\r\n")

    def assert_split_and_swapped_databases_go_on(self, nodes):
        buckets = {bucket["name"]: bucket for bucket in nodes.json("bucket", "list")}
        self.assertGreaterEqual(int(buckets["split"]["tablets"]), redis_data.SPLIT_TABLETS)
        self.assertEqual([buckets["redis-7"]["redis_db"], buckets["redis-6"]["redis_db"]], [6, 7])
        # Each round has appended the number of its database.
        swapped = [("SELECT", 6), ("GET", "numbers"), ("SWAPDB", 6, 7), ("GET", "numbers")]
        self.assertEqual(redis_data.run(nodes, swapped)[1::2], [b"$2\r\n76\r\n", b"$2\r\n67\r\n"])
        for database in redis_data.FILLED:
            for key in "limits:small", "limits:paged":
                counted = [("SELECT", database), *redis_data.expiring_counters(key), ("HMGET", key, "m0", "m1", "m2")]
                self.assertEqual(redis_data.run(nodes, counted)[-1].split()[2::2], [b"36", b"3", b"4"], (database, key))

    def assert_copies_and_consumer_times_are_kept(self, nodes):
        # The cluster was founded with two copies.
        self.assertIn("3 replicas each", nodes.henge("ring"))
        stream = redis_data.run(nodes, [("XINFO", "STREAM", "polled", "FULL")])[0]
        ada, bob = re.findall(rb"seen-time\r\n:(\d+)\r\n\$11\r\nactive-time\r\n:(-?\d+)", stream)
        self.assertTrue(0 < int(ada[1]) < int(ada[0]), ada)
        self.assertEqual(int(bob[1]), -1)

    def test_a_stopped_cluster_starts(self):
        def check(folder):
            with Nodes(PROGRAMS, folder, 4, all_ports=True) as nodes:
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
                if self.has_redis:
                    self.assert_same_replies(nodes)
                    self.assert_redis_keys_go_on(nodes)
                if self.has_tablets:
                    self.assert_split_and_swapped_databases_go_on(nodes)
                if self.has_ranges:
                    self.assert_copies_and_consumer_times_are_kept(nodes)
                    self.assertTrue(redis_data.has_uneven_tablets(nodes))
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

    def test_stopped_sites_ship_their_journals_and_pending_entries(self):
        releases = [release for release in EARLIER if release not in WITHOUT_SITES]
        self.assertTrue(releases)
        for release in releases:
            with self.subTest(release), tempfile.TemporaryDirectory() as folder:
                with tarfile.open(os.path.join(GOLDEN, release, "sites.tar.xz")) as archive:
                    archive.extractall(folder)
                with site_data.two_sites(PROGRAMS, folder) as sites:
                    self.assert_sites_meet(*sites)
                    if release not in WITHOUT_TABLETS:
                        self.assert_forced_homes_hold(folder, *sites)
                self.assertIn("BatchAdopted", read(folder, "east", "n1.log"))

    def assert_sites_meet(self, east, west):
        east.flags.append("--log-level=debug")
        east.start()
        west.start()
        self.assertEqual(redis_data.run(east, [("GET", "pending:b")]), [b"$1\r\n2\r\n"])
        for site in (east, west):
            site.henge("site", "wait")
        reads = [("GET", "counter"), ("SCARD", "members"), ("EXISTS", "east:deleted", "west:deleted"),
                 ("EXISTS", "east:text", "west:text", "pending:a", "pending:b")]
        for site in (east, west):
            self.assertEqual(redis_data.run(site, reads), [b"$2\r\n21\r\n", b":300\r\n", b":0\r\n", b":4\r\n"])
            for name in site_data.NAMES:
                self.assertEqual(site.henge("get", "-b", "carts", "-o", "raw", name), f"of {name}")

    def assert_forced_homes_hold(self, folder, east, west):
        for site in (east, west):
            self.assert_replies(site, *zip(*json.loads(read(folder, "replies.json")), strict=True))
        # Each of the two counters has had three rounds of increments: a shared one, and one at each site.
        for database, queue in (site_data.WEB, "queue"), (site_data.JOBS, "waiting"):
            counted = [("SELECT", database), ("HINCRBY", "limits", "m0", 1), ("LPOP", queue)]
            self.assertEqual(redis_data.run(west, counted)[1], b":37\r\n")
            with east.redis() as redis:
                self.assertRegex(redis.pipeline([("SELECT", database), ("LPOP", queue)])[1], b"^-READONLY")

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
