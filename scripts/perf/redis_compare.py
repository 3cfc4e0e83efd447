"""The part of scripts/measure/compare for stores that speak the Redis protocol. redis-benchmark makes the load."""

import argparse
import csv
import dataclasses
import json
import os
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterator

from . import clusters, processes, redis_clusters, tables
from .redis_clusters import redis_cli

PEERS: dict[str, type[redis_clusters.PrimaryWithReplicas]] = {"valkey": redis_clusters.ValkeyCluster,
                                                              "kvrocks": redis_clusters.KvrocksCluster}
PIPELINES = (1, 16)
WORKLOADS = ("SET", "GET", "INCR", "INCR one key")
# The least acceptable ratio of Henge's rate to that of another store, by store and workload.
FLOORS = {"valkey": {"SET": 0.5, "GET": 0.5, "INCR": 0.5}, "kvrocks": {"SET": 4.0, "INCR": 4.0}}
KEYS_OF_ONE_FILL = 500
LOAD_S_MAX = 600
REMARK = ("Henge answers a write when two nodes have it: on disk, or in a cache in memory. "
          "Without WAITAOF, the peers answer after one.")


@dataclasses.dataclass
class Sample:
    ops_per_s: float
    p50_ms: float
    p99_ms: float


Store = redis_clusters.HengeRedisCluster | redis_clusters.PrimaryWithReplicas
Stage = tuple[str, int]  # a workload and a pipeline depth
Samples = dict[str, dict[Stage, list[Sample]]]  # The samples of all rounds, by the name of the store and the stage.
# Each entry has the name of what Henge is compared with, the stage, the ratio of the rates, and the least acceptable
# ratio (None if there is none).
Ratios = list[tuple[str, Stage, float, float | None]]
STAGES: list[Stage] = [(workload, pipeline) for workload in WORKLOADS for pipeline in PIPELINES]


def benchmark(port: int, words: list[str], requests: int, clients: int, pipeline: int, keys: int) -> Sample:
    """Runs redis-benchmark with the command `words`, in which each __rand_int__ becomes a number below `keys`."""
    done = subprocess.run(
        [processes.need_program("redis-benchmark", "redis-tools"), "-h", "127.0.0.1", "-p", str(port), "--csv",
         "-c", str(clients), "-P", str(pipeline), "-n", str(requests), "-r", str(keys), *words],
        capture_output=True, text=True, check=False, timeout=LOAD_S_MAX)
    # redis-benchmark exits with a failure at the first error reply.
    if done.returncode != 0:
        raise processes.Failure(f"redis-benchmark, {words[0]}: {done.stderr.strip()}")
    row = next(csv.DictReader(line for line in done.stdout.splitlines() if line.startswith('"')))
    if row["rps"] == "inf":  # The run was too short: redis-benchmark measures whole milliseconds.
        return benchmark(port, words, 10 * requests, clients, pipeline, keys)
    return Sample(float(row["rps"]), float(row["p50_latency_ms"]), float(row["p99_latency_ms"]))


def timed(run: Callable[[int], Sample], least: int, requests: int, arguments: argparse.Namespace) -> Sample:
    """Calls `run` with as many requests as take about `arguments.seconds`, and at least `least`.

    redis-benchmark takes a number of requests, not a time. So warm-up runs, the first with `requests` requests, measure
    the rate beforehand.
    """
    warmed_s = 0.0
    while True:
        rate = run(requests).ops_per_s
        warmed_s += requests / rate
        if warmed_s >= arguments.warm_up / 2:
            return run(max(least, int(rate * arguments.seconds)))
        requests = max(least, int(min(50 * requests, rate * arguments.warm_up)))


class Load:
    """The clients of one store, which all talk to `port`."""

    def __init__(self, port: int, arguments: argparse.Namespace) -> None:
        self._port = port
        self._arguments = arguments
        self._value = os.urandom(arguments.value_size).hex()[:arguments.value_size]

    def fill(self) -> None:
        """Writes all keys, under the names that redis-benchmark makes."""
        keys = range(self._arguments.keys)
        commands = []
        values = {"key": self._value, "counter": "0"}
        for prefix, value in values.items():
            for first in keys[::KEYS_OF_ONE_FILL]:
                words = ["MSET", *(word for k in keys[first:first + KEYS_OF_ONE_FILL]
                                   for word in (f"{prefix}:{k:012}", value))]
                commands.append(f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words))
        redis_cli(self._port, "--pipe", text="".join(commands))
        if redis_cli(self._port, "GET", f"key:{keys[-1]:012}") != self._value:
            raise processes.Failure("a key lacks the value that it was given")

    def measure(self, stage: Stage) -> Sample:
        least = self._arguments.clients[0] * stage[1]
        return timed(lambda requests: self._run(stage, requests), least, max(least, 1000), self._arguments)

    def _run(self, stage: Stage, requests: int) -> Sample:
        workload, pipeline = stage
        words = {"SET": ["SET", "key:__rand_int__", self._value], "GET": ["GET", "key:__rand_int__"],
                 "INCR": ["INCR", "counter:__rand_int__"], "INCR one key": ["INCR", "hot"]}[workload]
        redis_cli(self._port, "SET", "hot", "0")
        sample = benchmark(self._port, words, requests, self._arguments.clients[0], pipeline, self._arguments.keys)
        if "hot" in words and (count := int(redis_cli(self._port, "GET", "hot"))) < requests:
            raise processes.Failure(f"{requests} increments were answered, and the counter shows {count}")
        return sample


def end_at_once(cluster: clusters.Cluster) -> None:
    """Checks that no node has died, and then kills all nodes. An orderly shutdown would only cost time."""
    cluster.check()
    for i in range(cluster.size):
        cluster.kill(i)


def new_store(name: str, folder: str, arguments: argparse.Namespace) -> Store:
    return (redis_clusters.HengeRedisCluster if name == "henge" else PEERS[name])(folder, arguments.build)


def port_of(cluster: Store, arguments: argparse.Namespace) -> int:
    """Returns the port that the benchmark's clients connect to."""
    if isinstance(cluster, redis_clusters.HengeRedisCluster):
        return cluster.redis_ports[(cluster.sequencer() + int(arguments.forwarded)) % cluster.size]
    return int(cluster.client_ports[0])


def measure_strings(port: int, arguments: argparse.Namespace) -> dict[Stage, Sample]:
    load = Load(port, arguments)
    load.fill()
    return {stage: load.measure(stage) for stage in STAGES}


def median_rate(samples: list[Sample]) -> float:
    return statistics.median(sample.ops_per_s for sample in samples)


def ratios_of(samples: Samples) -> Ratios:
    if "henge" not in samples:
        return []
    ours = {stage: median_rate(found) for stage, found in samples["henge"].items()}
    ratios = [(peer, stage, ours[stage] / median_rate(samples[peer][stage]), FLOORS[peer].get(stage[0]))
              for peer in samples if peer != "henge" for stage in STAGES]
    return ratios + [("its own INCR", stage, ours[stage] / ours["INCR", stage[1]], 1.0)
                     for stage in STAGES if stage[0] == "INCR one key"]


def print_tables(samples: Samples, ratios: Ratios, versions: dict[str, str], arguments: argparse.Namespace) -> None:
    rows = []
    for stage in next(iter(samples.values())):
        for name, by_stage in samples.items():
            found = by_stage[stage]
            rates = sorted(sample.ops_per_s for sample in found)
            rows.append([*stage, f"{name} {versions[name]}", tables.number(median_rate(found)),
                         f"{tables.number(rates[0])}..{tables.number(rates[-1])}",
                         tables.number(statistics.median(sample.p50_ms for sample in found), 2),
                         tables.number(statistics.median(sample.p99_ms for sample in found), 2)])
    print(f"\n{arguments.clients[0]} connections, {arguments.value_size} bytes, {arguments.keys} keys, "
          f"medians of {arguments.rounds} rounds")
    print(tables.render(["command", "pipeline", "system", "ops/s", "range", "p50 ms", "p99 ms"], rows, 3))
    rows = [[by, *stage, f"{ratio:.2f}", "" if floor is None else f">= {floor:.2g}",
             "" if floor is None else "met" if ratio >= floor else "NOT MET"]
            for by, stage, ratio, floor in ratios]
    if rows:
        print("\n" + tables.render(["henge divided by", "command", "pipeline", "ratio", "wanted", ""], rows, 2))
    node = "a node that is not the sequencer" if arguments.forwarded else "the node of the sequencer"
    print(f"\n{REMARK}\nThe clients talk to a peer's primary, and in Henge to {node}.")


def turns(names: list[str], rounds: int) -> Iterator[str]:
    """Yields each name once per round. The names take turns at going first."""
    for number in range(rounds):
        for name in names[number % len(names):] + names[:number % len(names)]:
            print(f"round {number + 1} of {rounds}: {name}", file=sys.stderr)
            yield name


def in_turns(arguments: argparse.Namespace, folder: str,
             measure: Callable[[int, argparse.Namespace], dict[Stage, Sample]]) -> tuple[Samples, dict[str, str]]:
    """Returns the samples of all rounds, and the versions of the systems."""
    samples: Samples = {name: {} for name in arguments.systems}
    versions = {}
    for name in turns(arguments.systems, arguments.rounds):
        with new_store(name, folder, arguments) as cluster:
            for stage, sample in measure(port_of(cluster, arguments), arguments).items():
                samples[name].setdefault(stage, []).append(sample)
            versions[name] = cluster.version()
            end_at_once(cluster)
    return samples, versions


def compare(arguments: argparse.Namespace, folder: str, probe_us: float) -> int:
    """Runs the suite, prints its results, and returns the exit status."""
    samples, versions = in_turns(arguments, folder, measure_strings)
    return report(samples, ratios_of(samples), versions, arguments, probe_us, {})


def report(samples: Samples, ratios: Ratios, versions: dict[str, str], arguments: argparse.Namespace, probe_us: float,
           figures: dict[str, float]) -> int:
    """Prints the tables and writes the JSON file. Returns the exit status."""
    print_tables(samples, ratios, versions, arguments)
    if figures:
        rows = [[name, tables.number(value, 1)] for name, value in figures.items()]
        print("\n" + tables.render(["figure", ""], rows))
    if arguments.json:
        settings = ("rounds", "seconds", "warm_up", "clients", "keys", "value_size", "forwarded")
        with open(arguments.json, "w", encoding="utf-8") as file:
            json.dump({"ratios": [{"divided_by": by, "command": stage[0], "pipeline": stage[1], "ratio": ratio,
                                   "floor": floor} for by, stage, ratio, floor in ratios],
                       "rounds": [{"system": name, "command": stage[0], "pipeline": stage[1],
                                   "samples": [dataclasses.asdict(sample) for sample in samples[name][stage]]}
                                  for name in samples for stage in samples[name]],
                       "figures": figures,
                       "versions": versions, "settings": {name: getattr(arguments, name) for name in settings},
                       "machine": {"cpus": os.cpu_count(), "fdatasync_us": probe_us}}, file, indent=2)
            file.write("\n")
    return int(arguments.floors and any(floor is not None and ratio < floor for _, _, ratio, floor in ratios))
