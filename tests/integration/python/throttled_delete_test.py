"""Deleting a range while reaping throttles the bucket. A node throttles only after 150 s, so this takes minutes."""

import itertools
import re
import time
import unittest
import urllib.request

from fixture import TIMEOUT_S, RedisNodes, SdkTest

BUCKETS = "default", "typed"
DEAD_KEYS = 70_000  # A throttle needs 65,536 dead records.
KEYS = 12_000
RATE = 1000  # The lowest limit, in keys per second at each owner.
CREDIT_S = 2  # An owner lets the writes of this time go ahead.
THROTTLE_S = 400
FULL = "--store-free-for-writes=1000GiB", "--store-free-for-control=900GiB"


class FullDiskNodes(RedisNodes):
    """If `is_full`, the last node starts with a disk that counts as too full for deletes, so none is reaped."""

    is_full = False

    def _command(self, i: int) -> list[str]:
        return [*super()._command(i), "--shards=1", *(FULL if self.is_full and i == 2 else ())]


class ThrottledDeleteTest(SdkTest):
    Nodes = FullDiskNodes

    def setUp(self) -> None:
        # An owner limits only the deletes that it coordinates, so the client must not turn to another one. A step that
        # it gave up on a busy machine would be missing in the count.
        self.client = self.new_client(endpoints=self.nodes.endpoints.split(",")[0], endpoints_only=True,
                                      failover_timeout=10)

    def fill(self, bucket: str, prefix: str, count: int) -> None:
        for first in range(0, count, 2000):
            keys = [f"{prefix}{i:06}" for i in range(first, min(first + 2000, count))]
            if bucket == "typed":
                self.client.execute("MSET", *(word for key in keys for word in (key, "v")), bucket=bucket)
            else:
                self.client.put_many(dict.fromkeys(keys, b"v"), blind=True, bucket=bucket)

    def throttled(self) -> set[str]:
        """Returns the buckets that have the lowest limit at a node with room."""
        text = ""
        for node in 0, 1:
            with urllib.request.urlopen(f"http://{self.nodes.admin_address(node)}/metrics", timeout=TIMEOUT_S) as page:
                text += page.read().decode()
        return set(re.findall(rf'^henge_reaping_write_limit{{bucket="(\w+)"}} {RATE}$', text, re.MULTILINE))

    def test_the_delete_keeps_to_the_limit_and_ends(self) -> None:
        for bucket in BUCKETS:
            self.fill(bucket, "{dead}", DEAD_KEYS)
            self.fill(bucket, "{live}", KEYS)
        self.nodes.kill(2)
        self.nodes.is_full = True
        self.nodes.start(2)
        self.until("the start of the full node", lambda: self.nodes.figure(2, "henge_records"))
        for bucket in BUCKETS:
            begun = time.monotonic()
            self.assertEqual(self.client.delete_range("{dead}", bucket=bucket), DEAD_KEYS)
            print(f"{bucket}: {DEAD_KEYS / (time.monotonic() - begun):.0f} keys/s without a limit", flush=True)
        rounds, waiting = itertools.count(), set(BUCKETS)

        def try_the_throttled() -> bool:
            # A limit comes only while the dead records grow.
            for bucket in waiting:
                self.fill(bucket, prefix := f"{{dead}}:{next(rounds)}:", 200)
                self.client.delete_range(prefix, bucket=bucket)
            for bucket in waiting & self.throttled():
                begun = time.monotonic()
                self.assertEqual(self.client.delete_range("{live}", bucket=bucket), KEYS)
                seconds = time.monotonic() - begun
                print(f"{bucket}: {KEYS / seconds:.0f} keys/s with the limit", flush=True)
                self.assertGreater(seconds, KEYS / RATE - 2 * CREDIT_S)
                self.assertEqual(self.client.count_range("{live}", bucket=bucket), 0)
                waiting.remove(bucket)
            return not waiting

        self.nodes.await_that("the throttle of each bucket", try_the_throttled, THROTTLE_S, 1)


if __name__ == "__main__":
    unittest.main()
