"""Checks an SDK's retries, outcomes, routing and contexts against behaviours.toml."""

import fnmatch
import functools
import json
import time
import tomllib
from pathlib import Path

from callers import Sdk, connected
from fixture import SdkTest
from relay import RelayedNodes, Script, pb

TABLE = tomllib.loads(Path(__file__).with_name("behaviours.toml").read_text())
LONG_MS = 30_000
READS = pb.OP_GET, pb.OP_GET_MANY, pb.OP_COUNT_RANGE


def described(requests, owners):
    first_id, last_id, attempt = None, None, 0
    for node, request in requests:
        words = [request.commands[0].words[0].decode() if hasattr(request, "commands") else pb.Op.Name(request.op)[3:],
                 str(owners.index(f"n{node + 1}") + 1)]
        if getattr(request, "op", pb.OP_GET) not in READS:
            assert request.op_id_high and request.valid_until_us and bool(request.retry_age_us) == request.retry
            op_id = request.op_id_high, request.op_id_low
            assert request.attempt > (attempt if op_id == last_id else 0)
            words += ["same"] * (op_id == last_id)
            words += ["supersedes"] * ((request.supersedes_high, request.supersedes_low) == first_id)
            first_id, last_id, attempt = first_id or op_id, op_id, request.attempt
        flags = ("context", "if_unchanged", "replace", "retry")
        words += [flag for flag in flags if getattr(request, flag, False)]
        if hasattr(request, "range") and request.range.cursor:
            words += ["from", request.range.cursor.decode()]
        yield " ".join(words)


class BehaviourTest(SdkTest):
    Nodes = RelayedNodes

    def await_connections(self, call):
        def reaches(node, key):
            self.nodes.script = script = Script(key.encode())
            return call("get", "default", key, LONG_MS) == "ok" and script.requests[0][0] == node

        for name, key in {self.client.owners(str(i))[0].name: str(i) for i in range(100)}.items():
            self.until(name, functools.partial(reaches, int(name[1:]) - 1, key))

    def check_row(self, call, direct, key, row):
        bucket = row.get("bucket", "default")
        direct = direct.with_options(bucket=bucket, quorum=3 if bucket == "default" else None)
        direct.put(key, b"1")
        if row.get("absent"):
            direct.delete(key)
        self.await_connections(call)
        self.nodes.script = script = Script(key.encode(), row.get("faults", ()), lambda: direct.put(key, b"9"))
        begun = time.monotonic()
        word = row.get("word", "KEY").replace("KEY", key)
        self.assertEqual(call(row["call"], bucket, word, row.get("timeout_ms", LONG_MS)), row.get("ends", "ok"))
        self.assertGreaterEqual(1000 * (time.monotonic() - begun), row.get("pause_ms", 0))
        sent = list(described(script.requests, [owner.name for owner in direct.owners(key)]))
        self.assertTrue(fnmatch.fnmatch(", ".join(sent), ", ".join(row["sent"])), sent)
        if "result" in row:
            self.assertEqual(json.loads(call("result", "-", "-", 0)), row["result"])
        if row.get("anew") and Sdk.language != "cpp":
            # The last request has the time of the pauses again. Most of that is left as room for its round trip.
            before, last = (request.budget_us / 1000 for _, request in script.requests[-2:])
            self.assertGreater(last - before, row["pause_ms"] / 4)
        if "majority" in row:
            self.assertEqual([request.wants_majority for _, request in script.requests], row["majority"])
        self.assertEqual(sorted(value.decode() for value in direct.get(key).values), row.get("values", ["1"]))

    def test_the_table(self):
        direct = self.new_client(endpoints=self.nodes.direct, endpoints_only=True)
        for number, (name, row) in enumerate(TABLE.items()):
            self.nodes.former = row.get("former", False)
            with self.subTest(name), connected(self.nodes.endpoints, row.get("failover_ms", LONG_MS)) as call:
                self.check_row(call, direct, f"{row.get('key', '')}{self.id()}:{number}", row)
        self.nodes.former = False
