"""Transactions and ranges of the native API, on keys that Redis clients use too."""

import contextlib
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

from fixture import TOP, SdkTest, henge
from orders import USERS, Shop, changes_of, whole_state, working

sys.path.append(str(TOP / "tests/integration/resp"))
from wire import Client

FIELDS = 3000  # A hash of this size is stored in several records.
PIECE = "x" * 500
ROUNDS = 60


class TogetherTest(SdkTest):
    PLACEMENT = "together"

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.client.create_bucket("shop", kind="typed", placement=cls.PLACEMENT, redis_db=0)
        cls.nodes.await_state()
        cls.shop = cls.client.bucket("shop")

    def setUp(self) -> None:
        self.redis = self.connect(0)

    def connect(self, node: int) -> Client:
        return self.enterContext(contextlib.closing(Client(self.nodes.resp_port(node))))

    def write_large_keys(self, prefix: str) -> None:
        """Writes a key of each type, among them a large hash and a string that has grown by APPEND."""
        members = [str(i) for i in range(FIELDS)]
        self.assertEqual(self.redis("HSET", f"{prefix}hash", *(word for one in members for word in (one, PIECE[:40]))),
                         FIELDS)
        self.assertEqual(self.redis("SADD", f"{prefix}set", *members), FIELDS)
        self.assertEqual(self.redis("RPUSH", f"{prefix}list", *members), FIELDS)
        self.assertEqual(self.redis("ZADD", f"{prefix}zset", *(word for one in members for word in (one, one))), FIELDS)
        self.assertEqual(self.redis("XADD", f"{prefix}stream", "1-1", "f", "v"), "1-1")
        self.assertEqual(self.redis.lines(*[f"APPEND {prefix}string {PIECE}"] * 20)[-1], 20 * len(PIECE))

    def test_each_side_sees_whole_transactions_of_the_other(self) -> None:
        shop, writer = Shop(self.client, "shop"), self.connect(1)

        def by_multi(user: str, number: int) -> int:
            puts, deletes = changes_of(number)
            replies = writer.lines("MULTI", f"INCR {user}count", *(f"SET {user}{key} {number}" for key in puts),
                                   *(f"DEL {user}{key}" for key in deletes), "EXEC")
            return int(replies[-1][0])

        shop.send[USERS[1]], user = by_multi, USERS[0]
        with working(shop):
            while (least := shop.acknowledged[user]) < ROUNDS:
                keys = ["last", "count", *changes_of(least + 1)[0], *changes_of(least + 1)[1]]
                found = dict(zip(keys, self.redis("MGET", *(user + key for key in keys)), strict=True))
                wanted = whole_state(int(found["last"]), int(found["last"]))
                self.assertEqual(found, {key: str(wanted[key]) if key in wanted else None for key in keys})
                self.assertGreaterEqual(wanted["last"], least)

    def test_a_page_shows_one_instant_of_hashes_and_appended_strings(self) -> None:
        self.write_large_keys("{p}:")
        writer = self.connect(1)

        def write() -> None:
            for _ in range(ROUNDS):
                writer.lines("MULTI", "HINCRBY {p}:hash 0n 1", "HINCRBY {p}:small n 1", f"APPEND {{p}}:string {PIECE}",
                             "HINCRBY {p}:hash zn 1", "INCR {p}:count", "EXEC")

        with ThreadPoolExecutor(1) as pool:
            writing, is_last = pool.submit(write), False
            while not is_last:
                is_last, page = writing.done(), self.shop.range_page("{p}:")
                found = {one.key.decode()[4:]: one for one in page}
                count = int(found["count"].value) if "count" in found else 0
                self.assertEqual((page.done, page.facts.snapshot), (True, True))
                self.assertEqual([int(found["hash"].fields.get(b"0n", 0)), int(found["hash"].fields.get(b"zn", 0)),
                                  int(found["small"].fields[b"n"]) if "small" in found else 0,
                                  len(found["string"].value) / len(PIECE) - 20], [count] * 4)
            writing.result()
        self.assertEqual((count, len(found["hash"].fields)), (ROUNDS, FIELDS + 2))
        self.assertEqual({key: one.type for key, one in found.items() if one.members_omitted},
                         {kind: kind for kind in ("list", "set", "stream", "zset")})

    def test_keys_that_expire_together_leave_a_page_together(self) -> None:
        def read_first_key(key: str) -> None:
            """A read of an expired key ends that one key by a write."""
            while self.redis("EXISTS", key):
                pass

        def count(prefix: str) -> None:
            while found := self.shop.count_range(prefix):
                self.assertEqual(found, 100)

        with ThreadPoolExecutor(4) as pool:
            for number in range(15):
                prefix = f"{{e}}:{number}:"
                self.shop.transact([henge.Put(f"{prefix}{i:03}", b"v" * 2000, ttl=0.06) for i in range(100)])
                reading = pool.submit(read_first_key, f"{prefix}000")
                for one in [reading, *(pool.submit(count, prefix) for _ in range(3))]:
                    one.result()

    def test_a_large_key_counts_once_and_leaves_nothing_behind(self) -> None:
        names = ["hash", "list", "set", "stream", "string", "zset"]
        keys = [f"{{l}}:{name}" for name in names]
        for remove in (lambda: self.assertEqual(self.shop.delete_range("{l}:"), 6),
                       lambda: self.shop.transact([henge.Delete(key) for key in keys]),
                       lambda: (self.shop.transact([henge.Put(key, b"v") for key in keys]),
                                self.assertEqual(self.redis("MGET", *keys), ["v"] * 6), self.redis("DEL", *keys))):
            # This also checks that each key is new: it counts the members that it has added.
            self.write_large_keys("{l}:")
            self.assertEqual(self.shop.count_range("{l}:"), 6)
            self.assertEqual([one.key.decode() for one in self.shop.range("{l}:", keys_only=True)], keys)
            first = self.shop.range_page("{l}:", limit=1, reverse=True)
            self.assertEqual([one.key.decode() for one in self.shop.range("{l}:", reverse=True, cursor=first.cursor)],
                             keys[-2::-1])
            for key in keys:
                self.assertRaises(henge.ConditionFailed, self.shop.transact, [henge.Check(key, if_absent=True)])
            remove()
            self.assertEqual((self.redis("EXISTS", *keys), self.shop.count_range("{l}:")), (0, 0))

    def test_each_write_of_a_redis_client_ends_a_context(self) -> None:
        self.write_large_keys("{c}:")
        self.redis.lines("SET {c}:number 1", "HSET {c}:small f v", "SADD {c}:few a b")
        for line in ("HSET {c}:hash 1500 new", "HDEL {c}:hash 7", "HSET {c}:small f w", "SREM {c}:few a",
                     "XADD {c}:stream 2-1 f v", "APPEND {c}:string y", "SETRANGE {c}:string 5000 y", "INCR {c}:number",
                     "SET {c}:number 2", "EXPIRE {c}:number 600", "DEL {c}:small"):
            with self.subTest(line):
                key = line.split()[1]
                (seen,) = self.shop.range(key)
                items = [henge.Increment("{c}"), henge.Check(key, if_unchanged=seen.context)]
                self.shop.transact(items)
                self.redis.lines(line)
                with self.assertRaises(henge.ConditionFailed) as refusal:
                    self.shop.transact(items)
                self.assertEqual(refusal.exception.failed_item, 1)

    def test_the_context_of_a_large_collection_never_outlasts_a_write(self) -> None:
        self.write_large_keys("{n}:")
        for line in "SREM {n}:set 2999", "LSET {n}:list 1500 new", "ZINCRBY {n}:zset 1 5":
            with self.subTest(line):
                (seen,) = self.shop.range(line.split()[1])
                items = [henge.Check(seen.key, if_unchanged=seen.context)]
                # The context may cover nothing. It must then be refused as such, and not as that of a changed key.
                with contextlib.suppress(henge.InvalidArgument):
                    self.shop.transact(items)
                self.redis.lines(line)
                self.assertRaises((henge.InvalidArgument, henge.ConditionFailed), self.shop.transact, items)

    def test_a_transaction_ends_a_watch_only_of_the_keys_that_it_writes(self) -> None:
        self.redis.lines("SET {w}:k 1")
        for item, replies in ((henge.Check("{w}:k", if_unchanged=self.shop.get("{w}:k").context), ["1"]),
                              (henge.Increment("{w}:k"), None), (henge.Put("{w}:k", b"2"), None),
                              (henge.Delete("{w}:k"), None)):
            self.redis("WATCH", "{w}:k")
            self.shop.transact([henge.Put("{w}:other", b"v"), item])
            self.assertEqual(self.redis.lines("MULTI", "GET {w}:k", "EXEC")[-1], replies, item)

    def test_expired_keys_are_absent(self) -> None:
        self.write_large_keys("{e}:")
        self.shop.transact([henge.Put("{e}:put", b"v", ttl=0.05), henge.Increment("{e}:sum", 5, ttl=0.05),
                            henge.Put("{e}:stays", b"v", ttl=600)])
        self.redis.lines("HSET {e}:fields f v", "HPEXPIRE {e}:fields 50 FIELDS 1 f", "HSET {e}:some f v g w",
                         "HPEXPIRE {e}:some 50 FIELDS 1 f")
        large = [f"{{e}}:{name}" for name in ("hash", "list", "set", "stream", "string", "zset")]
        self.assertEqual(self.redis.lines(*(f"PEXPIRE {key} 50" for key in large)), [1] * 6)
        gone = [*large, "{e}:put", "{e}:sum", "{e}:fields"]
        self.until("the expiry", lambda: self.redis("EXISTS", *gone) == 0)
        some, stays = self.shop.range("{e}:")
        self.assertEqual((some.fields, stays.key, round(stays.ttl, -2)), ({b"g": b"w"}, b"{e}:stays", 600))
        self.assertEqual([self.shop.count_range("{e}:"), len(list(self.shop.range("{e}:", keys_only=True))),
                          self.shop.delete_range("{e}:")], [2] * 3)
        self.assertEqual(self.shop.transact([henge.Increment(key, if_absent=True) for key in gone]).numbers, [1] * 9)
        self.assertEqual(self.redis.lines(*(f"TTL {key}" for key in gone)), [-1] * 9)

    def test_key_events(self) -> None:
        listener = self.connect(2)
        self.assertEqual(self.redis("CONFIG", "SET", "notify-keyspace-events", "KA"), "+OK")
        self.addCleanup(self.redis, "CONFIG", "SET", "notify-keyspace-events", "")
        self.nodes.await_state()
        listener("PSUBSCRIBE", "__keyspace@0__:{k}:*")
        self.shop.transact([henge.Put("{k}:a", b"v"), henge.Put("{k}:b", b"v", ttl=600), henge.Increment("{k}:n", 2),
                            henge.Delete("{k}:none"), henge.Check("{k}:free", if_absent=True)])
        with self.assertRaises(henge.ConditionFailed):
            self.shop.transact([henge.Put("{k}:refused", b"v"), henge.Check("{k}:a", if_absent=True)])
        self.shop.transact([henge.Delete("{k}:a")])
        self.shop.delete_range("{k}:")
        self.redis("SET", "{k}:end", "v")
        events = []
        while "end set" not in events:
            *_, channel, event = listener.read()
            events.append(f"{channel.rsplit(':', 1)[1]} {event}")
        self.assertEqual(events, ["a set", "b set", "b expire", "n incrby", "a del", "b del", "n del", "end set"])


class SpreadTest(TogetherTest):
    PLACEMENT = "spread"


if __name__ == "__main__":
    unittest.main()
