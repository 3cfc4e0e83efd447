"""Each call of both clients, on healthy nodes."""

import contextlib
import contextvars
import json
import re
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import grpc
from fixture import TIMEOUT_S, TOP, Awaited, SdkTest, henge, run
from google.protobuf import descriptor_pb2
from henge.v1 import admin_pb2, client_pb2


class CallTest(SdkTest):
    def test_concurrent_values_stay_until_they_are_merged(self):
        client, absent = self.client, self.client.get("cart")
        self.assertEqual((bool(absent), absent.value, absent.values), (False, None, []))
        for item in b"milk", b"tea":
            receipt = client.put("cart", item, context=absent.context, quorum=3)
        self.assertEqual((receipt.siblings, receipt.facts.durable), (2, 3))
        with self.assertRaisesRegex(henge.Conflict, "2 concurrent values"):
            client.update("cart", lambda cart: cart.value + b",jam")
        client.update("cart", lambda cart: cart.value + b",jam", lambda values: b",".join(sorted(values)))
        self.assertFalse(client.update("cart", lambda _: henge.KEEP).written)
        self.assertEqual(client.get(b"cart").value, b"milk,tea,jam")
        client.update("cart", lambda _: henge.DELETE)
        self.assertFalse(client.get("cart"))

    def test_expiry(self):
        client = self.client
        client.put("é", b"", ttl=timedelta(hours=1))
        before = client.get("é".encode())
        self.assertTrue(before and 3000 < before.ttl <= 3600)
        client.update("é", lambda _: b"new")
        self.assertEqual(client.get("é").expires_at_ms, before.expires_at_ms)
        client.touch("é", 9000)
        self.assertGreater(client.get("é").ttl, 8000)
        client.persist("é")
        self.assertIsNone(client.get("é").ttl)
        self.assertRaises(henge.NotFound, client.touch, "absent", 5)

    def test_batches_and_a_scan_of_several_pages(self):
        items = {f"many:{i}": b"%d" % i for i in range(600)} | {f"many:big{i}": bytes(1 << 20) for i in range(10)}
        self.client.put_many(items)
        self.assertEqual({key: read.value for key, read in self.client.get_many(items).items()}, items)
        found = list(self.client.scan("many:"))
        self.assertEqual(sorted((item.key.decode(), item.value) for item in found), sorted(items.items()))
        rest = [item.key for item in self.client.scan("many:", cursor=found[-1].cursor)]
        self.assertTrue(rest[-1] == found[-1].key and len(rest) < len(found))
        self.client.delete_many(items)
        self.assertEqual(list(self.client.scan("many:")), [])

    def test_a_batch_tells_the_result_of_each_key(self):
        typed = self.client.bucket("typed")
        typed.pipeline([("SET", "text", "a"), ("HSET", "table", "f", "v")])
        with self.assertRaises(henge.BatchError) as caught:
            typed.get_many(["text", "table"])
        self.assertEqual(caught.exception.results["text"].value, b"a")
        self.assertIsInstance(caught.exception.results["table"], henge.NotApplied)
        self.assertEqual([(item.type, item.fields) for item in typed.scan("table")], [("hash", {b"f": b"v"})])

    def test_a_scan_page_by_page(self):
        self.client.put_many({f"paged:{i}": bytes(1 << 20) for i in range(9)})
        pages = [self.client.scan_page("paged:")]
        while not pages[-1].done:
            pages.append(self.client.scan_page("paged:", cursor=pages[-1].cursor))
        self.assertCountEqual([item.key for page in pages for item in page], [b"paged:%d" % i for i in range(9)])
        self.assertGreater(len(pages), 1)

    def view(self, *arguments, **settings):
        return self.new_client(**settings).with_codec(*arguments)

    def test_values_of_a_codec(self):
        plain, merged = self.view(json), self.view(json, max)
        absent = plain.get("coded")
        self.assertEqual((bool(absent), absent.value), (False, None))
        plain.put_if("coded", None, context=absent.context, ttl=900)
        self.assertEqual((plain.get("coded").values, plain.get("coded").ttl > 800), ([None], True))
        plain.put("coded", 1)
        plain.put("coded", 10, blind=True)
        plain.put("coded", 2, blind=True)
        self.assertRaisesRegex(henge.Conflict, "with_codec", lambda: plain.get("coded").value)
        self.assertEqual(merged.get("coded").value, 10)
        merged.update("coded", lambda now: now.value + 1)
        self.assertFalse(merged.update("coded", lambda _: henge.KEEP).written)
        self.assertRaises(TypeError, plain.update, "coded", lambda _: {1})
        self.assertEqual(self.client.get("coded").values, [b"11"])
        self.client.put("coded", b"{", blind=True)
        for call in merged.get, lambda key: merged.update(key, lambda _: 0):
            with self.assertRaises(henge.Undecodable) as caught:
                call("coded")
            self.assertIsInstance(caught.exception.__cause__, json.JSONDecodeError)
        self.assertEqual(len(self.client.get("coded").values), 2)
        self.assertRaisesRegex(TypeError, "dumps and loads", self.view, json.dumps)

    def hooked_client(self, hook):
        return self.new_client(hook=hook)

    def test_the_hook_runs_in_the_callers_context_and_suppresses_nothing(self):
        inside, seen = contextvars.ContextVar("inside"), []

        @contextlib.contextmanager
        def hook(call):
            seen.append(call)
            token = inside.set(call.operation)
            with contextlib.suppress(henge.Error):
                yield
            inside.reset(token)  # This raises in any other context.

        client = self.hooked_client(hook)
        client.update("hooked", lambda _: inside.get().encode())
        self.assertEqual(client.get("hooked").value, b"update")
        self.assertRaises(henge.NotFound, client.get, "hooked", bucket="none")
        client.pipeline([("GET", "hooked")], redis_db=2)
        list(client.scan("hooked", bucket="typed"))
        self.assertRaises(henge.NotFound, client.set_bucket, name="none", ttl=1)
        client.members()
        self.assertEqual([f"{call.operation} {call.bucket}" for call in seen],
                         ["update default", "get default", "get none", "execute redis-2", "scan typed",
                          "set_bucket none"])

    def test_the_hook_sees_the_errors_of_a_codec(self):
        seen = []

        @contextlib.contextmanager
        def hook(call):
            try:
                yield
            except Exception as error:
                seen.append((call.operation, type(error)))

        view = self.view(json, hook=hook)
        self.client.put("no json", b"{")
        self.assertRaises(henge.Undecodable, view.get, "no json")
        self.assertRaises(TypeError, view.put, "no json", {1})
        self.assertRaises(TypeError, view.put_if, "no json", {1}, version=0)
        self.assertEqual(seen, [("get", henge.Undecodable), ("put", TypeError), ("put_if", TypeError)])

    def test_compare_and_set(self):
        client = self.client.bucket("linearizable")
        first = client.put_if("seat", b"", version=0)
        second = client.put_if("seat", b"ada", equals=b"")
        with self.assertRaises(henge.ConditionFailed) as caught:
            client.delete_if("seat", version=first.version)
        self.assertEqual((caught.exception.value, caught.exception.version), (b"ada", second.version))
        client.delete_if("seat", version=second.version)
        self.assertEqual([client.increment("seat", by) for by in (5, -7)], [5, -2])

    def test_updates_of_many_threads_count_once_each(self):
        def count(bucket):
            self.client.update("sum", lambda now: b"%d" % (int(now.value or 0) + 1), bucket=bucket)

        self.client.create_bucket("strict", mode="strict")
        with ThreadPoolExecutor(6) as pool:
            for bucket in "strict", "linearizable", "typed":
                list(pool.map(count, [bucket] * 40))
                self.assertEqual(self.client.get("sum", bucket=bucket).value, b"40")

    def test_redis_commands(self):
        client = self.client.with_options(redis_db=3)
        replies = client.pipeline([("SET", "s", 1), ("HSET", "h", "f", b"\xff"), ("HGETALL", "h"), ("RPUSH", "l", 7),
                                   ("BLPOP", "l", 0), ("ZINCRBY", "z", 1.5, "m"), ("GET", "none")])
        self.assertEqual(replies, ["OK", 1, {b"f": b"\xff"}, 1, [b"l", b"7"], 1.5, None])
        self.assertTrue(replies.exclusive)
        self.assertIsNone(client.execute("BLPOP", "l", 2.2, timeout=2))
        self.assertRaisesRegex(henge.CommandError, "^WRONGTYPE", client.execute, "INCR", "h")
        self.assertRaisesRegex(henge.CommandError, "command 1 of 2", client.pipeline, [("INCR", "h"), ("INCR", "s")])
        watched = {"s": client.execute("WATCH", "s")}
        self.assertEqual(client.transaction([("INCR", "s"), ("GET", "s")], watched=watched), [3, b"3"])
        self.assertRaises(henge.ConditionFailed, client.transaction, [("INCR", "s")], watched=watched)
        self.assertEqual(client.increment("s", bucket="redis-3"), 4)

    def test_buckets(self):
        client = self.client
        client.create_bucket("sessions", conflict="lww", ttl=600)
        client.create_bucket("sessions", conflict="lww", exist_ok=True)
        self.assertRaises(henge.AlreadyExists, client.create_bucket, "sessions", conflict="lww")
        self.assertRaises(henge.AlreadyExists, client.create_bucket, "sessions", kind="typed", exist_ok=True)
        client.set_bucket("sessions", write_quorum=3)
        self.assertEqual(client.buckets()["sessions"],
                         henge.Bucket("sessions", "versioned", "lww", "sloppy", 0, 3, 600, "spread", None, None, None))
        client.drop_bucket("sessions")
        self.nodes.await_state()
        self.assertRaises(henge.NotFound, client.get, "k", bucket="sessions")


class AsyncCallTest(CallTest):
    def setUp(self):
        self.client = Awaited(self.new_client(henge.AsyncClient))

    def view(self, *arguments, **settings):
        return Awaited(self.new_client(henge.AsyncClient, **settings).with_codec(*arguments))

    def hooked_client(self, hook):
        return Awaited(self.new_client(henge.AsyncClient, hook=hook))

    def test_it_is_a_twin(self):
        self.assertEqual(*({name for name in dir(one) if name[0] != "_"} for one in (henge.Client, henge.AsyncClient)))

    def test_the_owners_are_those_that_henge_names(self):
        for key in "greeting", "cart:{ada}", "{ada", "a{}b", "{}{ada}", "}{a}", "é":
            self.assertEqual([owner.name for owner in self.client.owners(key)],
                             self.nodes.run(["ring", key], TIMEOUT_S)["owners"])

    def test_the_owners_follow_the_tablets(self):
        self.client.create_bucket("wide", kind="typed", tablets=5)
        self.addCleanup(self.nodes.change_bucket, "drop wide --yes")
        self.nodes.await_state()
        self.assertEqual(self.client.buckets()["wide"].tablets, 5)
        for key in "abcdef":
            self.assertEqual([owner.name for owner in self.client.owners(key, bucket="wide")],
                             self.nodes.run(["-b", "wide", "ring", key], TIMEOUT_S)["owners"])

    def test_reflection_describes_the_ring(self):
        file_containing_symbol = b"\x22\x0ehenge.v1.Admin"
        with grpc.insecure_channel(self.client.members()[0].address, [("grpc.enable_http_proxy", 0)]) as channel:
            ask = channel.stream_stream("/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo")
            self.assertIn(b"RingRange", next(ask(iter([file_containing_symbol]), timeout=TIMEOUT_S)))

    def test_the_generated_code_and_the_version_are_current(self):
        for module in admin_pb2, client_pb2:
            run("protoc", "--proto_path=proto", "-o", self.folder / "set", module.DESCRIPTOR.name, cwd=TOP)
            fresh = descriptor_pb2.FileDescriptorSet.FromString((self.folder / "set").read_bytes()).file[0]
            committed = descriptor_pb2.FileDescriptorProto.FromString(module.DESCRIPTOR.serialized_pb)
            self.assertEqual(re.sub(r" *json_name: .*\n", "", str(fresh)), str(committed), "scripts/dev/python-stubs")
        self.assertIn(f"project(henge VERSION {henge.__version__} ", (TOP / "CMakeLists.txt").read_text())


if __name__ == "__main__":
    unittest.main()
