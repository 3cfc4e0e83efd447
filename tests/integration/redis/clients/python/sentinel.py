"""Checks that redis-py finds a node through the sentinels at the given ports, and survives the kill of that node."""

import sys

from redis.backoff import ConstantBackoff
from redis.retry import Retry
from redis.sentinel import Sentinel

sentinel = Sentinel([("127.0.0.1", int(port)) for port in sys.argv[1:]],
                    sentinel_kwargs={"retry": Retry(ConstantBackoff(0), 0)})
client = sentinel.master_for("mymaster", retry=Retry(ConstantBackoff(0.1), 100))
client.set("sentinel", "python")
assert sentinel.discover_slaves("mymaster")
assert sentinel.slave_for("mymaster").get("sentinel") == b"python"
print("connected", flush=True)
input()
assert client.get("sentinel") == b"python"
