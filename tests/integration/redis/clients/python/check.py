"""Checks redis-py, Django's cache and the library `limits`. Arguments: plain or cluster, and three nodes' ports."""

import sys
import unittest

import limits
import redis
from django.core.cache.backends.redis import RedisCache

MODE, *PORTS = sys.argv[1:]
URLS = [f"redis://127.0.0.1:{port}" for port in PORTS]


class Common(unittest.TestCase):
    kind = redis.Redis
    scheme = "redis"

    def connect(self, node, **options):
        return self.enterContext(self.kind.from_url(URLS[node], decode_responses=True, **options))

    def test_commands_in_both_protocols(self):
        for protocol in (2, 3):
            one, two = (self.connect(node, protocol=protocol, client_name="py") for node in (0, 1))
            keys = [f"py{protocol}:{i}" for i in range(20)]
            with one.pipeline() as pipeline:
                for key in keys:
                    pipeline.hset(key, mapping={"a": 1, "b": 2}).expire(key, 100)
                self.assertEqual(pipeline.execute(), [2, True] * 20)
            self.assertEqual(two.hgetall(keys[0]), {"a": "1", "b": "2"})
            self.assertEqual(set(two.scan_iter(f"py{protocol}:*", count=1000)), set(keys))
            self.assertEqual(two.delete(*keys), 20)
            self.assertEqual(one.client_info()["name"], "py")

    def test_lock(self):
        mine, theirs = (self.connect(node).lock("py:lock", timeout=60, blocking=False) for node in (0, 1))
        with mine:
            self.assertFalse(theirs.acquire())
            self.assertTrue(mine.extend(10))
        self.assertTrue(theirs.acquire())

    def test_pubsub(self):
        with self.connect(0).pubsub() as subscriber:
            subscriber.subscribe("py")
            self.assertEqual(subscriber.get_message(timeout=30)["type"], "subscribe")
            self.assertEqual(self.connect(1).publish("py", "hello"), 1)
            self.assertEqual(subscriber.get_message(timeout=30)["data"], "hello")

    def test_limits(self):
        stores = [limits.storage.storage_from_string(f"{self.scheme}://127.0.0.1:{port}") for port in PORTS]
        for name in ("fixed-window", "moving-window", "sliding-window-counter"):
            hits = [limits.strategies.STRATEGIES[name](store).hit(limits.parse("4/hour"), name) for store in stores * 2]
            self.assertEqual(hits, [True] * 4 + [False] * 2)


class Plain(Common):
    def test_watch(self):
        with self.connect(0).pipeline() as pipeline:
            pipeline.watch("py:watched")
            self.connect(1).set("py:watched", 1)
            pipeline.multi()
            self.assertRaises(redis.WatchError, pipeline.set("py:watched", 2).execute)

    def test_django_cache(self):
        one, two = (RedisCache(f"{url}/1", {}) for url in URLS[:2])
        one.set_many({"user": {"name": "Ada"}, "visits": 1}, timeout=100)
        self.assertFalse(two.add("visits", 5))
        self.assertEqual(two.incr("visits", 2), 3)
        self.assertTrue(two.touch("user", None))
        self.assertEqual(one.get_many(["user", "visits", "absent"]), {"user": {"name": "Ada"}, "visits": 3})
        two.clear()
        self.assertIsNone(one.get("user"))


class Cluster(Common):
    kind = redis.RedisCluster
    scheme = "redis+cluster"

    def test_topology(self):
        client = self.connect(0)
        self.assertCountEqual([str(node.port) for node in client.get_primaries()], PORTS)
        self.assertEqual([len(client.cluster_shards()), len(client.cluster_nodes())], [3, 3])
        self.assertEqual(client.cluster_keyslot("{a}b"), client.keyslot("a"))


unittest.main(argv=["check", MODE.title()])
