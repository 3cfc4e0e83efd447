"""Transactions, pages and batches of gets in typed buckets, while operators and faults change the cluster."""

import contextlib
import random
import signal
import unittest
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import grpc
from fixture import TIMEOUT_S, RedisNodes, SdkTest, henge
from henge.v1 import client_pb2 as pb
from henge.v1.client_pb2_grpc import KvStub
from orders import USERS, Shop, state_of, working

from redis_nodes import sequencer_of  # isort: skip

SHELF = [f"{{shelf}}:{i:02}" for i in range(20)]
FLUSH_DELETES = 2000  # A flush swaps a bucket with more records for an empty one.


class ShopCase(SdkTest):
    SETTINGS: tuple[str, ...] = ()

    @classmethod
    def Nodes(cls, folder: Path, size: int) -> RedisNodes:
        return RedisNodes(folder, ("--shards=2", f"--backup-dir={folder}", *cls.SETTINGS), size=size)

    def order(self, line: str) -> Any:
        return self.nodes.run([f"--timeout={2 * TIMEOUT_S}s", *line.split()], 3 * TIMEOUT_S)

    def shop(self, bucket: str, **settings: Any) -> Shop:
        self.client.create_bucket(bucket, kind="typed", **settings)
        self.nodes.await_state()
        return Shop(self.client, bucket)

    def shops(self, name: str, **settings: Any) -> list[Shop]:
        return [self.shop(f"{name}-{one}", placement=one, **settings) for one in ("together", "spread")]

    @contextlib.contextmanager
    def killed(self, *nodes: int) -> Iterator[None]:
        for node in nodes:
            self.nodes.kill(node)
        try:
            yield
        finally:
            self.nodes.bring_back(*nodes)
            self.nodes.await_state()

    def begin_shelf(self, bucket: str) -> bytes:
        """Writes some keys, and returns the cursor behind the first five."""
        self.client.transact([henge.Put(key, b"v") for key in SHELF], bucket=bucket)
        return self.client.range_page("{shelf}:", limit=5, bucket=bucket).cursor

    def check_shelf(self, bucket: str, cursor: bytes) -> None:
        self.assertEqual([one.key.decode() for one in self.client.range("{shelf}:", cursor=cursor, bucket=bucket)],
                         SHELF[5:])

    def fill(self, bucket: str, prefix: str, count: int) -> None:
        for first in range(0, count, 1000):
            words = (word for i in range(first, min(first + 1000, count)) for word in (f"{prefix}{i:06}", "v"))
            self.client.execute("MSET", *words, bucket=bucket)


class OperationsTest(ShopCase):
    def test_a_flush_takes_whole_transactions_and_leaves_none_from_before(self) -> None:
        shops = self.shops("flushed")
        for shop in shops:
            shop.may_be_flushed = True
        with working(*shops) as go_on:
            # These flushes take one step. Any other one goes page by page, so it may leave parts of transactions.
            for shop, swaps in (shops[0], False), (shops[0], True), (shops[1], True):
                self.fill(shop.bucket, "{filler}", 2 * FLUSH_DELETES if swaps else 10)
                before = shop.acknowledged.copy()
                if swaps:
                    shop.writer.execute("FLUSHDB")
                else:
                    shop.writer.transaction([["FLUSHDB"]])
                go_on()
                for user in USERS:
                    found = state_of(user, shop.reader.get_many([f"{user}last", f"{user}count"]).values())
                    self.assertGreaterEqual(found["last"] - found["count"], before[user])
                self.assertEqual(shop.reader.count_range("{filler}"), 0)

    def test_a_conversion_to_spread_and_back(self) -> None:
        shop = self.shop("converted")
        shop.may_doubt = True
        cursor = self.begin_shelf(shop.bucket)
        two_tags = [henge.Increment("{a}"), henge.Increment("{b}")]
        with working(shop) as go_on:
            self.order("bucket convert converted --placement spread")
            go_on()
            self.check_shelf(shop.bucket, cursor)
            self.assertRaisesRegex(henge.InvalidArgument, "hash tag", shop.writer.transact, two_tags)
            self.order("bucket convert converted --placement together")
            self.check_shelf(shop.bucket, cursor)
            self.nodes.await_state()
            self.assertEqual(shop.writer.transact(two_tags).numbers, [1, 1])

    def test_a_backup_has_whole_transactions_and_its_restore_disturbs_none(self) -> None:
        shops = self.shops("saved")
        with working(*shops):
            least = [shop.acknowledged.copy() for shop in shops]
            self.order("backup create amid")
            most = [{user: number + 1 for user, number in shop.acknowledged.items()} for shop in shops]
            self.order("backup restore amid " + " ".join(f"--into {one.bucket}={one.bucket}-2" for one in shops))
            for shop, *bounds in zip(shops, least, most, strict=True):
                restored = self.client.bucket(f"{shop.bucket}-2")
                shop.check(restored, *bounds)
                count = restored.get(f"{USERS[0]}count")
                done = restored.transact([henge.Increment(count.key, if_unchanged=count.context)])
                self.assertEqual(done.numbers, [int(count.value) + 1])


class FaultsTest(ShopCase):
    def test_each_sequencer_is_killed_and_comes_back(self) -> None:
        sloppy = self.shop("sloppy")
        sloppy.may_doubt = True
        with working(sloppy, *self.shops("strict", mode="strict")) as go_on:
            for node in range(self.SIZE):
                with self.killed(node):
                    go_on()
                go_on()

    def test_a_delete_of_many_keys_goes_on_after_the_loss_of_its_sequencer(self) -> None:
        keys, client = 10_000, self.client.bucket("typed")
        self.fill("typed", "{big}:", keys)
        client.put_many({"{big}": b"v", "{big};": b"v"})
        self.assertEqual(client.count_range("{big}:"), keys)
        program = self.program("print(client.delete_range('{big}:', bucket='typed'))")
        self.until("the first deletes", lambda: not client.get("{big}:000000"))
        with self.killed(sequencer_of(self.nodes)):
            printed, errors = program.communicate(timeout=2 * TIMEOUT_S)
        # The keys of a step whose reply is lost are deleted, but not counted.
        self.assertIn(int(printed or -1), range(keys + 1), errors)
        self.assertEqual([one.key for one in client.range("{big}", keys_only=True)], [b"{big}", b"{big};"])

    def test_the_cursor_of_a_step_goes_on_at_another_node(self) -> None:
        keys = 5000
        self.fill("typed", "{steps}:", keys)
        with grpc.insecure_channel(self.nodes.endpoints.split(",")[-1]) as channel:
            step = KvStub(channel).DeleteRange(pb.Request(bucket="typed", key=b"{steps}:"), timeout=TIMEOUT_S)
        self.assertEqual((step.code, step.number > 0), (0, True), step.message)
        # This key comes before the cursor, so the rest of the loop passes it by.
        self.client.put("{steps}:", b"v", bucket="typed")
        for call in (self.client.count_range, self.client.delete_range) if not step.done else ():
            self.assertEqual(call("{steps}:", cursor=step.cursor, bucket="typed"), keys - step.number)
        self.assertEqual([one.key for one in self.client.range("{steps}:", bucket="typed")], [b"{steps}:"])

    def test_a_frozen_sequencer_deletes_no_key_that_is_written_after_the_call(self) -> None:
        self.shop("frozen")
        first, second, _ = self.client.owners("k", bucket="frozen")
        # The first client sends its delete to the sequencer, and the second one's node passes it on.
        clients = [self.new_client(endpoints=one.address, endpoints_only=True, failover_timeout=0.5).bucket("frozen")
                   for one in (first, second)]
        prefixes = ["direct:", "passed:"]
        for client, prefix in zip(clients, prefixes, strict=True):
            client.put(f"{prefix}k", b"before")
        self.nodes.freeze(first.id - 1)
        try:
            clients[1].delete_range("passed:")
            self.assertEqual(clients[1].count_range("passed:"), 0)
            self.assertRaises(henge.OutcomeUnknown, clients[0].delete_range, "direct:", timeout=1)
            clients[1].transact([henge.Put(f"{prefix}k", b"after") for prefix in prefixes])
        finally:
            self.nodes.nodes[first.id - 1].send_signal(signal.SIGCONT)
        self.order("wait-converged")
        for client in clients:
            self.assertEqual([client.get(f"{prefix}k").values for prefix in prefixes], [[b"after"]] * 2)


class MinorityTest(ShopCase):
    SIZE = 4  # An owner that serves alone needs another node to stand in for the missing ones.

    def test_without_a_majority_the_facts_say_so_and_a_strict_bucket_refuses(self) -> None:
        sloppy, strict = (self.shop(mode, mode=mode, tablets="per-slot").reader for mode in ("sloppy", "strict"))
        for client in sloppy, strict:
            client.transact([henge.Put("{u}:a", b"1"), henge.Put("{u}:b", b"1")])
        self.order("wait-converged")
        with self.killed(*(owner.id - 1 for owner in sloppy.owners("{u}:")[:2])):
            page = sloppy.range_page("{u}:")
            self.assertEqual(state_of("{u}:", page), {"a": 1, "b": 1})
            told = [page.facts, sloppy.get_many(["{u}:a", "{u}:b"])["{u}:a"].facts]
            self.assertEqual(sloppy.count_range("{u}:", on_partial=told.append), 2)
            told.append(sloppy.transact([henge.Put("{u}:c", b"1")]).facts)
            self.assertEqual([(facts.partial, facts.snapshot) for facts in told], [(True, False)] * 4)
            for call in strict.range_page, strict.count_range:
                self.assertRaises(henge.Unavailable, call, "{u}:", timeout=0.3)
            self.assertRaises(henge.Unavailable, sloppy.range_page, "{u}:", strict=True, timeout=0.3)
        self.until("a page of one instant", lambda: sloppy.range_page("{u}:").facts.snapshot)
        self.assertEqual(state_of("{u}:", sloppy.range_page("{u}:")), {"a": 1, "b": 1, "c": 1})


class SplitTest(ShopCase):
    SETTINGS = ("--limits-tablet-size=1MiB",)

    def test_a_split(self) -> None:
        shop = self.shop("split", tablets=1)
        cursor = self.begin_shelf(shop.bucket)
        self.order("cluster pause --splits")
        shop.writer.put_many({f"filler:{i}": random.Random(i).randbytes(800) for i in range(3000)})
        # The size of a tablet is that of its table files, which a backup makes the nodes write.
        self.order("backup create first")
        with working(shop):
            self.order("cluster resume --splits")
            self.nodes.await_that("a split", lambda: self.client.buckets()["split"].tablets > 1, 2 * TIMEOUT_S, 0.1)
        self.check_shelf(shop.bucket, cursor)


class MembersTest(ShopCase):
    def commit_plan(self) -> None:
        self.nodes.await_state()
        self.order(f"cluster commit {self.order('cluster plan')['plan']} --wait")

    def test_a_join_changes_of_n_and_the_leave_of_a_sequencer(self) -> None:
        shops = self.shops("moved")
        cursors = [self.begin_shelf(shop.bucket) for shop in shops]

        def owners() -> list[list[str]]:
            self.client.members()  # This fetches the ring.
            return [[one.name for one in shop.reader.owners(user)] for shop in shops for user in USERS]

        with working(*shops) as go_on:
            self.nodes.join()
            self.order("cluster replicas 4")
            self.commit_plan()
            self.assertEqual([len(names) for names in owners()], [4] * 4)
            go_on()
            self.order("cluster replicas 3")
            self.order(f"cluster leave {(first := owners()[0][0])}")
            self.commit_plan()
            self.assertEqual([(len(names), first in names) for names in owners()], [(3, False)] * 4)
        for shop, cursor in zip(shops, cursors, strict=True):
            self.check_shelf(shop.bucket, cursor)


if __name__ == "__main__":
    unittest.main()
