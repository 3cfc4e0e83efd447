#!/usr/bin/env python3
"""Counts the system calls of an unpipelined SET and GET on three nodes of one shard, and checks their bounds.

One connection talks to the node that runs the commands of a default database. The counts hardly depend on the machine,
if it is idle.
"""

import argparse
import statistics
import subprocess
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TOP / "scripts"))

from perf import processes  # noqa: E402
from perf.redis_clusters import COMMAND_S, HengeRedisCluster  # noqa: E402

CALLS_MAX = {"SET": 48, "GET": 13}
REQUESTS = 5000
KEYS = 1000
ROUNDS = 3
EVENT = "raw_syscalls:sys_enter"


class OneShardNodes(HengeRedisCluster):
    def _command(self, i: int) -> list[str]:
        return [*super()._command(i), "--shards", "1"]


def calls_of_one(command: str, port: int, pids: list[int]) -> float:
    load = [processes.need_program("redis-benchmark", "redis-tools"), "-h", "127.0.0.1", "-p", str(port), "-q",
            "-t", command, "-c", "1", "-n", str(REQUESTS), "-r", str(KEYS), "-d", "256"]
    perf = [processes.need_program("perf", "linux-perf"), "stat", "-x,", "-e", EVENT, "-p", ",".join(map(str, pids))]
    done = subprocess.run([*perf, "--", *load], capture_output=True, text=True, check=False, timeout=COMMAND_S)
    counts = [line.split(",")[0] for line in done.stderr.splitlines() if EVENT in line]
    if not counts or not counts[0].isdigit():
        raise processes.Failure(f"perf can't count system calls, for which it needs root:\n{done.stderr}")
    if done.returncode != 0 or "requests per second" not in done.stdout:
        raise processes.Failure(f"redis-benchmark has failed:\n{done.stdout}{done.stderr}")
    return int(counts[0]) / REQUESTS


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", default=str(TOP / "build"), help="the build folder")
    build = parser.parse_args().build
    too_many = False
    with processes.scratch_folder("henge-calls") as folder, OneShardNodes(folder, build) as nodes:
        port = nodes.redis_ports[nodes.sequencer()]
        calls_of_one("SET", port, nodes.pids)  # Warm up: the first use of a key loads it into memory.
        for command, most in CALLS_MAX.items():
            calls = statistics.median(calls_of_one(command, port, nodes.pids) for _ in range(ROUNDS))
            print(f"a lone {command}: {calls:.1f} system calls, {'within' if calls <= most else 'BEYOND'} {most}")
            too_many |= calls > most
        nodes.check()
    return int(too_many)


if __name__ == "__main__":
    sys.exit(processes.main("tests/cost/system_calls.py", main))
