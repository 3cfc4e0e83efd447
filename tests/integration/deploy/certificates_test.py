"""The certificates of the compose project, made in a folder of this machine."""

import glob
import os
import subprocess
import tempfile
import time
import unittest

import series

PROGRAMS = os.path.join(os.environ.get("BUILD_FOLDER", os.path.join(series.TOP, "build")), "bin")
DAY_S = 86_400
OWN_FILES = {"node.crt", "node.key", "node-peer.crt", "node-peer.key"}
NODES_FILES = OWN_FILES | {"clients-ca.crt", "peers-ca.crt"}
# The first `sleep` ends once the node runs. The second one ends the node, and fails.
STUBS = {
    "henged": """#!/bin/sh
cp -r . "$SCRATCH/first"
echo >"$SCRATCH/started"
cat "$SCRATCH/renewed"
""",
    "sleep": """#!/bin/sh
if [ -e "$SCRATCH/started" ]; then
  cat "$SCRATCH/started"
  rm "$SCRATCH/started"
else
  echo >"$SCRATCH/renewed"
  exit 1
fi
""",
}


def read_all(folder):
    """The content of each file, by its path."""
    found = {}
    for path in glob.glob(folder + "/*"):
        with open(path, "rb") as file:
            found[os.path.basename(path)] = file.read()
    return found


class CertificatesTest(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.scratch = scratch.name
        for folder in ("authorities", "certificates/n1", "certificates/client", "bin"):
            os.makedirs(os.path.join(self.scratch, folder))
        for program in ("chown", "sync"):  # only root can give files away, and the disk is shared
            os.symlink("/bin/true", os.path.join(self.scratch, "bin", program))

    def run_script(self, name, *arguments, **places):
        """Runs a script of deploy/. `places` are the folders of the test that stand for those at the top."""
        with open(os.path.join(series.TOP, "deploy", name), encoding="utf-8") as file:
            script = file.read()
        for place, folder in places.items():
            script = script.replace("/" + place, os.path.join(self.scratch, folder))
        path = os.pathsep.join([os.path.join(self.scratch, "bin"), PROGRAMS, os.environ["PATH"]])
        done = subprocess.run(["sh", "-c", script, name, *arguments], check=False, capture_output=True, text=True,
                              env={"PATH": path, "TMPDIR": self.scratch, "SCRATCH": self.scratch})
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def make(self):
        """Makes what is missing or old, and returns what n1 and the clients then have."""
        self.run_script("make-certificates", "n1", authorities="authorities", certificates="certificates")
        return [read_all(f"{self.scratch}/certificates/{name}") for name in ("n1", "client")]

    def test_each_run_replaces_only_old_certificates(self):
        node, client = self.make()
        self.assertEqual(set(node), NODES_FILES)
        self.assertEqual(set(client), {"client.crt", "client.key", "clients-ca.crt", "peers-ca.crt"})
        self.assertEqual(self.make(), [node, client])
        half_a_year_ago = time.time() - 200 * DAY_S
        os.utime(f"{self.scratch}/certificates/n1/clients-ca.crt", (half_a_year_ago, half_a_year_ago))
        renewed, same = self.make()
        self.assertEqual(same, client)
        self.assertEqual({name for name in node if renewed[name] != node[name]}, OWN_FILES)
        self.assertEqual(self.make(), [renewed, client])

    def test_keys_that_have_outlived_their_authority_are_replaced(self):
        _, before = self.make()
        for path in glob.glob(f"{self.scratch}/authorities/*"):
            os.unlink(path)
        node, client = self.make()
        self.assertEqual([name for name in before if client[name] == before[name]], [])
        self.assertEqual(client["clients-ca.crt"], node["clients-ca.crt"])

    def test_a_node_that_joined_by_itself_gets_new_certificates_while_it_runs(self):
        self.make()
        for folder in ("own", "data", "members"):
            os.mkdir(os.path.join(self.scratch, folder))
        for pipe in ("started", "renewed"):
            os.mkfifo(os.path.join(self.scratch, pipe))
        for program, text in STUBS.items():
            path = os.path.join(self.scratch, "bin", program)
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
            os.chmod(path, 0o755)
        self.run_script("join", authorities="authorities", certificates="own", members="members",
                        **{"var/lib/henge": "data"})
        first, renewed = (read_all(os.path.join(self.scratch, folder)) for folder in ("first", "own"))
        self.assertEqual(set(first), NODES_FILES, "it must not keep the keys of the authorities")
        self.assertEqual(set(renewed), NODES_FILES)
        self.assertEqual({name for name in first if renewed[name] != first[name]}, OWN_FILES)


if __name__ == "__main__":
    unittest.main()
