"""Turns benchmark reports into medians, percentiles and ratios."""

import math
import statistics

# The project's own floors, with everything on one two-core machine: metric -> clients -> (bound, whether a minimum).
FLOORS = {
    "put_ratio": {64: (2.5, True), 256: (3.0, True)},
    "get_ratio": {64: (4.0, True), 256: (10.0, True)},
    "put_p50_ratio": {1: (1.0, False)},
}
# The same for compare-and-set and linearizable gets.
LINEARIZABLE_FLOORS = {"put_ratio": {64: (2.5, True)}, "get_ratio": {64: (4.0, True)}}

# The latencies in a report, each with the percentage of requests that take no longer.
_PERCENTILES = (("min", 0), ("p50", 50), ("p90", 90), ("p95", 95), ("p99", 99), ("p99.9", 99.9), ("max", 100))
_SAMPLES = 1000  # of each stage


def percentile_of_all(latencies, percent):
    """A percentile of the requests of several stages with equally many requests, from the latencies of each stage.

    Between the percentiles of a report, latencies count as evenly spread.
    """
    samples = sorted(_latency_at(latency, 100 * (i + 1) / _SAMPLES) for latency in latencies for i in range(_SAMPLES))
    return samples[math.ceil(len(samples) * percent / 100) - 1]


def _latency_at(latency, percent):
    (low, below), (high, above) = next(pair for pair in zip(_PERCENTILES, _PERCENTILES[1:]) if percent <= pair[1][1])
    return latency[low] + (latency[high] - latency[low]) * (percent - below) / (above - below)


def stage_figures(stage):
    """(kind, clients, figures) of a stage with one kind of request."""
    kind = "put" if stage["put"] else "get"
    ops = stage[kind]
    return kind, stage["clients"], {
        "ops_per_s": ops["ops_per_s"],
        "latency_us": ops["latency_us"],
        "server_cpu_us_per_op": stage["watched_cpu_us_per_op"],
        "client_cpu_us_per_op": stage["client_cpu_us_per_op"],
        "resident_bytes_max": max((p["resident_bytes"] for p in stage["watched"]), default=None),
        "notes": stage["notes"],
    }


def collect(rounds):
    """{system: {kind: {clients: [figures of each round]}}} from [{system: bench report}]."""
    found = {}
    for reports in rounds:
        for system, report in reports.items():
            for stage in report["stages"]:
                kind, clients, figures = stage_figures(stage)
                found.setdefault(system, {}).setdefault(kind, {}).setdefault(clients, []).append(figures)
    return found


def _median(samples, pick):
    return statistics.median(pick(sample) for sample in samples)


def medians(collected):
    """The same shape as collect() gives, with the median of each figure instead of the list."""
    return {system: {kind: {clients: {
        "ops_per_s": _median(samples, lambda s: s["ops_per_s"]),
        "ops_per_s_min": min(s["ops_per_s"] for s in samples),
        "ops_per_s_max": max(s["ops_per_s"] for s in samples),
        "server_cpu_us_per_op": _median(samples, lambda s: s["server_cpu_us_per_op"]),
        "client_cpu_us_per_op": _median(samples, lambda s: s["client_cpu_us_per_op"]),
        **{name: _median(samples, lambda s, n=name: s["latency_us"][n]) for name in ("p50", "p99", "p99.9", "max")},
    } for clients, samples in by_clients.items()} for kind, by_clients in kinds.items()}
        for system, kinds in collected.items()}


def ratios(middle, ours="henge", theirs="etcd"):
    """put_ratio, get_ratio and put_p50_ratio by number of clients: ours divided by theirs."""
    def each(kind, figure):
        return {clients: middle[ours][kind][clients][figure] / value[figure]
                for clients, value in middle[theirs].get(kind, {}).items() if clients in middle[ours].get(kind, {})}
    return {"put_ratio": each("put", "ops_per_s"), "get_ratio": each("get", "ops_per_s"),
            "put_p50_ratio": each("put", "p50")}


def verdicts(ratio, floors=FLOORS):
    """[(metric, clients, value, bound as text, met)] for each floor that was measured."""
    found = []
    for metric, bounds in floors.items():
        for clients, (bound, is_minimum) in bounds.items():
            if clients in ratio[metric]:
                value = ratio[metric][clients]
                met = value >= bound if is_minimum else value <= bound
                found.append((metric, clients, value, f"{'>=' if is_minimum else '<='} {bound:g}", met))
    return found
