"""Which series a page of metrics has, and which a query of Prometheus reads."""

import json
import os
import re
from typing import NamedTuple

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
DASHBOARD = os.path.join(TOP, "deploy/grafana/dashboards/henge.json")
ALERTS = os.path.join(TOP, "deploy/prometheus/alerts.yml")
ALERT_CASES = [os.path.join(TOP, "tests/integration/deploy", name) for name in ("alerts_test.yml", "site_alerts_test.yml")]

# Prometheus makes this series itself, and adds these labels to all.
SCRAPED = {"up": {}}
TARGET_LABELS = {"instance": None, "job": {"henge"}}

_TOKEN = re.compile(r'"(?:\\.|[^"\\])*"|\[[^\]]*\]|[a-zA-Z_:][\w:]*|\d[\w.]*|[<>=!]=|=~|!~|\S')
_WORDS = {"and", "or", "unless", "bool", "offset", "group_left", "group_right", "without"}
_AGGREGATIONS = {"sum", "min", "max", "avg", "count", "topk", "bottomk", "quantile"}


class Query(NamedTuple):
    """One expression of an alert or a panel."""

    place: str
    text: str
    labels_shown: set  # by its legend or its message


def parse_page(text):
    """{metric: {label: its values}} of a page in Prometheus's text format."""
    series = {}
    for line in text.splitlines():
        if line.startswith("#") or not line.strip():
            continue
        name, labels = re.match(r"([\w:]+)(?:\{(.*)\})? ", line).groups()
        known = series.setdefault(name, {})
        for label, value in re.findall(r'(\w+)="((?:\\.|[^"\\])*)"', labels or ""):
            known.setdefault(label, set()).add(value)
    return series


def faults(query, series):
    """What the query reads that no node exports, as sentences."""
    known = {**series, **SCRAPED}
    tokens = _TOKEN.findall(query.text)
    found, metrics, kept = [], [], None
    i = 0
    while i < len(tokens):
        token, after = tokens[i], tokens[i + 1] if i + 1 < len(tokens) else ""
        if token == "by":
            end = tokens.index(")", i)
            kept = {label for label in tokens[i + 2:end] if label != ","}
            i = end
        elif token in ("on", "ignoring"):
            i = tokens.index(")", i)
        elif token in _AGGREGATIONS:
            kept = kept or set()
        elif token == "{":
            end = tokens.index("}", i)
            found += _unmatched(metrics[-1], known.get(metrics[-1], {}), tokens[i + 1:end])
            i = end
        elif re.match(r"[a-zA-Z_]", token) and after != "(" and token not in _WORDS:
            metrics.append(token)
            if token not in known:
                found.append(f"no node exports {token}")
        i += 1
    exported = set(TARGET_LABELS).union(*(known.get(metric, {}) for metric in metrics))
    found += [f"{' and '.join(metrics)}: no label {label}" for label in sorted((kept or set()) - exported)]
    visible = exported if kept is None else kept
    found += [f"the result has no label {label} to show" for label in sorted(query.labels_shown - visible)]
    return [f"{query.place}: {fault}" for fault in found]


def _unmatched(metric, labels, tokens):
    """The matchers of one selector that can match nothing."""
    for label, operator, value in zip(tokens[0::4], tokens[1::4], tokens[2::4]):
        values = {**labels, **TARGET_LABELS}.get(label, set())
        if values is None or operator not in ("=", "=~"):
            continue
        text = value.strip('"')
        for wanted in text.split("|") if operator == "=~" else [re.escape(text)]:
            if not any(re.fullmatch(wanted, known) for known in values):
                yield f"{metric} has no series with {label}{operator}{value}"
                break


def dashboard_queries():
    with open(DASHBOARD, encoding="utf-8") as file:
        panels = json.load(file)["panels"]
    return [Query(f"panel '{panel['title']}'", target["expr"],
                  set(re.findall(r"\{\{\s*(\w+)\s*\}\}", target.get("legendFormat", ""))))
            for panel in panels for target in panel.get("targets", [])]


def alert_queries():
    """The alerts of the rule file, which is written with one key on each line. An expression may be folded."""
    with open(ALERTS, encoding="utf-8") as file:
        rules = file.read().split("- alert: ")[1:]
    return [Query(f"alert {rule.split()[0]}", re.search(r"expr: (?:>-)?(.*(?:\n {10}.*)*)", rule).group(1),
                  set(re.findall(r"\$labels\.(\w+)", rule))) for rule in rules]
