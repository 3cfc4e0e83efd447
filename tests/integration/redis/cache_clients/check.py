"""Checks pymemcache, Django and redis-py's local cache. Arguments: a Memcached port, and another node's Redis port."""

import sys
import time

import django.conf
import redis
from django.core.cache import cache
from pymemcache.client.base import Client
from redis.cache import CacheConfig

MEMCACHED, REDIS = map(int, sys.argv[1:])

client = Client(("127.0.0.1", MEMCACHED), timeout=30)
many = {f"key{i}": b"\r\n\0%d" % i for i in range(1500)}
assert client.set_many(many) == [] and client.get_many([*many, "none"]) == many
assert not client.add("key1", "x", noreply=False) and not client.replace("none", "x", noreply=False)
client.set("n", "1")
client.append("n", "0")
client.prepend("n", "2")
value, token = client.gets("n")
assert value == b"210" and client.cas("n", "5", token) and client.cas("n", "6", token) is False
assert (client.incr("n", 2), client.decr("n", 9), client.incr("none", 1)) == (7, 0, None)
assert client.touch("n", -1, noreply=False) and client.get("n") is None
assert client.stats()[b"limit_maxbytes"] == 32 << 20 and client.version().startswith(b"1.6")

django.conf.settings.configure(CACHES={"default": {"BACKEND": "django.core.cache.backends.memcached.PyMemcacheCache",
                                                   "LOCATION": f"127.0.0.1:{MEMCACHED}"}})
values = {"text": "grüß", "number": 4, "object": {"a": [1, None]}}
assert cache.set_many(values, timeout=40 * 86400) == [] and cache.get_many(values) == values
assert (cache.incr("number"), cache.decr("number", 2), cache.get_or_set("new", list)) == (5, 3, [])
assert not cache.add("text", 1) and cache.touch("text", None) and cache.delete("text") and not cache.delete("text")
cache.set("number", 1, timeout=0)
assert cache.get("number") is None
cache.clear()
assert cache.get("object") is None and client.get_many(many) == {}

local = redis.Redis("127.0.0.1", REDIS, protocol=3, cache_config=CacheConfig())
for value in b"1", b"2", b"3":
    client.set("flag", value, noreply=False)
    deadline = time.monotonic() + 30
    while local.get("flag") != value:
        assert time.monotonic() < deadline, "the local copy stays"
before = local.info()["total_commands_processed"]
assert all(local.get("flag") == b"3" for _ in range(100))
assert local.info()["total_commands_processed"] < before + 20
