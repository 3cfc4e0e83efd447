"""Nodes that back up to a bucket, and their data."""

import json
import os
import random
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "resp"))
from wire import BUILD, TIMEOUT_S, Client, Nodes  # noqa: F401

KEY_ID, SECRET = "AKIDOFTESTS", "wJalr/secret+of/tests"
PREFIX = "of tests/ä+"


def value(key):
    return random.Random(key).randbytes(100_000 if key.startswith("large") else 40).decode("latin-1")


class KeyedNodes(Nodes):
    """Nodes whose environment has the given `variables`, and none of the test's AWS or proxy variables."""

    variables = {}

    def _command(self, i):
        unset = (f"--unset={name}" for name in os.environ if name.startswith("AWS_") or name.lower().endswith("_proxy"))
        return [
            "env",
            *unset,
            f"HOME={self.folder}",
            *(f"{name}={text}" for name, text in self.variables.items()),
            *super()._command(i),
        ]


class BackupCase(unittest.TestCase):
    def new_folder(self):
        return Path(self.enterContext(tempfile.TemporaryDirectory(prefix="henge-s3-")))

    def start(self, endpoint, *settings, size=1, bucket="backups", variables=None):
        nodes = KeyedNodes(
            self.new_folder(),
            (f"--backup-dir=s3://{bucket}/{PREFIX}", f"--s3-endpoint={endpoint}", *settings),
            size=size,
        )
        nodes.variables = (
            {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET} if variables is None else variables
        )
        return self.enterContext(nodes)

    def henge(self, nodes, line, fails=False):
        done = subprocess.run(
            nodes.henge_command("-o", "json", *line.split()),
            check=False,
            capture_output=True,
            text=True,
            timeout=5 * TIMEOUT_S,
        )
        self.assertEqual(done.returncode != 0, fails, done.stdout + done.stderr)
        self.assertNotIn(SECRET, done.stdout + done.stderr + nodes.log(0))
        return done.stdout + done.stderr if fails else json.loads(done.stdout)

    def names(self, nodes):
        return {one["name"]: one["problem"] for one in self.henge(nodes, "backup list")}

    def write(self, nodes, keys):
        client = Client(nodes.resp_port(0))
        self.addCleanup(client.close)
        for key in keys:
            self.assertEqual(client("SET", key, value(key)), "+OK")

    def assert_holds(self, nodes, keys):
        client = Client(nodes.resp_port(0))
        self.addCleanup(client.close)
        self.assertEqual([key for key in keys if client("GET", key) != value(key)], [])
        self.assertEqual(client("DBSIZE"), len(keys))
