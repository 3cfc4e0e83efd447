"""Generates the stubs as docs/reference/other-languages.md says, and runs client/examples/client.py on a real node."""

import importlib.util
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

from consumer_test import BUILD, TOP, node, run

sys.path.insert(0, os.path.join(TOP, "scripts"))
from perf import clusters  # noqa: E402

EXAMPLE = os.path.join(TOP, "client", "examples", "client.py")

EXPECTED = """\
in conflict: milk tea
merged: milk and tea
found: python:cart
left: 0
"""


def load_example(path=EXAMPLE):
    spec = importlib.util.spec_from_file_location("example", path)
    example = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(example)
    return example


class PythonClientTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = tempfile.mkdtemp(prefix="henge-python-")
        with open(os.path.join(TOP, "docs", "reference", "other-languages.md"), encoding="utf-8") as file:
            command = re.search(r"```sh\n(mkdir -p stubs.*?)\n```", file.read(), re.DOTALL).group(1)
        run("bash", "-ec", command.replace("stubs", cls.scratch), cwd=TOP)
        os.environ["PYTHONPATH"] = cls.scratch
        sys.path.insert(0, cls.scratch)

    @classmethod
    def tearDownClass(cls):
        shutil.rmtree(cls.scratch)

    def test_the_example_works_on_a_node(self):
        with tempfile.TemporaryDirectory() as folder, node(folder) as address:
            self.assertEqual(run(sys.executable, EXAMPLE, address), EXPECTED)

    def test_a_put_whose_reply_is_lost_takes_effect_once(self):
        example = load_example()
        retries = []

        class Lost(example.grpc.RpcError):
            def code(self):
                return example.grpc.StatusCode.UNAVAILABLE

            def details(self):
                return "the reply is lost"

        with tempfile.TemporaryDirectory() as folder, node(folder) as address:
            kv = example.client_pb2_grpc.KvStub(example.grpc.insecure_channel(address))

            def put(request, timeout):
                reply = kv.Put(request, timeout=timeout)
                retries.append(request.retry)
                if len(retries) == 1:
                    raise Lost()
                return reply

            reply = example.mutate(put, key=b"k", value=b"v")
            self.assertEqual(retries, [False, True])
            self.assertEqual(reply.siblings, 1)
            self.assertEqual(list(kv.Get(example.pb.Request(key=b"k")).values), [b"v"])

    def test_the_owners_of_a_key_are_those_that_henge_names(self):
        routing = load_example(os.path.join(os.path.dirname(EXAMPLE), "routing.py"))
        with tempfile.TemporaryDirectory() as folder, clusters.HengeCluster(folder, BUILD) as cluster:
            ring = routing.fetch(f"127.0.0.1:{cluster.client_ports[0]}")
            for key in ("greeting", "cart:{ada}", "{ada", "a{}b", "{}{ada}", "é"):
                told = json.loads(run(os.path.join(BUILD, "bin", "henge"), "-e", cluster.endpoints, "-o", "json", "ring", key))
                owners = [f"127.0.0.1:{cluster.client_ports[int(name[1:]) - 1]}" for name in told["owners"]]
                self.assertEqual(ring.owners(key.encode()), owners, key)

    def test_a_put_into_a_missing_bucket_is_an_error(self):
        example = load_example()
        with tempfile.TemporaryDirectory() as folder, node(folder) as address:
            kv = example.client_pb2_grpc.KvStub(example.grpc.insecure_channel(address))
            with self.assertRaisesRegex(RuntimeError, "no bucket is named"):
                example.mutate(kv.Put, bucket="none", key=b"k", value=b"v")

    def test_the_example_says_what_is_wrong_without_a_node(self):
        done = subprocess.run([sys.executable, EXAMPLE, "127.0.0.1:1"], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("UNAVAILABLE", done.stderr)


if __name__ == "__main__":
    unittest.main()
