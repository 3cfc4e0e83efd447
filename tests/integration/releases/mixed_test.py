"""Orders and answers in a cluster whose nodes run this release and the one before.

FORMER_PROGRAMS names the directory with the former release's henged and henge. scripts/ci/upgrade-test sets it.
"""

import json
import os
import shutil
import signal
import tempfile
import unittest

from pinned import EARLIER, PRESENT, PROGRAMS
from releases.nodes import Nodes

FORMER = os.environ["FORMER_PROGRAMS"]
HELD = "an operator holds"
KEYS = 300


class MixedTest(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="henge-mixed-"))
        self.nodes = self.enterContext(Nodes(FORMER, self.folder, 3))
        self.nodes.start()
        self.nodes.converge()
        self.nodes.programs = PROGRAMS

    def start(self, name, programs):
        self.nodes.programs = programs
        self.nodes.start(name)
        self.nodes.programs = PROGRAMS

    def install(self, programs, *names):
        for name in names:
            self.nodes.stop(name)
            self.start(name, programs)
            self.nodes.converge()

    def upgrade(self, at, *order, programs=PROGRAMS):
        """Runs `henge cluster upgrade` of one release, with one node as its endpoint."""
        everybody = self.nodes.client
        self.nodes.client, self.nodes.programs = {at: everybody[at]}, programs
        try:
            return self.nodes.attempt("cluster", "upgrade", *order)
        finally:
            self.nodes.client, self.nodes.programs = everybody, PROGRAMS

    def assert_held(self):
        for name in self.nodes.names:
            refused = self.upgrade(name, "finish")
            self.assertIn(HELD, refused.stderr, (name, refused.stdout))

    def assert_finishes(self):
        finished = self.upgrade("n1", "finish")
        self.assertIn(f"cluster version {PRESENT}", finished.stdout, finished.stderr)

    def test_each_node_gives_the_same_answer(self):
        self.assertEqual(self.upgrade("n2", "finish").returncode, 0, "no node has a later release")
        self.install(PROGRAMS, "n1")
        for order in [], ["finish"], ["hold"], ["finish"], ["resume"]:
            at_former, at_present = self.upgrade("n2", *order), self.upgrade("n1", *order)
            self.assertEqual((at_former.returncode, at_former.stdout, at_former.stderr),
                             (at_present.returncode, at_present.stdout, at_present.stderr))
            self.assertEqual(at_former.returncode != 0, order == ["finish"])
        self.nodes.stop("n1")
        self.assertIn("no answer from n1", self.upgrade("n2", "finish").stderr)
        self.assertIn("nothing was changed: no answer from n1", self.upgrade("n2", "resume").stderr)

    def test_a_hold_from_the_former_release_outlasts_all_disks(self):
        self.install(PROGRAMS, "n1")
        self.upgrade("n2", "hold", programs=FORMER)
        for name, programs in ("n2", FORMER), ("n3", PROGRAMS), ("n1", PROGRAMS):
            self.nodes.stop(name)
            shutil.rmtree(os.path.join(self.folder, name))
            self.start(name, programs)
            self.nodes.converge()
        self.install(PROGRAMS, "n2")
        self.assert_held()
        self.upgrade("n3", "resume")
        self.assert_finishes()

    def test_a_resume_reaches_a_former_node_that_was_down(self):
        self.install(PROGRAMS, "n1")
        self.upgrade("n1", "hold")
        self.nodes.stop("n3")
        self.upgrade("n2", "resume", programs=FORMER)
        self.start("n3", PROGRAMS)
        self.install(PROGRAMS, "n2")
        self.assert_finishes()

    def test_a_hold_that_only_former_nodes_have_heard_outlasts_an_earlier_resume(self):
        self.install(PROGRAMS, "n1")
        self.upgrade("n1", "hold")
        self.upgrade("n1", "resume")
        self.nodes.stop("n1")
        self.upgrade("n2", "hold", programs=FORMER)
        self.start("n1", PROGRAMS)
        self.install(PROGRAMS, "n2", "n3")
        self.assert_held()

    def test_orders_outlast_a_rollback(self):
        self.install(PROGRAMS, *self.nodes.names)
        self.upgrade("n1", "hold")
        self.install(FORMER, *self.nodes.names)
        self.install(PROGRAMS, *self.nodes.names)
        self.assert_held()
        self.install(FORMER, *self.nodes.names)
        self.upgrade("n2", "resume", programs=FORMER)
        self.install(PROGRAMS, *self.nodes.names)
        self.assert_finishes()

    def test_a_restore_brings_all_keys_or_changes_nothing(self):
        lines = "".join(json.dumps({"key": f"k{i}", "value": "v"}) + "\n" for i in range(KEYS))
        with Nodes(PROGRAMS, os.path.join(self.folder, "later"), 1, token="later") as later:
            later.start()
            later.converge()
            later.henge("bucket", "create", "plain")
            later.henge("-b", "plain", "import", text=lines)
            later.henge("backup", "create", "later")
            later.stop("n1", signal.SIGKILL)
        shutil.copytree(os.path.join(self.folder, "later/backups"), os.path.join(self.folder, "backups"),
                        dirs_exist_ok=True)
        self.install(PROGRAMS, "n1")
        refused = self.nodes.attempt("backup", "restore", "later")
        self.assertIn("Nothing was restored", refused.stderr)
        self.assertNotIn("plain", self.nodes.henge("bucket", "list"))

        self.nodes.henge("import", text=lines)
        self.nodes.henge("backup", "create", "own")
        self.assertEqual(self.nodes.json("backup", "restore", "own", "--merge", "--undelete")["records"], KEYS)
        self.assertIn(f"cluster version {EARLIER[-1]}", self.upgrade("n3").stdout)


if __name__ == "__main__":
    unittest.main()
