"""Threads of gRPC may be in OpenSSL while a program exits, so it must stay usable to the end."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "resp"))
from wire import BUILD, HENGE, TIMEOUT_S, Nodes

WATCHED = ["env", f"LD_PRELOAD={Path(BUILD, 'lib', 'tests', 'libhenge-test-openssl-exit.so')}"]


class WatchedNodes(Nodes):
    def _command(self, i):
        return [*WATCHED, *super()._command(i)]


class ExitTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def assert_usable(self, errors):
        self.assertIn("OpenSSL is watched", errors)
        self.assertNotIn("OpenSSL is freed", errors)

    def watch(self, *command):
        done = subprocess.run([*WATCHED, *command], capture_output=True, text=True, check=True, timeout=TIMEOUT_S)
        return done.stderr

    def test_a_node_and_a_command_with_tls(self):
        with WatchedNodes(self.folder, ("--shards=1",), size=1, tls=True) as nodes:
            self.assert_usable(self.watch(*nodes.henge_command("status")))
            nodes.stop(0)
            self.assert_usable(nodes.log(0))

    def test_a_command_that_uses_openssl_without_the_sdk(self):
        self.assert_usable(self.watch(HENGE, "pki", "init", "--dir", self.folder / "pki"))


if __name__ == "__main__":
    unittest.main()
