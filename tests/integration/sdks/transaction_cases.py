"""Transactions, batches of gets of one instant, ranges in typed buckets, loops over ranges, and puts of absent keys.

behaviours.toml has the retries of these calls, and the steps and cursors of the loops.
"""

import json
import signal
from typing import Any

from callers import CALL_MS, FAILOVER_MS, Caller, connected
from fixture import SdkTest

MIB = 1 << 20
HOUR_MS = 3_600_000
TYPED = "typed", "spread"  # The first one is a together bucket.
ITEMS_MAX, BYTES_MAX, KEYS_MAX = 100, 4 * MIB, 1000
SNAPSHOT_BYTES_MAX = 4 * MIB


def item(kind: str, key: str, value: object = "", ttl_ms: object = "", condition: str = "") -> str:
    return f"{kind},{key},{value},{ttl_ms},{condition}"


def last_result(call: Caller) -> Any:
    return json.loads(call("result", "-", "-", 0))


class TransactionTest(SdkTest):
    """`call` uses the SDK under test. `client` prepares keys, and looks at them afterwards."""

    call: Caller

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.client.create_bucket("spread", kind="typed", placement="spread")
        cls.client.create_bucket("daily", kind="typed", ttl=24 * 3600)
        cls.client.create_bucket("strict", kind="typed", mode="strict")
        cls.client.create_bucket("lww", conflict="lww")
        cls.nodes.await_state()
        cls.call = cls.enterClassContext(connected(cls.nodes.endpoints, CALL_MS))

    def transact(self, bucket: str, *items: str) -> Any:
        return self.call.result("transact", bucket, "=".join(items))

    def refused(self, bucket: str, code: str, *items: str) -> int | None:
        """Makes a transaction that must be refused, and returns the index of the item that the error names."""
        self.assertRegex(self.call("transact", bucket, "=".join(items) or "-", CALL_MS), f"^not-applied {code}$")
        index: int | None = last_result(self.call)["item"]
        return index

    def read(self, bucket: str, *keys: str) -> Any:
        return self.call.result("read-many", bucket, "=".join(keys))

    def stored(self, bucket: str, prefix: str) -> dict[str, str]:
        """Returns the values of the keys with a prefix, by the rest of each key."""
        return {one.key.decode().removeprefix(prefix): one.value.decode()
                for one in self.client.scan(prefix, bucket=bucket)}

    def test_each_kind_of_item(self) -> None:
        for bucket in TYPED:
            with self.subTest(bucket):
                self.client.put_many({"{i}:old": b"1", "{i}:gone": b"1", "{i}:n": b"40", "{i}:same": b"1"},
                                     bucket=bucket)
                self.client.execute("HSET", "{i}:hash", "f", "v", bucket=bucket)
                done = self.transact(
                    bucket, item("put", "{i}:new", "a"), item("increment", "{i}:n", 2), item("put", "{i}:old", ""),
                    item("delete", "{i}:gone"), item("delete", "{i}:none"), item("increment", "{i}:m", -3),
                    item("check", "{i}:free", condition="absent"), item("put", "{i}:hash", "b"))
                self.assertEqual((done["numbers"], len(done["contexts"])), ([0, 42, 0, 0, 0, -3, 0, 0], 8))
                self.assertEqual(self.stored(bucket, "{i}:"),
                                 {"new": "a", "n": "42", "old": "", "m": "-3", "same": "1", "hash": "b"})

    def test_a_together_bucket_needs_no_tag(self) -> None:
        self.transact("typed", item("put", "free:a", 1), item("put", "free:{x}", 2), item("put", "free:{y}", 3))
        self.assertEqual([(one["values"], one["snapshot"]) for one in self.read("typed", "free:{y}", "free:a")],
                         [(["3"], True), (["1"], True)])
        self.assertEqual(self.call.result("range", "typed", "free:"), ["free:a", "free:{x}", "free:{y}"])
        self.assertEqual(self.call.result("delete-range", "typed", "free:===")["count"], 3)
        for name, word in ("range", "free:"), ("count-range", "free:==="), ("delete-range", "free:==="):
            self.assertEqual(self.call(name, "spread", word, CALL_MS), "not-applied INVALID_ARGUMENT", name)
            self.assertIn("hash tag", self.call.message())

    def test_ttls(self) -> None:
        self.client.put_many({"counted": b"1", "replaced": b"1"}, ttl=7200, bucket="daily")
        self.transact("daily", item("put", "hour", "v", HOUR_MS), item("put", "day", "v"), item("put", "never", "v", 0),
                      item("increment", "new", 1, HOUR_MS), item("increment", "counted", 1, HOUR_MS),
                      item("increment", "endless", 1, 0), item("put", "replaced", "v", 0))
        wanted = {"hour": 1, "day": 24, "never": None, "new": 1, "counted": 2, "endless": None, "replaced": None}
        ttls = {key: self.client.get(key, bucket="daily").ttl for key in wanted}
        self.assertEqual({key: ttl and round(ttl / 3600) for key, ttl in ttls.items()}, wanted)

    def test_a_failed_condition_names_its_item_and_changes_nothing(self) -> None:
        for bucket in TYPED:
            with self.subTest(bucket):
                stale = self.client.put("{f}:k", b"0", bucket=bucket).context.hex()
                self.client.put("{f}:k", b"1", bucket=bucket)
                others = [item("put", "{f}:a", "v", condition="absent"), item("increment", "{f}:n", 1)]
                for index, (kind, value) in enumerate([("put", 2), ("delete", ""), ("increment", 1), ("check", "")]):
                    for condition in "absent", stale:
                        items = [*others[:index], item(kind, "{f}:k", value, "", condition), *others[index:]]
                        self.assertEqual(self.refused(bucket, "ABORTED", *items), min(index, 2), items)
                self.assertEqual(self.stored(bucket, "{f}:"), {"k": "1"})

    def test_each_source_of_a_context(self) -> None:
        def of_a_range(bucket: str, key: str) -> Any:
            self.client.put(key, b"1", bucket=bucket)
            return self.call.result("range-items", bucket, f"{key}=0")["items"][0]["context"]

        def of_a_batch(bucket: str, key: str) -> Any:
            self.client.put(key, b"1", bucket=bucket)
            return self.read(bucket, "{c}:none", key)[1]["context"]

        sources = {
            "range": of_a_range, "batch": of_a_batch,
            "absent": lambda bucket, key: self.read(bucket, key)[0]["context"],
            "absent-in-a-batch": lambda bucket, key: self.read(bucket, "{c}:none", key)[1]["context"],
            "put": lambda bucket, key: self.transact(bucket, item("delete", "{c}:none"),
                                                     item("put", key, 1))["contexts"][1],
            "increment": lambda bucket, key: self.transact(bucket, item("increment", key, 1))["contexts"][0],
            "delete": lambda bucket, key: self.transact(bucket, item("delete", key))["contexts"][0]}
        for bucket in TYPED:
            for name, source in sources.items():
                with self.subTest(bucket=bucket, source=name):
                    key = f"{{c}}:{name}:"
                    context = source(bucket, key)
                    self.transact(bucket, item("check", key, condition=context))
                    done = self.transact(bucket, item("put", key, "mine", "", context))
                    self.assertEqual(self.refused(bucket, "ABORTED", item("put", key, "late", "", context)), 0)
                    self.call.result("write-if", bucket, f"{key}=last={done['contexts'][0]}")
                    self.assertEqual(self.client.get(key, bucket=bucket).values, [b"last"])

    def test_each_refusal_is_explained_and_changes_nothing(self) -> None:
        seen = self.client.put("{r}:text", b"v", bucket="spread").context.hex()
        elsewhere = self.client.put("{r}:text", b"v", bucket="typed").context.hex()
        first = item("put", "{r}:first", "v")
        refusals: dict[str, tuple[list[str], int | None, str]] = {
            "too many items": ([item("put", f"{{r}}:{i}", "v") for i in range(ITEMS_MAX)], None, "100"),
            "too many bytes": ([item("put", f"{{r}}:{i}", f"*{MIB}") for i in range(4)], None, "4 MiB|4194304"),
            "two tags": ([item("put", "{r}:a", "v"), item("put", "{other}:r", "v")], 2, "hash tag"),
            "one key twice": ([item("put", "{r}:a", "v"), item("check", "{r}:first", "", "", "absent")], 2, "key"),
            "the context of another key": ([item("put", "{r}:a", "v", "", seen)], 1, "context"),
            "the context of another bucket": ([item("put", "{r}:text", "w", "", elsewhere)], 1, "context"),
            "no context at all": ([item("delete", "{r}:text", "", "", "ff00ff")], 1, "context")}
        for name, (items, index, words) in refusals.items():
            with self.subTest(name):
                self.assertEqual(self.refused("spread", "INVALID_ARGUMENT", first, *items), index)
                self.assertRegex(self.call.message(), words)
        self.refused("spread", "INVALID_ARGUMENT", first, item("put", "{r}:a", f"*{MIB + 1}"))
        self.refused("spread", "INVALID_ARGUMENT", first, item("put", "{r}:" + "k" * 5000, "v"))
        self.assertIsNone(self.refused("spread", "INVALID_ARGUMENT"))
        self.assertEqual(self.refused("spread", "[A-Z_]+", first, item("increment", "{r}:text", 1)), 1)
        self.assertEqual(self.stored("spread", "{r}:"), {"text": "v"})
        self.assertEqual(self.stored("spread", "{other}:"), {})

    def test_in_another_kind_of_bucket_the_error_names_the_right_one(self) -> None:
        for bucket in "default", "linearizable", "cache":
            with self.subTest(bucket):
                self.assertIsNone(self.refused(bucket, "[A-Z_]+", item("put", "{o}:a", 1), item("put", "{o}:b", 1)))
                self.assertIn("typed", self.call.message())
                self.assertEqual(self.client.get("{o}:a", bucket=bucket).values, [])
        for bucket in "linearizable", "cache":
            self.client.put("{o}:kept", b"1", bucket=bucket)
            for name in "count-range", "delete-range":
                self.assertRegex(self.call(name, bucket, "{o}:===", CALL_MS), "^not-applied ")
                self.assertIn("typed", self.call.message())
            self.assertEqual(self.client.get("{o}:kept", bucket=bucket).values, [b"1"])
        self.assertIsNone(self.refused("none", "NOT_FOUND", item("put", "k", 1)))

    def test_the_largest_transaction(self) -> None:
        keys = [f"{{l}}:{i:02}" for i in range(ITEMS_MAX)]
        size, rest = divmod(BYTES_MAX - len("".join(keys)), ITEMS_MAX)
        items = [item("put", key, f"*{size}") for key in keys[1:]]
        self.refused("spread", "INVALID_ARGUMENT", item("put", keys[0], f"*{size + rest + 1}"), *items)
        self.assertEqual(len(self.transact("spread", item("put", keys[0], f"*{size + rest}"), *items)["contexts"]), 100)
        self.assertEqual(sum(len(one.key + one.value) for one in self.client.range("{l}:", bucket="spread")), BYTES_MAX)

    def test_a_burst_of_large_transactions_and_the_largest_batch_of_gets(self) -> None:
        # Each has 1 MiB. Even if the first one leaves alone, the others with their keys exceed a frame of 10 MiB.
        size = MIB // 4
        items = [item("put", f"{{b}}:#:{i}", f"*{size}") for i in range(4)]
        self.call("many", "spread", f"transact/11/0/{'='.join(items)}", 3 * CALL_MS)
        self.assertEqual(self.call.tally(3 * CALL_MS), {"ok": 11})
        keys = [f"{{b}}:{call}:{i}" for call in range(11) for i in range(4)]
        for count, is_snapshot in (SNAPSHOT_BYTES_MAX // size, True), (SNAPSHOT_BYTES_MAX // size + 1, False):
            reads = self.call.result("read-many", "spread", "=".join(keys[:count]), 3 * CALL_MS)
            self.assertEqual([(len(one["values"][0]), one["snapshot"]) for one in reads], [(size, is_snapshot)] * count)

    def test_batches_of_gets_and_pages_show_whole_transactions(self) -> None:
        keys = [f"{{w}}:{i}" for i in range(8)]
        items = "=".join(item("increment", key, 1) for key in keys)
        for bucket in TYPED:
            self.transact(bucket, items)
            self.call("many", bucket, f"transact/150/500/{items}", CALL_MS)

            def has_seen_all(bucket: str = bucket) -> bool:
                reads, page = self.read(bucket, *keys), self.call.result("range-items", bucket, "{w}:=0")
                self.assertEqual([one["snapshot"] for one in [*reads, page]], [True] * 9)
                for found in reads, page["items"]:
                    self.assertEqual([one["values"] for one in found], [found[0]["values"]] * 8)
                return bool(reads[0]["values"] == ["151"])

            self.until("all transactions", has_seen_all)
            self.assertEqual(self.call.tally(), {"ok": 150})

    def test_a_batch_of_gets_that_cant_be_of_one_instant_reads_each_key(self) -> None:
        many = [f"{{g}}:{i}" for i in range(KEYS_MAX + 1)]
        for bucket in "spread", "default", "linearizable", "cache":
            self.client.put_many({many[0]: b"0", many[1]: b"1", "{h}:0": b"2"}, bucket=bucket)
        for bucket, keys, values, is_snapshot in (
                ("spread", many[:KEYS_MAX], [["0"], ["1"]] + [[]] * (KEYS_MAX - 2), True),
                ("spread", many, [["0"], ["1"]] + [[]] * (KEYS_MAX - 1), False),
                ("spread", [many[1], many[0], many[1]], [["1"], ["0"], ["1"]], True),
                ("spread", [many[0], "{h}:0", many[2]], [["0"], ["2"], []], False),
                *((bucket, many[:3], [["0"], ["1"], []], False) for bucket in ("default", "linearizable", "cache"))):
            with self.subTest(bucket=bucket, keys=len(keys)):
                self.assertEqual([(one.get("values"), one.get("snapshot")) for one in self.read(bucket, *keys)],
                                 [(one, is_snapshot) for one in values])

    def test_a_hash_in_a_batch_of_gets_fails_alone(self) -> None:
        self.client.put("{m}:a", b"1", bucket="spread")
        self.client.execute("HSET", "{m}:hash", "f", "v", bucket="spread")
        code = self.call("get", "spread", "{m}:hash", CALL_MS).split()[1]
        reads = self.read("spread", "{m}:a", "{m}:hash", "{m}:none")
        self.assertEqual([one.get("error") or one["values"] for one in reads], [["1"], code, []])

    def test_a_batch_of_gets_in_a_bucket_that_the_client_doesnt_know(self) -> None:
        for kind in "typed", "versioned":
            self.client.create_bucket(f"new-{kind}", kind=kind)
            self.client.put("{n}:a", b"1", bucket=f"new-{kind}")
            self.nodes.await_state()
            self.assertEqual([(one["values"], one["snapshot"]) for one in self.read(f"new-{kind}", "{n}:a", "{n}:b")],
                             [(["1"], kind == "typed"), ([], kind == "typed")])

    def test_a_range_with_and_without_values(self) -> None:
        for bucket in "default", *TYPED:
            with self.subTest(bucket):
                self.client.put_many({"{v}:b": b"", "{v}:a": b"1", "{v};": b"other"}, bucket=bucket)
                for keys_only, values in (0, [["1"], [""]]), (1, [None, None]):
                    page = self.call.result("range-items", bucket, f"{{v}}:={keys_only}")
                    self.assertEqual([(one["key"], one["values"]) for one in page["items"]],
                                     list(zip(["{v}:a", "{v}:b"], values, strict=True)))
                    self.assertEqual((page["snapshot"], page["partial"]), (bucket in TYPED, False))
        for words in ("HSET", "{v}:c", "f", "v"), ("SADD", "{v}:d", "m"):
            self.client.execute(*words, bucket="spread")
        first = self.call.result("range-page", "spread", "{v}:==3")
        second = self.call.result("range-page", "spread", f"{{v}}:={first['cursor']}=3")
        self.assertEqual(first["keys"], ["{v}:a", "{v}:b", "{v}:c"])
        self.assertEqual((second["keys"], second["done"]), (["{v}:d"], True))

    def test_counting_and_deleting_a_range(self) -> None:
        for bucket in "default", *TYPED:
            with self.subTest(bucket):
                self.client.put_many({f"{{d}}:{i:02}": b"v" for i in range(30)} | {"{d};": b"v"}, bucket=bucket)
                for name, bounds, count in (("count-range", "=", 30), ("count-range", "{d}:25=", 5),
                                            ("delete-range", "{d}:10={d}:20", 10), ("count-range", "={d}:21", 11),
                                            ("delete-range", "=", 20), ("delete-range", "=", 0)):
                    self.assertEqual(self.call.result(name, bucket, f"{{d}}:={bounds}="),
                                     {"count": count, "cursor": ""})
                self.assertEqual(self.stored(bucket, "{d}"), {";": "v"})
                for word in "{d}===ff00ff", "{d}={e}==":
                    self.assertEqual(self.call("delete-range", bucket, word, CALL_MS), "not-applied INVALID_ARGUMENT")
                self.assertEqual(self.stored(bucket, "{d}"), {";": "v"})

    def test_a_put_only_if_the_key_is_absent(self) -> None:
        for bucket in "default", "lww", "linearizable", "cache", *TYPED:
            with self.subTest(bucket):
                client = self.client.bucket(bucket)
                self.call.result("write-absent", bucket, "once=1")
                context = bytes.fromhex(self.call("context", "-", "-", 0))
                self.assertEqual(self.call("write-absent", bucket, "once=2", CALL_MS), "not-applied ABORTED")
                self.assertEqual(client.get("once").values, [b"1"])
                client.delete_if("once", context=context)
                self.call.result("write-absent", bucket, "once=3")
                self.assertEqual(client.get("once").values, [b"3"])
                client.put("once", b"4", ttl=0.02)
                self.until("the expiry", lambda client=client: not client.get("once"))
                self.call.result("write-absent", bucket, "once=5")
                self.assertEqual((client.get("once").values, client.get("once").ttl), ([b"5"], None))

    def test_one_of_two_racing_puts_of_an_absent_key_wins(self) -> None:
        # The rival asks only one node, so the two puts of most keys have different coordinators.
        rival = self.enterContext(connected(self.nodes.endpoints.split(",")[0], CALL_MS, "endpoints_only=1"))
        for key in (f"race:{i}" for i in range(20)):
            for value, call in enumerate((self.call, rival)):
                call.send("write-absent", "default", f"{key}={value}", CALL_MS)
            ends = [self.call.answer(), rival.answer()]
            self.assertCountEqual(ends, ["ok", "not-applied ABORTED"])
            self.assertEqual(self.client.get(key, quorum=3).values, [b"%d" % ends.index("ok")])

    def test_the_hook_sees_each_call_once(self) -> None:
        self.call.hooked()
        for *words, line in (("transact", "typed", "put,{k}a,1,,=put,{k}b,1,,", "transact typed OK"),
                             ("transact", "typed", "check,{k}a,,,absent", "transact typed ABORTED"),
                             ("read-many", "typed", "{k}a={k}b", "get_many typed OK"),
                             ("read-many", "spread", "{k}a={j}b", "get_many spread OK"),
                             ("range-items", "typed", "{k}=1", "range typed OK"),
                             ("count-range", "typed", "{k}===", "count_range typed OK"),
                             ("delete-range", "typed", "{k}===", "delete_range typed OK"),
                             ("delete-range", "none", "{k}===", "delete_range none NOT_FOUND"),
                             ("write-absent", "default", "{k}=1", "put_if default OK"),
                             ("write-absent", "default", "{k}=1", "put_if default ABORTED")):
            with self.subTest(line):
                self.call(*words, CALL_MS)
                self.assertEqual(self.call.hooked(), [line])

    def test_when_a_node_freezes_its_late_delete_of_a_range_spares_later_keys(self) -> None:
        first, second, _ = self.client.owners("{z}:")
        others = self.new_client(endpoints=second.address, endpoints_only=True)
        # This caller has no other node to turn to, so it is certain that the frozen node gets the delete.
        call = self.enterContext(connected(first.address, FAILOVER_MS, "endpoints_only=1"))
        call.result("write", "default", "{z}:before=1")
        self.nodes.freeze(first.id - 1)
        try:
            self.assertRegex(call("delete-range", "default", "{z}:===", 2 * FAILOVER_MS), "^unknown ")
            others.put("{z}:after", b"1")
        finally:
            self.nodes.nodes[first.id - 1].send_signal(signal.SIGCONT)
        # The node finds the delete in its socket before these calls, each of which takes as many rounds.
        for _ in range(3):
            call.result("write", "default", "{z};=1")
            call.result("delete-range", "default", "{z};===")
        self.assertEqual(self.client.get("{z}:after", quorum=3).values, [b"1"])

    def test_when_a_node_is_killed_each_transaction_counts_once(self) -> None:
        # In a sloppy bucket the node may have served alone before it died, so some outcomes would stay unknown.
        call = self.enterContext(connected(self.nodes.endpoints))
        node = self.client.owners("killed", bucket="strict")[0].id - 1
        call.result("get", "strict", "killed")
        items = "=".join([item("increment", "killed", 1), item("put", "killed:#", 1)])
        call("many", "strict", f"transact/400/1000/{items}", CALL_MS)
        self.until("some transactions", lambda: int(self.client.get("killed", bucket="strict").value or 0) >= 50)
        self.nodes.kill(node)
        self.addCleanup(self.nodes.bring_back, node)
        self.assertEqual(call.tally(2 * CALL_MS), {"ok": 400})
        self.assertEqual(call.result("get", "strict", "killed"), ["400"])
        self.assertEqual(call.result("count-range", "strict", "killed:===")["count"], 400)
