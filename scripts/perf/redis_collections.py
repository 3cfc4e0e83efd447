"""The suite "collections" of scripts/measure/compare: leaderboards of two sizes, and a list as a queue.

Each store is filled once and then runs all its rounds, because filling takes longer than a round.
"""

import argparse
import concurrent.futures
import os
import random
import statistics
import sys
import time
from collections.abc import Callable

from . import proc, processes, redis_compare
from .redis_clusters import HengeRedisCluster
from .redis_compare import Ratios, Sample, Samples, Stage, benchmark, median_rate, timed
from .redis_connection import Connection

MEMBER = "m:__rand_int__"  # redis-benchmark replaces __rand_int__ with 12 digits.
BOARD_COMMANDS = {"ZADD": f"ZADD {{}} __rand_int__ {MEMBER}", "ZINCRBY": f"ZINCRBY {{}} 1 {MEMBER}",
                  "ZRANK": f"ZRANK {{}} {MEMBER}", "top ten": "ZREVRANGE {} 0 9 WITHSCORES"}
QUEUE = "LPUSH with RPOP"
QUEUE_FLOORS = {"valkey": 1 / 3, "kvrocks": 3.0}
GROWTH_FLOOR = 0.5  # The least acceptable ratio of the rate on the large leaderboard to the rate on the small one.
TINY_BOARD = 100
MEMBERS_OF_ONE_FILL = 1000
SLOW_READ_MS = 10
TAKEOVER_S_MAX = 60
# After DEL, another key's latency is measured for this many times the duration of one benchmark stage.
DELETION_STAGES = 5
PROBE_PAUSE_S = 0.002


def integer(connection: Connection, *words: object) -> int:
    reply = connection.call(*words)
    if not reply.startswith(b":"):
        raise processes.Failure(f"{words[0]} {words[1]}: {reply!r}")
    return int(reply[1:])


def board(size: int) -> str:
    return f"board:{size}"


def fill_board(port: int, size: int) -> None:
    chance, members = random.Random(size), range(size)
    with Connection(port) as connection:
        for first in members[::MEMBERS_OF_ONE_FILL]:
            integer(connection, "ZADD", board(size), *(word for i in members[first:first + MEMBERS_OF_ONE_FILL]
                                                       for word in (chance.randrange(size), f"m:{i:012}")))


def measure_board(port: int, workload: str, size: int, arguments: argparse.Namespace) -> Sample:
    words = BOARD_COMMANDS[workload].format(board(size)).split()
    clients = arguments.clients[0]
    # If a store computes a rank by iterating over the members, even one request per client would take many seconds. So
    # use fewer clients.
    if workload == "ZRANK" and benchmark(port, words, 3, 1, 1, size).p50_ms > SLOW_READ_MS:
        clients = min(clients, os.cpu_count() or 1)
        print(f"{workload} of {size:,} is slow: only {clients} clients", file=sys.stderr)
    return timed(lambda requests: benchmark(port, words, requests, clients, 1, size), clients, clients, arguments)


def measure_queue(port: int, pipeline: int, arguments: argparse.Namespace) -> Sample:
    """Half of the clients push while the others pop. The rate counts both, over the time of the slower half."""
    clients = max(1, arguments.clients[0] // 2)
    job = os.urandom(arguments.value_size).hex()[:arguments.value_size]

    def run(requests: int) -> Sample:
        with Connection(port) as connection, concurrent.futures.ThreadPoolExecutor() as pool:
            while integer(connection, "LLEN", "jobs") < requests // 2 + clients * pipeline:  # each pop finds a job
                integer(connection, "LPUSH", "jobs", *[job] * MEMBERS_OF_ONE_FILL)
            halves = pool.map(lambda words: benchmark(port, words, requests // 2, clients, pipeline, 1),
                              (["LPUSH", "jobs", job], ["RPOP", "jobs"]))
            slower = min(halves, key=lambda sample: sample.ops_per_s)
        return Sample(2 * slower.ops_per_s, slower.p50_ms, slower.p99_ms)

    return timed(run, 2 * clients * pipeline, 2 * clients * pipeline, arguments)


def await_board(port: int, size: int) -> float:
    """Waits until ZCARD reports all `size` members of the leaderboard, and returns the monotonic time."""
    deadline = time.monotonic() + TAKEOVER_S_MAX
    with Connection(port) as connection:
        while (reply := connection.call("ZCARD", board(size))) != b":%d\r\n" % size:
            if not reply.startswith(b"-") or time.monotonic() > deadline:
                raise processes.Failure(f"ZCARD {board(size)}: {reply!r}")
            time.sleep(PROBE_PAUSE_S)
    return time.monotonic()


def watch_another_key(port: int, when: str, done: Callable[[], bool]) -> dict[str, float]:
    latencies_ms: list[float] = []
    with Connection(port) as connection:
        while not latencies_ms or not done():
            begun = time.monotonic()
            integer(connection, "INCR", "other")
            latencies_ms.append(1000 * (time.monotonic() - begun))
            time.sleep(PROBE_PAUSE_S)
    return {f"INCR of another key {when}, median ms": statistics.median(latencies_ms),
            f"INCR of another key {when}, longest ms": max(latencies_ms)}


def measure_takeover(cluster: HengeRedisCluster, size: int) -> dict[str, float]:
    await_board(cluster.redis_ports[0], size)
    victim = cluster.sequencer()
    port = cluster.redis_ports[(victim + 1) % cluster.size]
    killed = time.monotonic()
    cluster.kill(victim)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        large = pool.submit(await_board, port, size)
        served = await_board(port, TINY_BOARD)
        figures = {f"from kill -9 until {TINY_BOARD} members serve, ms": 1000 * (served - killed)}
        figures |= watch_another_key(port, "from then until the large board serves", large.done)
        figures[f"from kill -9 until {size:,} members serve, ms"] = 1000 * (large.result() - killed)
    cluster.start(victim)
    cluster.await_serving(victim, TAKEOVER_S_MAX)
    return figures


def measure_deletion(port: int, size: int, seconds: float) -> dict[str, float]:
    begun = await_board(port, size)
    figures = watch_another_key(port, "before DEL", lambda: time.monotonic() > begun + seconds)
    seconds *= DELETION_STAGES
    with Connection(port) as connection, concurrent.futures.ThreadPoolExecutor() as pool:
        begun = time.monotonic()
        other = pool.submit(watch_another_key, port, f"for {seconds:g} s from DEL",
                            lambda: time.monotonic() > begun + seconds)
        integer(connection, "DEL", board(size))
        figures[f"DEL of {size:,} members, ms"] = 1000 * (time.monotonic() - begun)
        return figures | other.result()


def memory_of(cluster: redis_compare.Store) -> dict[str, float]:
    """Returns the memory use of the node that runs the commands: Henge's sequencer, or the other store's primary.

    For Henge it adds the memory of another replica, which shows how much is due to the storage engine's buffers.
    """
    if not isinstance(cluster, HengeRedisCluster):
        return {"resident memory": proc.resident_bytes(cluster.pids[0])}
    node = cluster.sequencer()
    return {"resident memory": proc.resident_bytes(cluster.pids[node]),
            "resident memory of another owner": proc.resident_bytes(cluster.pids[node - 1]),
            "henge_typed_loaded_bytes": cluster.figure(node, "henge_typed_loaded_bytes")}


def stage_of(workload: str, size: int) -> Stage:
    return f"{workload} of {size:,}", 1


def measure_store(cluster: redis_compare.Store, sizes: tuple[int, int],
                  arguments: argparse.Namespace) -> tuple[dict[Stage, list[Sample]], dict[str, float]]:
    port, (small, large) = redis_compare.port_of(cluster, arguments), sizes
    fill_board(port, TINY_BOARD)
    fill_board(port, small)
    before = memory_of(cluster)
    fill_board(port, large)
    figures = {f"{name}, bytes a member beside its name": (after - before[name]) / large - len(MEMBER)
               for name, after in memory_of(cluster).items()}
    samples: dict[Stage, list[Sample]] = {}
    for number in range(arguments.rounds):
        print(f"round {number + 1} of {arguments.rounds}: {cluster.name}", file=sys.stderr)
        for workload in BOARD_COMMANDS:
            for size in sizes if number % 2 == 0 else reversed(sizes):
                samples.setdefault(stage_of(workload, size), []).append(measure_board(port, workload, size, arguments))
        for pipeline in redis_compare.PIPELINES:
            samples.setdefault((QUEUE, pipeline), []).append(measure_queue(port, pipeline, arguments))
    if isinstance(cluster, HengeRedisCluster):
        takeovers = [measure_takeover(cluster, large) for _ in range(arguments.rounds)]
        figures |= {name: statistics.median(takeover[name] for takeover in takeovers) for name in takeovers[0]}
        figures |= measure_deletion(redis_compare.port_of(cluster, arguments), large, arguments.seconds)
    return samples, figures


def ratios_of(samples: Samples, small: int, large: int) -> Ratios:
    if "henge" not in samples:
        return []
    ours = {stage: median_rate(found) for stage, found in samples["henge"].items()}
    ratios = [(peer, stage, rate / median_rate(samples[peer][stage]), QUEUE_FLOORS[peer] if stage[0] == QUEUE else None)
              for peer in samples if peer != "henge" for stage, rate in ours.items()]
    return ratios + [(f"its own of {small:,}", stage_of(workload, large),
                      ours[stage_of(workload, large)] / ours[stage_of(workload, small)], GROWTH_FLOOR)
                     for workload in BOARD_COMMANDS]


def compare(arguments: argparse.Namespace, folder: str, probe_us: float) -> int:
    """Runs the suite, prints its results, and returns the exit status."""
    sizes = arguments.keys // 100, arguments.keys
    samples: Samples = {}
    versions = {}
    figures: dict[str, float] = {}
    for name in arguments.systems:
        with redis_compare.new_store(name, folder, arguments) as cluster:
            samples[name], found = measure_store(cluster, sizes, arguments)
            figures |= {f"{name}: {figure}": value for figure, value in found.items()}
            versions[name] = cluster.version()
            redis_compare.end_at_once(cluster)
    return redis_compare.report(samples, ratios_of(samples, *sizes), versions, arguments, probe_us, figures)
