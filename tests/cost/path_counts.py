#!/usr/bin/env python3
"""Counts the allocations, peer calls, record reads, jobs and entries of requests on three nodes of one shard.

It fails if a count exceeds its bound. About 64 clients send values of 256 bytes, and Redis clients send pipelines of
16. The counts hardly depend on the machine. `scripts/build benchmarks` makes the library that counts the allocations.
"""

import argparse
import dataclasses
import statistics
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TOP / "scripts"))

import tablet_loads  # noqa: E402
from perf import processes  # noqa: E402
from perf.redis_clusters import COMMAND_S, HengeRedisCluster  # noqa: E402
from perf.redis_kinds import CACHE  # noqa: E402

COUNTER = Path("tests/cost/liballocation_counter.so")  # Relative to the build directory.
KEYS = 3000
REQUESTS = 64_000
SINGLE_PUTS = 2000
ROUNDS = 3
TABLETS = 6  # A new bucket has two tablets for each shard.
JOBS = "henge_requests_total"  # A request that one node forwards to another counts at both nodes.


@dataclasses.dataclass
class Counts:
    """Each list has one count for each node."""

    allocations: list[float]
    peer_calls: list[float]
    record_reads: list[float]


@dataclasses.dataclass
class Finding:
    what: str
    count: float
    most: float


class CountedNodes(HengeRedisCluster):
    def __init__(self, folder: str, build: str) -> None:
        super().__init__(folder, build)
        self._counter = (Path(build) / COUNTER).resolve()
        if not self._counter.exists():
            raise processes.Failure(f"{self._counter} is missing: run scripts/build benchmarks")

    def _count_file(self, i: int) -> Path:
        return Path(self.folder) / f"n{i + 1}.allocations"

    def _command(self, i: int) -> list[str]:
        return ["env", f"LD_PRELOAD={self._counter}", f"ALLOCATION_COUNT_FILE={self._count_file(i)}",
                *super()._command(i), "--shards", "1"]

    def _metric(self, name: str) -> list[float]:
        return [self.figure(i, name) or 0.0 for i in range(self.size)]

    def _allocations(self) -> list[float]:
        return [struct.unpack("=Q", self._count_file(i).read_bytes())[0] for i in range(self.size)]

    def _record_reads(self) -> list[float]:
        """Returns each node's number of record reads. Each merge counts as a read, except those in merges_unread."""
        metrics = (self._metric(f"henge_{name}_total") for name in ("replica_reads", "merges", "merges_unread"))
        return [reads + merges - unread for reads, merges, unread in zip(*metrics, strict=True)]

    def _count_once(self, load: Callable[[], int]) -> Counts:
        # Fetching metrics allocates too, so the allocations are read last before the load and first after it.
        calls, reads, allocations = self._metric("henge_peer_calls_total"), self._record_reads(), self._allocations()
        requests = load()
        pairs = ((allocations, self._allocations()), (calls, self._metric("henge_peer_calls_total")),
                 (reads, self._record_reads()))
        return Counts(*([(new - old) / requests for old, new in zip(*pair, strict=True)] for pair in pairs))

    def count(self, load: Callable[[], int]) -> Counts:
        """Returns the median counts per request. `load` returns its number of requests. Its first run is a warm-up."""
        load()
        rounds = [dataclasses.astuple(self._count_once(load)) for _ in range(ROUNDS)]
        return Counts(*([statistics.median(node) for node in zip(*kind, strict=True)]
                        for kind in zip(*rounds, strict=True)))

    def least(self, name: str, load: Callable[[], int], node: int | None = None) -> float:
        """Returns the least growth of a counter per request over several runs, at `node` or summed over all nodes.

        The minimum is the true cost, because a busy machine can only raise the count.
        """
        def read() -> float:
            figures = [self.figure(i, name) for i in range(self.size) if node in (None, i)]
            if None in figures:
                raise processes.Failure(f"a node doesn't tell {name}")
            return float(sum(figures))

        rounds = []
        for _ in range(ROUNDS + 1):
            before = read()
            requests = load()
            rounds.append((read() - before) / requests)
        if min(rounds) <= 0:
            raise processes.Failure(f"{name} doesn't count this load")
        return min(rounds)


def pipelines(command: str, port: int) -> Callable[[], int]:
    def load() -> int:
        words = [processes.need_program("redis-benchmark", "redis-tools"), "-h", "127.0.0.1", "-p", str(port), "-q",
                 "-t", command, "-c", "64", "-P", "16", "-n", str(REQUESTS), "-r", str(KEYS), "-d", "256"]
        done = subprocess.run(words, capture_output=True, text=True, check=False, timeout=COMMAND_S)
        if done.returncode != 0 or "requests per second" not in done.stdout:
            raise processes.Failure(f"redis-benchmark has failed:\n{done.stdout}{done.stderr}")
        return REQUESTS

    return load


def sdk_calls(kind: str, nodes: CountedNodes, clients: int = 64, calls: int = REQUESTS // 2) -> Callable[[], int]:
    def load() -> int:
        flags = ["--in-place", "--no-prefill", "--keys", str(KEYS), "--value-size", "256", "--clients", str(clients),
                 "--read-share", "1" if kind == "get" else "0", "--warm-up", "0", "--ops", str(calls)]
        return int(nodes.bench(flags, COMMAND_S)["stages"][0][kind]["ops"])

    return load


def of_default_database(nodes: CountedNodes) -> Iterator[Finding]:
    sequencer = nodes.sequencer()
    sets = nodes.count(pipelines("SET", nodes.redis_ports[sequencer]))
    followers = [i for i in range(nodes.size) if i != sequencer]
    yield Finding("allocations of a follower for a pipelined SET", max(sets.allocations[i] for i in followers), 6)
    yield Finding("records that it reads for it", max(sets.record_reads[i] for i in followers), 0)
    gets = nodes.count(pipelines("GET", nodes.redis_ports[sequencer]))
    yield Finding("allocations for a pipelined GET", sum(gets.allocations), 4)


def of_spread_cache(nodes: CountedNodes) -> Iterator[Finding]:
    nodes.run(["bucket", "create", "redis-0", "--redis-db", "0", *CACHE, "--tablets", "per-slot"], COMMAND_S)
    pipelines("SET", nodes.redis_ports[0])()
    gets = nodes.count(pipelines("GET", nodes.redis_ports[0]))
    yield Finding("peer calls for a pipelined GET in a per-slot cache", sum(gets.peer_calls), 0.2)


def create_tablets(nodes: CountedNodes, kind: list[str]) -> dict[int, list[bytes]]:
    """Creates and fills a spread database. Returns the keys of each Redis port, once the first node knows all ports."""
    nodes.run(["bucket", "create", "redis-0", "--redis-db", "0", *kind, "--placement", "spread"], COMMAND_S)
    tablet_loads.fill(nodes.redis_ports[0])
    deadline = time.monotonic() + COMMAND_S
    while set(keys := tablet_loads.keys_by_port(nodes.redis_ports[0])) != set(nodes.redis_ports):
        if time.monotonic() > deadline:
            raise processes.Failure(f"CLUSTER SLOTS names the ports {sorted(keys)}, not {nodes.redis_ports}")
        time.sleep(0.2)
    return keys


def of_pipelines_at_one_node(nodes: CountedNodes, kind: str) -> Iterator[Finding]:
    for command in ("SET", "GET"):
        jobs = nodes.least(JOBS, tablet_loads.pipelines(command, {nodes.redis_ports[0]: tablet_loads.KEYS}), node=0)
        yield Finding(f"jobs for a pipeline of {command} in a {kind} with tablets", jobs * tablet_loads.DEPTH, TABLETS)


def of_database_with_tablets(nodes: CountedNodes) -> Iterator[Finding]:
    keys = create_tablets(nodes, ["--kind", "typed"])
    # A scan that asked the partition of each key would need thousands of calls.
    calls = nodes.least("henge_peer_calls_total", tablet_loads.full_scan(nodes.redis_ports[0]), node=0)
    yield Finding("peer calls of a full SCAN for each tablet", calls / TABLETS, 20)
    entries = nodes.least("henge_typed_batches_total", tablet_loads.pipelines("SET", keys))
    yield Finding("entries for a cluster client's pipelined SET", entries, 0.1)
    yield Finding("jobs for its pipelined GET", nodes.least(JOBS, tablet_loads.pipelines("GET", keys)), 0.2)
    yield from of_pipelines_at_one_node(nodes, "database")


def of_cache_with_tablets(nodes: CountedNodes) -> Iterator[Finding]:
    create_tablets(nodes, CACHE)
    yield from of_pipelines_at_one_node(nodes, "cache")


def of_versioned_bucket(nodes: CountedNodes) -> Iterator[Finding]:
    yield Finding("allocations for a versioned put", sum(nodes.count(sdk_calls("put", nodes)).allocations), 70)
    # With a single client, the replicas are equal before each put, so no put needs a second round. The bounds leave
    # room for the few calls of gossip and anti-entropy.
    puts = sdk_calls("put", nodes, clients=1, calls=SINGLE_PUTS)
    yield Finding("requests of the client for a plain put", nodes.least(JOBS, puts), 1.01)
    yield Finding("peer calls for it, one for each other owner", nodes.least("henge_peer_calls_total", puts), 2.1)
    yield Finding("allocations for a versioned get", sum(nodes.count(sdk_calls("get", nodes)).allocations), 33)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", default=str(TOP / "build"), help="the build folder")
    build = parser.parse_args().build
    too_many = False
    for suite in (of_default_database, of_spread_cache, of_database_with_tablets, of_cache_with_tablets,
                  of_versioned_bucket):
        with processes.scratch_folder("henge-counts") as folder, CountedNodes(folder, build) as nodes:
            for finding in suite(nodes):
                is_beyond = finding.count > finding.most
                print(f"{finding.what}: {finding.count:.3f}, {'BEYOND' if is_beyond else 'within'} {finding.most}")
                too_many |= is_beyond
            nodes.check()
    return int(too_many)


if __name__ == "__main__":
    sys.exit(processes.main("tests/cost/path_counts.py", main))
