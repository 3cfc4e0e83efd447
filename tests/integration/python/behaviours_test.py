"""Checks the C++ client and both Python clients against behaviours.toml."""

import contextlib
import fnmatch
import functools
import subprocess
import time
import tomllib
import unittest
from pathlib import Path

from fixture import BUILD, Awaited, SdkTest, henge
from python_caller import python_caller
from relay import RelayedNodes, Script, pb

TABLE = tomllib.loads(Path(__file__).with_name("behaviours.toml").read_text())
LONG_MS = 30_000


@contextlib.contextmanager
def cpp_caller(endpoints, failover_ms):
    with subprocess.Popen([Path(BUILD, "bin/cpp_caller"), endpoints], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as process:
        def call(*words):
            print(*words, file=process.stdin, flush=True)
            return process.stdout.readline().strip()

        assert call(failover_ms) == "OK"
        yield call


def described(requests, owners):
    first_id, last_id, attempt = None, None, 0
    for node, request in requests:
        words = [request.commands[0].words[0].decode() if hasattr(request, "commands") else pb.Op.Name(request.op)[3:],
                 str(owners.index(f"n{node + 1}") + 1)]
        if getattr(request, "op", pb.OP_GET) != pb.OP_GET:
            assert request.op_id_high and request.valid_until_us and bool(request.retry_age_us) == request.retry
            op_id = request.op_id_high, request.op_id_low
            assert request.attempt > (attempt if op_id == last_id else 0)
            words += ["same"] * (op_id == last_id)
            words += ["supersedes"] * ((request.supersedes_high, request.supersedes_low) == first_id)
            first_id, last_id, attempt = first_id or op_id, op_id, request.attempt
        flags = ("context", "if_unchanged", "replace", "retry")
        yield " ".join(words + [flag for flag in flags if getattr(request, flag, False)])


class TableTest(SdkTest):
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
        self.await_connections(call)
        self.nodes.script = script = Script(key.encode(), row.get("faults", ()), lambda: direct.put(key, b"9"))
        begun = time.monotonic()
        self.assertEqual(call(row["call"], bucket, key, row.get("timeout_ms", LONG_MS)), row.get("ends", "ok"))
        self.assertGreaterEqual(1000 * (time.monotonic() - begun), row.get("pause_ms", 0))
        sent = list(described(script.requests, [owner.name for owner in direct.owners(key)]))
        self.assertTrue(fnmatch.fnmatch(", ".join(sent), ", ".join(row["sent"])), sent)
        if "majority" in row:
            self.assertEqual([request.wants_majority for _, request in script.requests], row["majority"])
        self.assertEqual(sorted(value.decode() for value in direct.get(key).values), row.get("values", ["1"]))

    def check_table(self, caller):
        direct = self.new_client(endpoints=self.nodes.direct, endpoints_only=True)
        for number, (name, row) in enumerate(TABLE.items()):
            self.nodes.former = row.get("former", False)
            with self.subTest(name), caller(self.nodes.endpoints, row.get("failover_ms", LONG_MS)) as call:
                self.check_row(call, direct, f"{row.get('key', '')}{self.id()}:{number}", row)
        self.nodes.former = False


class BehaviourTest(TableTest):
    def test_a_write_that_waits_for_sites_stays_at_its_node(self):
        client = self.new_client(failover_timeout=0.05, sites=1)
        self.assertEqual(client.put("sites", b"1", timeout=2).sites, 0, "the bucket is local")
        self.nodes.script = script = Script(b"sites", ["silent"])
        self.assertRaises(henge.OutcomeUnknown, client.put, "sites", b"2", blind=True, timeout=0.5)
        self.assertEqual([request.sites for _, request in script.requests], [1])
        self.assertRaisesRegex(henge.InvalidArgument, "WAITSITES", client.increment, "sites", bucket="typed")
        self.assertRaisesRegex(henge.InvalidArgument, "WAITSITES", client.execute, "SET", "sites", 1)
        self.assertRaises(henge.InvalidArgument, client.put, "sites", b"3", sites=5)

    def test_cpp(self):
        self.check_table(cpp_caller)

    def test_python(self):
        self.check_table(functools.partial(python_caller, henge.Client))

    def test_asyncio(self):
        self.check_table(functools.partial(python_caller, lambda *a, **k: Awaited(henge.AsyncClient(*a, **k))))


if __name__ == "__main__":
    unittest.main()
