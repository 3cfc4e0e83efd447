"""YCSB's workloads A, B, C and F, which go-ycsb runs through the Redis port of each store."""

import argparse
import functools
import json
import shutil
import subprocess

from . import processes, redis_compare
from .redis_compare import Sample, Stage

SHARES = ("readproportion", "updateproportion", "readmodifywriteproportion")
WORKLOADS = {"YCSB A": (0.5, 0.5, 0), "YCSB B": (0.95, 0.05, 0), "YCSB C": (1, 0, 0), "YCSB F": (0.5, 0, 0.5)}
STAGES: list[Stage] = [(name, 1) for name in WORKLOADS]
FIELDS = 10
# Each record is stored as one Redis string, because with hashes go-ycsb counts a failed read as a success.
PROPERTIES = {"workload": "core", "requestdistribution": "zipfian", "redis.datatype": "string", "fieldcount": FIELDS,
              "writeallfields": "true", "redis.max_retries": -1, "outputstyle": "json"}


def sample_of(output: str) -> Sample:
    """Parses the output of go-ycsb. Raises if operations have failed, because go-ycsb exits with 0 even then."""
    reports = [line for line in output.splitlines() if line.startswith("[{")]
    if not reports:
        raise processes.Failure(f"go-ycsb printed no result:\n{output[-500:]}")
    rows = {row["Operation"]: row for row in json.loads(reports[-1])}
    for name, row in rows.items():
        if name.endswith("_ERROR"):
            raise processes.Failure(f"go-ycsb: {row['Count']} times {name}")
    # TOTAL counts a read-modify-write as two commands, so the rate is scaled to count it once.
    total = rows["TOTAL"]
    share = 1 - int(rows.get("READ_MODIFY_WRITE", {"Count": 0})["Count"]) / int(total["Count"])
    return Sample(float(total["OPS"]) * share, int(total["50th(us)"]) / 1000, int(total["99th(us)"]) / 1000)


def run(action: str, properties: dict[str, object], operations: int) -> Sample:
    flags = [f"-p{name}={value}" for name, value in (PROPERTIES | properties | {"operationcount": operations}).items()]
    done = subprocess.run(["go-ycsb", action, "redis", *flags], capture_output=True, text=True, check=False,
                          timeout=redis_compare.LOAD_S_MAX)
    return sample_of(done.stdout + done.stderr)


def measure(port: int, arguments: argparse.Namespace) -> dict[Stage, Sample]:
    clients = arguments.clients[0]
    # Each client loads equally many records.
    records = max(1, arguments.keys // clients) * clients
    common: dict[str, object] = {"redis.addr": f"127.0.0.1:{port}", "threadcount": clients, "recordcount": records,
                                 "fieldlength": max(1, arguments.value_size // FIELDS)}
    # Load a few extra records, because go-ycsb's Zipfian distribution may choose the record after the last one.
    run("load", common | {"recordcount": records + clients}, records)
    samples = {}
    for stage in STAGES:
        shares = zip(SHARES, WORKLOADS[stage[0]], strict=True)
        workload = functools.partial(run, "run", common | dict(shares))
        samples[stage] = redis_compare.timed(workload, clients, 20 * clients, arguments)
    return samples


def compare(arguments: argparse.Namespace, folder: str, probe_us: float) -> int:
    """Runs the suite, prints its results, and returns the exit status."""
    if shutil.which("go-ycsb") is None:
        raise processes.Failure("go-ycsb is missing: put it into PATH (docs/internals/TESTING.md, 'Benchmarks')")
    samples, versions = redis_compare.in_turns(arguments, folder, measure)
    rate = redis_compare.median_rate
    ratios: redis_compare.Ratios = [(peer, stage, rate(ours) / rate(samples[peer][stage]), None)
                                    for peer in samples if peer != "henge"
                                    for stage, ours in samples.get("henge", {}).items()]
    return redis_compare.report(samples, ratios, versions, arguments, probe_us, {})
