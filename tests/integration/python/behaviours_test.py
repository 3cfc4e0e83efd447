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


@contextlib.contextmanager
def python_caller(make, endpoints, failover_ms):
    def call(name, bucket, key, timeout_ms):
        method, arguments, keywords = {
            "put": ("put", [key, b"2"], {}), "blind-put": ("put", [key, b"2"], {"blind": True}),
            "put-if-absent": ("put_if", [key, b"2"], {"version": 0}),
            "append": ("update", [key, lambda now: now.value + b"+"], {}),
        }.get(name, ("execute", [name, key], {}) if name.isupper() else (name, [key], {}))
        options = {"bucket": bucket, "timeout": timeout_ms / 1000}
        try:
            if name == "put-twice":
                client.put(key, b"3", context=client.put(key, b"2", blind=True, **options).context, **options)
            elif name == "put-if-unchanged":
                client.put_if(key, b"2", context=client.get(key, **options).context, **options)
            else:
                getattr(client, method)(*arguments, **options, **keywords)
        except henge.NotApplied as error:
            return f"not-applied {error.code.name}"
        except henge.OutcomeUnknown as error:
            return f"unknown {error.code.name}"
        return "ok"

    with contextlib.closing(make(endpoints, failover_timeout=failover_ms / 1000)) as client:
        yield call


def described(requests, owners):
    last_id = None
    for node, request in requests:
        words = [request.commands[0].words[0].decode() if hasattr(request, "commands") else pb.Op.Name(request.op)[3:],
                 str(owners.index(f"n{node + 1}") + 1)]
        if getattr(request, "op", pb.OP_GET) != pb.OP_GET:
            assert request.op_id_high and request.valid_until_us and bool(request.retry_age_us) == request.retry
            words += ["same"] * ((request.op_id_high, request.op_id_low) == last_id)
            last_id = request.op_id_high, request.op_id_low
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
