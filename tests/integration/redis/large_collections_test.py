"""Large collections on real nodes, through a lost disk, a move, a backup, an export, and their deletion.

MEMBERS is the size of each collection, and TYPES a subset of "hash,set,zset,list,stream". Another key of the same
partition is served all the time. Each step prints its duration, and that key's worst latency.
"""

import concurrent.futures
import contextlib
import os
import subprocess
import tempfile
import threading
import time
import unittest
import zlib
from pathlib import Path

from redis_nodes import TIMEOUT_S, Connection, three_nodes

MEMBERS = int(os.environ.get("MEMBERS", "3000"))
TYPES = os.environ.get("TYPES", "hash,set,zset,list,stream").split(",")
STEP_S = 3 * TIMEOUT_S + MEMBERS * len(TYPES) // 2000
CHUNK = 500
ORIGINAL, RESTORED, IMPORTED = 0, 1, 2
# The bytes that may remain after the deletion. A store reclaims space only in units of at least 1 MiB, and also holds
# its own metadata.
REST_BYTES = 4 << 20
LENGTHS = {"hash": "HLEN", "set": "SCARD", "zset": "ZCARD", "list": "LLEN", "stream": "XLEN"}


def name(i):
    return f"member:{zlib.crc32(b'%d' % i):08x}:{i}"


def chunks():
    return (range(first, min(first + CHUNK, MEMBERS)) for first in range(0, MEMBERS, CHUNK))


def writes(kind, chunk):
    """Returns the commands that add the members of `chunk`. Each collection is named after its type."""
    if kind == "stream":
        return [("XADD", kind, f"{i}-1", "name", name(i)) for i in chunk]
    command, words = {"hash": ("HSET", lambda i: (name(i), i)), "set": ("SADD", lambda i: (name(i),)),
                      "zset": ("ZADD", lambda i: (i, name(i))), "list": ("RPUSH", lambda i: (name(i),))}[kind]
    return [(command, kind, *(word for i in chunk for word in words(i)))]


def reply(value):
    if isinstance(value, list):
        return b"*%d\r\n" % len(value) + b"".join(map(reply, value))
    return b":%d\r\n" % value if isinstance(value, int) else b"$%d\r\n%s\r\n" % (len(value), value.encode())


def read(kind, chunk):
    """Returns a command that reads the members of `chunk`, and its expected reply."""
    names = [name(i) for i in chunk]
    if kind == "list":
        return ("LRANGE", kind, chunk[0], chunk[-1]), names
    if kind == "stream":
        return ("XRANGE", kind, chunk[0], chunk[-1]), [[f"{i}-1", ["name", name(i)]] for i in chunk]
    if kind == "set":
        return ("SMISMEMBER", kind, *names), [1] * len(names)
    return ("HMGET" if kind == "hash" else "ZMSCORE", kind, *names), [str(i) for i in chunk]


class LargeCollectionsTest(unittest.TestCase):
    def setUp(self):
        self.files = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.files / "backups").mkdir()
        self.nodes = self.enterContext(three_nodes("--backup-dir", str(self.files / "backups")))
        self.owners = [0, 1, 2]  # The first owner never changes, and serves the clients.

    def henge(self, line):
        return self.nodes.run(line.split(), STEP_S)

    @contextlib.contextmanager
    def connect(self, database):
        with Connection(self.nodes.resp_port(0)) as connection:
            self.assertEqual(connection.call("SELECT", database), b"+OK\r\n")
            yield connection

    def worst_latency_s(self, stop):
        worst = 0
        with self.connect(ORIGINAL) as connection:
            total = int(connection.call("INCR", "other")[1:])
            while not stop.wait(0.01):
                total += 1
                begun = time.monotonic()
                self.assertEqual(connection.call("INCR", "other"), reply(total))
                worst = max(worst, time.monotonic() - begun)
        return worst

    def figures(self, figure):
        return [self.nodes.figure(node, figure) for node in self.owners]

    def await_figure(self, figure, value):
        self.nodes.await_that(f"{figure} to be {value}", lambda: set(self.figures(figure)) == {value}, STEP_S, 0.5)

    def stored_bytes(self):
        """Returns the size of the tables on the fullest node. Logs are left out: they are reused and keep their size.
        """
        def size(path):
            with contextlib.suppress(FileNotFoundError):  # A compaction may just have replaced the file.
                return path.stat().st_size if {".sst", ".blob"} & set(path.suffixes) else 0
            return 0
        return max(sum(map(size, Path(self.nodes.folder, f"n{node + 1}").rglob("*"))) for node in self.owners)

    def assert_whole(self, database):
        with self.connect(database) as connection:
            self.assertEqual(connection.call("KEYS", "*").split()[0], b"*%d" % (len(TYPES) + 1))
            for kind in TYPES:
                self.assertEqual(connection.call(LENGTHS[kind], kind), reply(MEMBERS), kind)
                for chunk in chunks():
                    command, expected = read(kind, chunk)
                    self.assertEqual(connection.call(*command), reply(expected), (kind, chunk))

    def fill(self):
        with self.connect(ORIGINAL) as connection:
            for kind in TYPES:
                for chunk in chunks():
                    self.assertEqual([got for got in connection.pipeline(writes(kind, chunk)) if got[:1] == b"-"], [])
        self.pages = max(self.figures("henge_collection_pages"))
        self.assertGreater(self.pages, 0)
        self.await_figure("henge_collection_pages", self.pages)
        self.await_figure("henge_keys", len(TYPES) + 1)

    def replace_a_disk(self):
        self.nodes.replace_disk(1)
        self.nodes.await_copies(1, len(TYPES), STEP_S)
        self.await_figure("henge_collection_pages", self.pages)
        self.assert_whole(ORIGINAL)

    def move(self):
        self.nodes.join()
        self.henge("cluster leave n3")
        self.henge(f"cluster commit {self.henge('cluster plan')['plan']} --wait")
        self.owners = [0, 1, 3]
        self.await_figure("henge_collection_pages", self.pages)
        self.assert_whole(ORIGINAL)

    def back_up_and_restore(self):
        self.henge("backup create monday")
        self.henge("backup verify monday")
        self.henge("backup restore monday --into redis-0=restored")
        self.henge(f"bucket set restored --redis-db {RESTORED}")
        self.await_figure("henge_collection_pages", 2 * self.pages)
        self.assert_whole(RESTORED)

    def export_and_import(self):
        self.henge(f"bucket create imported --kind typed --redis-db {IMPORTED}")
        for bucket, command in (("redis-0", "export"), ("imported", "import")):
            subprocess.run(self.nodes.henge_command("-b", bucket, command, str(self.files / "export.jsonl")),
                           check=True, stdout=subprocess.DEVNULL, timeout=STEP_S)
        self.assert_whole(IMPORTED)

    def delete_and_expire(self):
        before = self.stored_bytes()
        ends = {ORIGINAL: [("DEL", kind) for kind in TYPES], RESTORED: [("PEXPIRE", kind, 100) for kind in TYPES]}
        for database, commands in ends.items():
            with self.connect(database) as connection:
                self.assertEqual(connection.pipeline(commands), [reply(1)] * len(TYPES))
        with self.connect(IMPORTED) as connection:
            self.assertEqual(connection.call("FLUSHDB"), b"+OK\r\n")
        self.await_figure("henge_collection_pages", 0)
        self.await_figure("henge_records", 2)  # Only the other key and its restored copy remain.
        self.nodes.await_that("free space", lambda: self.stored_bytes() <= max(REST_BYTES, before // 10), STEP_S, 1)
        print(f"tables of a node: {before >> 10} KiB before, {self.stored_bytes() >> 10} KiB after")

    def test_collections_stay_whole_until_their_space_comes_back(self):
        for step in (self.fill, self.replace_a_disk, self.move, self.back_up_and_restore, self.export_and_import,
                     self.delete_and_expire):
            stop, begun = threading.Event(), time.monotonic()
            with concurrent.futures.ThreadPoolExecutor() as pool:
                worst = pool.submit(self.worst_latency_s, stop)
                try:
                    step()
                finally:
                    stop.set()
            print(f"{step.__name__}: {time.monotonic() - begun:.1f} s; "
                  f"the other key took up to {worst.result() * 1000:.0f} ms", flush=True)


if __name__ == "__main__":
    unittest.main()
