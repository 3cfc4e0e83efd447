"""Transactions, counts and deletes of ranges, and the page on modelling data. ../sdks has the cases of all SDKs."""

import asyncio
import contextlib
import copy
import json
import pickle
import re
import time
import unittest
from collections.abc import Iterator
from datetime import timedelta
from typing import Any

from fixture import TOP, Awaited, SdkTest, henge
from henge.v1 import client_pb2 as pb
from relay import RelayedNodes, Script


class SeveralKeysTest(SdkTest):
    Nodes = RelayedNodes

    def clients(self, **settings: Any) -> Iterator[Any]:
        yield self.new_client(**settings)
        yield Awaited(self.new_client(henge.AsyncClient, **settings))

    def script(self, key: str, *faults: Any) -> list[tuple[int, pb.Request]]:
        """Injects the faults into the next requests for the key, and returns the list that records those requests."""
        self.nodes.script = Script(key.encode(), faults)
        return self.nodes.script.requests

    def test_the_page_on_modelling_data(self) -> None:
        examples = re.findall(r"```python\n(.*?)```", (TOP / "docs/guide/modelling.md").read_text(), re.DOTALL)
        process = self.program("".join(examples).replace("127.0.0.1:7400", self.nodes.endpoints))
        errors = process.communicate()[1]
        self.assertEqual(process.returncode, 0, errors)
        self.assertEqual([item.value for item in self.client.scan(bucket="shop")], [b"u7"])

    def test_items_and_results(self) -> None:
        for number, client in enumerate(self.clients(bucket="typed")):
            order, total, cart = (f"{{{number}}}{name}" for name in ("order", "total", "cart"))
            done = client.transact(iter([henge.Put(order, bytearray(b"1"), ttl=timedelta(hours=1), if_absent=True),
                                         henge.Increment(total.encode(), -3), henge.Delete(cart)]))
            self.assertEqual((done.numbers, done.sites), ([0, -3, 0], 0))
            reads = client.get_many([order, total.encode(), cart])
            self.assertEqual({key: (read.value, read.facts.snapshot) for key, read in reads.items()},
                             {order: (b"1", True), total.encode(): (b"-3", True), cart: (None, True)})
            self.assertTrue(3000 < reads[order].ttl <= 3600)
            again = [henge.Increment(total), henge.Put(order, b"2", if_unchanged=done.contexts[0])]
            self.assertEqual(client.transact(again).numbers, [-2, 0])
            with self.assertRaises(henge.ConditionFailed) as caught:
                client.transact(again)
            self.assertEqual(pickle.loads(pickle.dumps(caught.exception)).failed_item, 1)
            self.assertEqual(client.get(total).value, b"-2")

    def test_bad_items_change_nothing(self) -> None:
        client, good = self.client.bucket("typed"), henge.Put("bad", b"1")
        for items, why, index in (([], "no items", None), ([good, henge.Check("")], "key has 0 bytes", 1),
                                  ([good, henge.Increment("n", 2**63)], "the increment", 1),
                                  ([good, henge.Put("k", b"", ttl=-1)], "ttl", 1),
                                  ([good, henge.Check("k", if_unchanged=b"")], "context", 1),
                                  ([henge.Put(f"k{i}", bytes(1 << 20)) for i in range(4)], "4 MiB", None),
                                  ([good] * 70_000, "100 items", None)):
            with self.subTest(why):
                with self.assertRaisesRegex(henge.InvalidArgument, why) as caught:
                    client.transact(items)
                self.assertEqual(caught.exception.failed_item, index)
        for items in "bad", good, [good, ("put", "k", b"v")], [henge.Put("bad", "text")]:
            self.assertRaises(TypeError, client.transact, items)
        self.assertRaises(TypeError, client.transact, [good], ttl=5)
        self.assertFalse(client.get("bad"))

    def test_an_item_without_its_value_says_so(self) -> None:
        self.client.put("{only}a", b"1")
        for client in self.clients():
            [item] = client.range("{only}", keys_only=True)
            self.assertEqual((item.key, item.keys_only, bool(item)), (b"{only}a", True, True))
            for name in "value", "values", "context", "ttl", "type":
                self.assertRaisesRegex(henge.Error, f"no .{name}, .* keys_only", getattr, item, name)
            self.assertEqual([copy.copy(item), pickle.loads(pickle.dumps(item))], [item, item])
            self.assertEqual(client.range_page("{only}", keys_only=True), [item])
            self.assertNotEqual(client.range_page("{only}"), [item])
            self.assertIn("{only}a", repr(item))

    def test_a_batch_falls_back_to_single_gets(self) -> None:
        client, keys = self.client.bucket("typed"), ["batch", "batch2"]
        client.put("batch", b"1")
        requests = self.script("batch", "FAILED_PRECONDITION")
        self.assertEqual([read.value for read in client.get_many(keys).values()], [b"1", None])
        self.assertEqual([request.op for _, request in requests[:2]], [pb.OP_GET_MANY, pb.OP_GET])
        self.script("batch", "INTERNAL")
        with self.assertRaises(henge.BatchError) as caught:
            client.get_many(keys)
        self.assertEqual([error.code for error in caught.exception.results.values()], [henge.Code.INTERNAL] * 2)

    def test_an_empty_end_is_refused_in_a_count_and_a_delete(self) -> None:
        self.client.put("{end}a", b"1")
        for client in self.clients():
            for call, end in (client.count_range, b""), (client.delete_range, ""):
                self.assertRaisesRegex(henge.InvalidArgument, "the end is empty", call, "{end}", end=end)
            self.assertEqual([item.key for item in client.range("{end}", end="")], [b"{end}a"])

    def test_a_put_of_an_absent_key_through_a_codec(self) -> None:
        view = self.client.with_codec(json)
        self.assertTrue(view.put_if("coded", [1], version=0).facts.leased)
        self.assertRaises(henge.ConditionFailed, view.put_if, "coded", [2], version=0)
        self.assertEqual(view.get("coded").values, [[1]])

    def test_a_lost_attempt_is_harmless_when_its_call_ends(self) -> None:
        for call in (lambda client: client.put_if("{lost}", b"1", version=0),
                     lambda client: client.delete_range("{lost}")):
            client = self.new_client(failover_timeout=5)
            client.connect()
            self.script("{lost}", "lose")
            begun = time.monotonic()
            self.assertRaises(henge.OutcomeUnknown, call, client.with_options(timeout=0.5))
            self.assertGreaterEqual(time.monotonic() - begun, 0.5)

    def test_a_loop_adds_up_its_steps_and_tells_where_it_has_stopped(self) -> None:
        step = pb.Reply(number=7, cursor=b"next", facts={"partial": True})
        throttled = pb.Reply(code=henge.Code.RESOURCE_EXHAUSTED, outcome=pb.OUTCOME_NOT_APPLIED, retry_after_ms=1,
                             facts={"typed": True, "needed": 2})
        for client in self.clients(failover_timeout=30):
            for call, kind in (client.count_range, henge.NotApplied), (client.delete_range, henge.OutcomeUnknown):
                told: list[pb.Facts] = []
                requests = self.script("{steps}", step, throttled, step, "INTERNAL")
                with self.assertRaises(kind) as caught:
                    call("{steps}", cursor=b"first", on_partial=told.append)
                error = caught.exception
                self.assertEqual((error.code, error.count, error.cursor), (henge.Code.INTERNAL, 14, b"next"))
                self.assertEqual([request.range.cursor for _, request in requests], [b"first"] + [b"next"] * 3)
                self.assertEqual(len(told), 2)
            self.script("{steps}", "INTERNAL")
            with self.assertRaises(henge.NotApplied) as caught:
                client.delete_range("{steps}", cursor=b"first")
            self.assertEqual((caught.exception.count, caught.exception.cursor), (0, b"first"))
            self.script("{steps}", step, step, pb.Reply(number=1, done=True))
            with self.assertLogs("henge", "WARNING") as logs:
                self.assertEqual(client.count_range("{steps}"), 15)
            self.assertEqual(sum("may lack keys" in line for line in logs.output), 1)

    def test_a_close_ends_a_loop_which_the_hook_sees_as_one_call(self) -> None:
        seen = []

        def hook(call: henge.Call) -> contextlib.AbstractContextManager[None]:
            seen.append(call.operation)
            return contextlib.nullcontext()

        async def delete_and_close() -> BaseException | None:
            client, stepped = self.new_client(henge.AsyncClient, hook=hook, failover_timeout=30), asyncio.Event()
            deleting = asyncio.create_task(client.delete_range("{endless}", on_partial=lambda _: stepped.set()))
            await stepped.wait()
            await client.close()
            return deleting.exception()

        requests = self.script("{endless}", *[pb.Reply(number=1, facts={"partial": True})] * 1000)
        error = asyncio.run(delete_and_close())
        self.assertIsInstance(error, henge.OutcomeUnknown)
        self.assertEqual((error.code, error.count, seen), (henge.Code.CANCELLED, len(requests), ["delete_range"]))


if __name__ == "__main__":
    unittest.main()
