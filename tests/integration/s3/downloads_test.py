"""A node downloads a backup at most twice, even one that is larger than its cache and has hundreds of blob files."""

import contextlib
import random
import unittest

from backup_case import BackupCase, Client, KeyedNodes
from fake_s3 import FakeS3

VALUE_BYTES = 16 << 10
VALUES = (190 << 20) // VALUE_BYTES
HASHES = 100


def value(number: int) -> str:
    return random.Random(number).randbytes(VALUE_BYTES).decode("latin-1")


class DownloadsTest(BackupCase):
    def setUp(self) -> None:
        self.store = self.enterContext(FakeS3())
        self.nodes = self.start(self.store.endpoint, "--store-write-buffer=1MiB")

    def connect(self, nodes: KeyedNodes) -> Client:
        return self.enterContext(contextlib.closing(Client(nodes.resp_port(0))))

    def restored(self) -> tuple[Client, int]:
        """Verifies and restores a backup at a new node. Returns a client of it, and the number of records."""
        size = self.henge(self.nodes, "backup create first")["bytes"]
        self.nodes.__exit__()
        self.assertGreater(sum(key.endswith(".blob") for key in self.store.objects), 100)
        # Refuse requests once twice the backup's size is downloaded, because a faulty reader might go on for hours.
        self.store.fault = lambda *_: (403, "") if self.store.downloaded > 2 * size else None
        other = self.start(self.store.endpoint)
        for command in "verify", "restore":
            self.store.downloaded = 0
            report = self.henge(other, f"backup {command} first")
            self.assertLessEqual(self.store.downloaded, 2 * size)
        return self.connect(other), report["records"]

    def test_a_versioned_bucket(self) -> None:
        load = f"--keys {VALUES} --value-size {VALUE_BYTES} --prefill-clients 8 --read-share 1 --ops 1 --warm-up 0"
        self.henge(self.nodes, f"bench --in-place {load}")
        self.assertEqual(self.restored()[1], VALUES)

    def test_strings(self) -> None:
        client = self.connect(self.nodes)
        for i in range(VALUES):
            self.assertEqual(client("SET", i, value(i)), "+OK")
        client, _ = self.restored()
        self.assertEqual([i for i in range(VALUES) if client("GET", i) != value(i)], [])

    def test_collections(self) -> None:
        client = self.connect(self.nodes)
        for i in range(VALUES):
            self.assertEqual(client("HSET", i % HASHES, i, value(i)), 1)
        client, _ = self.restored()
        by_hash = sorted(range(VALUES), key=lambda i: i % HASHES)
        self.assertEqual([i for i in by_hash if client("HGET", i % HASHES, i) != value(i)], [])


if __name__ == "__main__":
    unittest.main()
