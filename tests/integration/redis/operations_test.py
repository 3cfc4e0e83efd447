"""Typed keys on real nodes, through a backup and its restores, and through a join and a leave."""

import concurrent.futures
import subprocess
import tempfile
import threading
import unittest

from redis_nodes import TIMEOUT_S, Connection, three_nodes

KEYS = 40
END_MS = 4_000_000_000_000
TOGETHER, SPREAD, STRICT = 0, 1, 2
OK = b"+OK\r\n"


def henge(nodes, line):
    return nodes.run(line.split(), 5 * TIMEOUT_S)


def call(nodes, database, commands, node=0):
    with Connection(nodes.resp_port(node)) as connection:
        return connection.pipeline([("SELECT", database), *commands])[1:]


def contents(nodes, database, node=0):
    reads = [(name, f"{kind}{i}") for i in range(KEYS)
             for name, kind in (("GET", "text"), ("PEXPIRETIME", "text"), ("GET", "count"), ("HGETALL", "hash"))]
    return call(nodes, database, [("DBSIZE",), *reads], node)


class OperationsTest(unittest.TestCase):
    def fill(self, nodes):
        """Fills three databases alike, and returns the contents that each has."""
        henge(nodes, f"bucket create wide --kind typed --placement spread --redis-db {SPREAD}")
        henge(nodes, f"bucket create carts --kind typed --mode strict --redis-db {STRICT}")
        writes = [("SET", "live", 0)]
        for i in range(KEYS):
            writes += [("SET", f"text{i}", b"\0\xff%d" % i, "PXAT", END_MS + i), ("INCRBY", f"count{i}", i),
                       ("HSET", f"hash{i}", "name", i, "gone", 1), ("HINCRBY", f"hash{i}", "visits", 2),
                       ("HDEL", f"hash{i}", "gone"), ("SET", f"gone{i}", 1), ("DEL", f"gone{i}")]
        for database in (TOGETHER, SPREAD, STRICT):
            self.assertEqual([reply for reply in call(nodes, database, writes) if reply.startswith(b"-")], [])
        filled = contents(nodes, TOGETHER)
        self.assertEqual(filled[:3], [b":%d\r\n" % (3 * KEYS + 1), b"$3\r\n\0\xff0\r\n", b":%d\r\n" % END_MS])
        return filled

    def assert_restored(self, nodes, database, filled):
        self.assertEqual(contents(nodes, database), filled)
        self.assertEqual(call(nodes, database, [("INCR", "count7"), ("HINCRBY", "hash7", "visits", 1)]),
                         [b":8\r\n", b":3\r\n"])

    def test_a_backup_restores_into_the_same_bucket_another_one_and_a_new_cluster(self):
        with tempfile.TemporaryDirectory() as backups:
            with three_nodes("--backup-dir", backups) as nodes:
                filled = self.fill(nodes)
                henge(nodes, "backup create monday")
                call(nodes, TOGETHER, [("INCR", "count7"), ("DEL", "text7"), ("HDEL", "hash7", "name")])
                changed = contents(nodes, TOGETHER)
                henge(nodes, "backup restore monday --merge")
                self.assertEqual(contents(nodes, TOGETHER), changed)

                henge(nodes, "backup restore monday --into redis-0=copy")
                henge(nodes, "bucket set copy --redis-db 3")
                self.assert_restored(nodes, 3, filled)
                henge(nodes, "bucket create apart")
                refused = subprocess.run(nodes.henge_command("backup", "restore", "monday", "--into", "redis-0=apart"),
                                         capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
                self.assertRegex(refused.stderr, "FAILED_PRECONDITION.*not typed.*is typed")
            with three_nodes("--backup-dir", backups) as nodes:
                # A client reads before the restore. So the database exists, and the node that runs its commands has
                # cached the keys as absent.
                self.assertEqual(contents(nodes, TOGETHER)[0], b":0\r\n")
                henge(nodes, "backup restore monday")
                for database in (TOGETHER, SPREAD, STRICT):
                    self.assert_restored(nodes, database, filled)
                self.assertRegex(call(nodes, SPREAD, [("RENAME", "text1", "text2")])[0], b"^-CROSSSLOT")
                self.assertEqual(call(nodes, TOGETHER, [("MOVE", "text1", 9)]), [b":1\r\n"])

    def count_until(self, stop, port, database):
        """Increments a counter, and checks each sum."""
        with Connection(port) as connection:
            self.assertEqual(connection.call("SELECT", database), OK)
            total = 0
            while not stop.wait(0.01):
                total += 1
                self.assertEqual(connection.call("INCR", "live"), b":%d\r\n" % total)
            return total

    def test_all_keys_move_to_other_members_while_clients_count(self):
        with three_nodes() as nodes, concurrent.futures.ThreadPoolExecutor() as pool:
            filled = self.fill(nodes)
            for _ in range(3):
                nodes.join()
            stop = threading.Event()
            counters = [pool.submit(self.count_until, stop, nodes.resp_port(3 + database), database)
                        for database in (TOGETHER, SPREAD, STRICT)]
            try:
                for name in ("n1", "n2", "n3"):
                    henge(nodes, f"cluster leave {name}")
                henge(nodes, f"cluster commit {henge(nodes, 'cluster plan')['plan']} --wait")
            finally:
                stop.set()
            totals = [counter.result() for counter in counters]
            for node in range(3):
                nodes.kill(node)
            for database, total in enumerate(totals):
                self.assertGreater(total, 0)
                self.assertEqual(call(nodes, database, [("INCRBY", "live", 0)], node=3), [b":%d\r\n" % total])
                self.assertEqual(contents(nodes, database, node=4), filled)


if __name__ == "__main__":
    unittest.main()
