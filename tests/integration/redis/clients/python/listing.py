"""For each line of input, prints what KEYS, SCAN and DBSIZE count, and then flushes. Argument: a port."""

import sys

import redis

client = redis.RedisCluster("127.0.0.1", int(sys.argv[1]))
print(len(client.get_primaries()), flush=True)
for _ in sys.stdin:
    counts = (len(client.keys(target_nodes=client.PRIMARIES)), len(list(client.scan_iter())),
              client.dbsize(target_nodes=client.PRIMARIES))
    client.flushall()
    print(*counts, flush=True)
