"""The suite "queue" of scripts/measure/compare: do latency, memory and disk stay flat while a list moves jobs?"""

import argparse
import json
import math
import os
import time
from collections.abc import Iterator

from . import proc, processes, redis_compare
from .redis_collections import integer
from .redis_connection import Connection

LINE_S = 60
JOBS_OF_ONE_REQUEST = 1000
# The columns for memory and disk show the highest value of any node.
COLUMNS = ("second", "jobs/s", "p50 ms", "p99 ms", "longest ms", "memory MiB", "disk MiB")


class Queue:
    """A list with a backlog. Each job has its number, and bytes that don't compress."""

    def __init__(self, connection: Connection, backlog: int, job_bytes: int) -> None:
        self._connection = connection
        self._backlog = backlog
        self._job_bytes = job_bytes
        self.moved = 0
        for first in range(0, backlog, JOBS_OF_ONE_REQUEST):
            integer(connection, "LPUSH", "jobs", *map(self._job, range(backlog)[first:first + JOBS_OF_ONE_REQUEST]))

    def _job(self, number: int) -> bytes:
        head = b"%d:" % number
        return head + os.urandom(max(0, self._job_bytes - len(head)))

    def move(self, count: int) -> range:
        """Pushes and pops `count` jobs in one pipeline. Checks the popped jobs, and returns their numbers."""
        numbers = range(self.moved, self.moved + count)
        replies = self._connection.pipeline([command for number in numbers for command in (
            ("LPUSH", "jobs", self._job(self._backlog + number)), ("RPOP", "jobs"))])
        for number, pushed, popped in zip(numbers, replies[::2], replies[1::2], strict=True):
            if not pushed.startswith(b":") or not popped.split(b"\r\n")[1].startswith(b"%d:" % number):
                raise processes.Failure(f"job {number}: LPUSH answered {pushed!r}, and RPOP {popped[:200]!r}")
        self.moved += count
        return numbers


def lines_of(cluster: redis_compare.Store, queue: Queue, arguments: argparse.Namespace) -> Iterator[list[float]]:
    """Moves jobs at a fixed rate, and yields a row of COLUMNS every LINE_S seconds.

    A latency counts from when the job was due, so it includes the delay of a store that falls behind.
    """
    begun, now = time.monotonic(), 0.0
    for line in range(math.ceil(arguments.seconds / LINE_S)):
        since = now
        latencies_ms: list[float] = []
        while not latencies_ms or now < min((line + 1) * LINE_S, arguments.seconds):
            time.sleep(max(0, queue.moved / arguments.rate - now))
            due = int((time.monotonic() - begun) * arguments.rate) + 1 - queue.moved
            numbers = queue.move(min(due, JOBS_OF_ONE_REQUEST))
            now = time.monotonic() - begun
            latencies_ms += (1000 * (now - number / arguments.rate) for number in numbers)
        latencies_ms.sort()
        yield [now, len(latencies_ms) / (now - since),
               *(latencies_ms[int(share * (len(latencies_ms) - 1))] for share in (0.5, 0.99, 1)),
               max(map(proc.resident_bytes, cluster.pids)) / 2**20,
               max(map(cluster.disk_bytes, range(cluster.size))) / 2**20]
        begun = time.monotonic() - now  # Don't charge the store for the time spent on reporting this row.


def compare(arguments: argparse.Namespace, folder: str, probe_us: float) -> int:
    """Runs the suite, prints its results, and returns the exit status."""
    lines = []
    for name in arguments.systems:
        with (redis_compare.new_store(name, folder, arguments) as cluster,
              Connection(redis_compare.port_of(cluster, arguments)) as connection):
            print(f"\n{name} {cluster.version()}: a backlog of {arguments.keys:,} jobs of {arguments.value_size} bytes")
            print("".join(f"{column:>12}" for column in COLUMNS))
            for line in lines_of(cluster, Queue(connection, arguments.keys, arguments.value_size), arguments):
                print("".join(f"{value:12,.1f}" for value in line), flush=True)
                lines.append({"system": name, **dict(zip(COLUMNS, line, strict=True))})
            redis_compare.end_at_once(cluster)
    if arguments.json:
        with open(arguments.json, "w", encoding="utf-8") as file:
            json.dump({"lines": lines, "machine": {"cpus": os.cpu_count(), "fdatasync_us": probe_us}}, file, indent=2)
            file.write("\n")
    return 0
