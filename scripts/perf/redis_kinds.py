"""The suite "kinds" of scripts/measure/compare: Henge's databases and caches, compared with other stores.

Each is measured with all its keys in one partition ("together"), and spread over the cluster.
"""

import argparse
import contextlib
from collections.abc import Iterator

from . import cache_stores, processes, redis_compare, redis_load
from .redis_clusters import COMMAND_S, HengeRedisCluster, redis_cli
from .redis_compare import Ratios, Samples, Stage, Store, median_rate

STAGES: list[Stage] = [(workload, pipeline) for workload in ("SET", "GET") for pipeline in redis_compare.PIPELINES]
CACHE_MEBIBYTES = 256
CACHE_POLICY = "allkeys-lru"
VALKEY_CACHE = "valkey cache"
VALKEY_WAITING = "valkey with WAITAOF"
CLUSTER_CLIENT = "henge spread database, cluster client"
# The options of `henge bucket create`.
CACHE = ["--kind", "cache", "--max-memory", f"{CACHE_MEBIBYTES}MiB", "--eviction", CACHE_POLICY]
BUCKETS = {"henge database": ["--kind", "typed", "--placement", "together"],
           "henge spread database": ["--kind", "typed", "--placement", "spread"],
           CLUSTER_CLIENT: ["--kind", "typed", "--placement", "spread"],
           "henge cache": [*CACHE, "--placement", "together"],
           "henge spread cache": [*CACHE, "--placement", "spread"]}


def is_cache(name: str) -> bool:
    return name.endswith("cache")


def port_of_cache(cluster: HengeRedisCluster, forwarded: bool) -> int:
    """Returns the Redis port of the node that runs the cache's commands, or of the next node if `forwarded`.

    `henge explain` refuses caches. So this function reads a missing key, and looks for the node that has counted the
    miss.
    """
    redis_cli(cluster.redis_ports[0], "GET", "any")
    for i, port in enumerate(cluster.redis_ports):
        if "keyspace_misses:1" in redis_cli(port, "INFO", "stats").split():
            return cluster.redis_ports[(i + int(forwarded)) % cluster.size]
    raise processes.Failure("no node has counted the miss of a key")


@contextlib.contextmanager
def started(name: str, folder: str, arguments: argparse.Namespace) -> Iterator[tuple[Store, int]]:
    """Starts the store `name`. Yields the store, and the port that its clients connect to."""
    if name in BUCKETS:
        with HengeRedisCluster(folder, arguments.build) as henge:
            henge.run(["bucket", "create", "redis-0", "--redis-db", "0", *BUCKETS[name]], COMMAND_S)
            if is_cache(name):
                yield henge, port_of_cache(henge, arguments.forwarded)
            else:
                yield henge, redis_compare.port_of(henge, arguments)
    elif name == VALKEY_CACHE:
        with cache_stores.ValkeyCache(folder, arguments.build, CACHE_MEBIBYTES, CACHE_POLICY) as cache:
            yield cache, cache.port
    else:
        with redis_compare.new_store("valkey" if name == VALKEY_WAITING else name, folder, arguments) as peer:
            yield peer, redis_compare.port_of(peer, arguments)


def ratios_of(samples: Samples) -> Ratios:
    """Returns the ratios of Henge's rates to those of the other stores.

    A database is compared with the stores that sync writes to disk, and a cache with the store that doesn't.
    """
    return [(f"{peer}, as {name.removeprefix('henge ')}", stage,
             median_rate(samples[name][stage]) / median_rate(samples[peer][stage]), None)
            for name in samples if name in BUCKETS
            for peer in samples if peer not in BUCKETS and is_cache(peer) == is_cache(name)
            for stage in STAGES]


def compare(arguments: argparse.Namespace, folder: str, probe_us: float) -> int:
    """Runs the suite, prints its results, and returns the exit status."""
    variants = {"henge": list(BUCKETS), "valkey": ["valkey", VALKEY_WAITING, VALKEY_CACHE]}
    names = [name for system in arguments.systems for name in variants.get(system, [system])]
    samples: Samples = {name: {stage: [] for stage in STAGES} for name in names}
    versions = {}
    for name in redis_compare.turns(names, arguments.rounds):
        with started(name, folder, arguments) as (store, port):
            routes = (redis_load.by_slot if name == CLUSTER_CLIENT else redis_load.at_one_node)(port, arguments.keys)
            load = redis_load.Load(routes, arguments.clients[0], arguments.value_size, waits=name == VALKEY_WAITING)
            load.fill()
            for stage in STAGES:
                load.run(stage, arguments.warm_up)
                samples[name][stage].append(load.run(stage, arguments.seconds)[0])
            versions[name] = store.version()
            redis_compare.end_at_once(store)
    return redis_compare.report(samples, ratios_of(samples), versions, arguments, probe_us, {})
