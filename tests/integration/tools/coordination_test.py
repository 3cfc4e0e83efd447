"""Linearizable buckets, `henge lock`, `elect` and `watch` as scripts use them, and what export and backup keep."""

import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
PROGRAMS = os.path.join(os.environ.get("BUILD_FOLDER", os.path.join(TOP, "build")), "bin")
sys.path.insert(0, os.path.join(TOP, "scripts"))
from releases.nodes import Nodes  # noqa: E402

USAGE, HINDERED, LOST, NOT_STARTED = 2, 5, 6, 127
WAIT_S = 30
HOLD = "echo $HENGE_FENCING_TOKEN $$; exec sleep 600"


def started(context):
    nodes = context(Nodes(PROGRAMS, context(tempfile.TemporaryDirectory()), 1))
    nodes.start()
    nodes.converge()
    nodes.henge("bucket", "create", "b", "--kind", "linearizable")
    return nodes


class CommandsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = started(cls.enterClassContext)

    def status(self, *arguments):
        return self.nodes.attempt("-b", "b", *arguments).returncode

    def out(self, *arguments):
        return self.nodes.henge("-b", "b", *arguments)

    def start(self, *arguments):
        process = self.enterContext(subprocess.Popen(self.nodes.command("-b", "b", *arguments), text=True,
                                                     stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                                     stderr=subprocess.PIPE))
        self.addCleanup(process.kill)
        return process

    def test_conditions_decide_the_status(self):
        self.assertEqual([self.status("put", "c", "one", "--if-absent") for _ in range(2)], [0, HINDERED])
        version = str(self.nodes.json("-b", "b", "get", "c")["version"])
        self.assertEqual([self.status("put", "c", "", "--if-version", version) for _ in range(2)], [0, HINDERED])
        self.assertEqual([self.status("delete", "c", "--if-value", value) for value in ("one", "")], [HINDERED, 0])
        self.assertEqual([self.out("incr", "c", *by) for by in ([], ["--by", "-3"])], ["1\n", "-2\n"])

    def test_what_does_not_fit_is_refused_with_the_reason(self):
        for arguments, reason in ((["-b", "b", "put", "k", "v", "--blind"], "blind"),
                                  (["-b", "b", "get", "k", "--consistency", "5"], "5"),
                                  (["-b", "b", "lock", "k", "--ttl", "0", "--", "true"], "--ttl: .* above 0"),
                                  (["-b", "b", "incr", "k", "--by", "1.5"], "whole number"),
                                  (["lock", "k", "--", "true"], "--kind linearizable"),
                                  (["put", "k", "v", "--if-value", "v"], "--kind linearizable"),
                                  (["bucket", "create", "c", "--kind", "linearizable", "--conflict", "lww"],
                                   "conflict"),
                                  (["bucket", "set", "b", "--mode", "sloppy"], "linearizable"),
                                  (["watch"], "--prefix")):
            with self.subTest(arguments):
                done = self.nodes.attempt(*arguments)
                self.assertEqual(done.returncode, USAGE, done.stderr)
                self.assertRegex(done.stderr, reason)

    def test_a_lock_passes_the_status_on_and_is_free_afterwards(self):
        self.assertEqual(self.status("lock", "s", "--", "sh", "-c", "exit 42"), 42)
        self.assertEqual(self.status("lock", "s", "--no-wait", "--", "no-such-program"), NOT_STARTED)
        tokens = [int(self.out("lock", "s", "--no-wait", "--", "printenv", "HENGE_FENCING_TOKEN")) for _ in range(2)]
        self.assertLess(*tokens)

    def test_a_signal_reaches_the_command(self):
        holder = self.start("lock", "t", "--", "sh", "-c", HOLD)
        holder.stdout.readline()
        self.assertEqual(self.status("lock", "t", "--wait", "200ms", "--", "true"), HINDERED)
        holder.terminate()
        self.assertEqual(holder.wait(WAIT_S), 128 + signal.SIGTERM)
        self.assertEqual(self.status("lock", "t", "--no-wait", "--", "true"), 0)

    def test_a_holder_that_was_stopped_beyond_its_ttl_ends_its_command(self):
        holder = self.start("lock", "p", "--ttl", "1s", "--grace", "100ms", "--", "sh", "-c", f"trap '' TERM; {HOLD}")
        token, command = map(int, holder.stdout.readline().split())
        holder.send_signal(signal.SIGSTOP)
        self.assertGreater(int(self.out("lock", "p", "--", "printenv", "HENGE_FENCING_TOKEN")), token)
        holder.send_signal(signal.SIGCONT)
        self.assertEqual(holder.wait(WAIT_S), LOST)
        self.assertIn("the lock is lost", holder.stderr.read())
        self.assertRaises(ProcessLookupError, os.kill, command, 0)

    def test_a_command_dies_with_its_holder(self):
        holder = self.start("lock", "d", "--", "sh", "-c", HOLD)
        holder.stdout.readline()
        holder.kill()
        self.assertEqual(holder.communicate(timeout=WAIT_S)[0], "")

    def test_an_observer_sees_the_leader_come_and_go(self):
        observer = self.start("elect", "e", "--observe")
        self.assertEqual(observer.stdout.readline(), "none\n")
        leader = self.start("elect", "e", "--value", "ada")
        self.assertEqual(observer.stdout.readline(), f"leader\tada\t{leader.stdout.readline()}")
        leader.terminate()
        self.assertEqual(observer.stdout.readline(), "none\n")

    def test_a_watch_prints_one_line_for_each_change(self):
        self.out("put", "w/a", "two\nlines")
        watch = self.start("watch", "--prefix", "w/", "--count", "2")
        self.assertEqual(watch.stdout.readline(), "put\tw/a\ttwo\\nlines\n")
        self.out("delete", "w/a")
        self.assertEqual(watch.communicate(timeout=WAIT_S), ("delete\tw/a\n", ""))
        self.assertEqual(watch.returncode, 0)


class CopiesTest(unittest.TestCase):
    def setUp(self):
        self.nodes = started(self.enterContext)
        self.nodes.henge("-b", "b", "put", "kept", "value", "--ttl", "1h")
        self.nodes.henge("-b", "b", "incr", "count", "--by", "7")
        self.nodes.henge("-b", "b", "put", "gone", "value")
        self.nodes.henge("-b", "b", "delete", "gone")

    @staticmethod
    def values(nodes, bucket):
        lines = map(json.loads, nodes.henge("-b", bucket, "export").splitlines())
        return {line["key"]: (line["value"], line["expires_at_ms"] > 0) for line in lines}

    def test_an_export_goes_into_both_kinds(self):
        exported = self.nodes.henge("-b", "b", "export")
        self.nodes.henge("bucket", "create", "c", "--kind", "linearizable")
        for bucket in ("c", "default"):
            self.nodes.henge("-b", bucket, "import", text=exported)
            self.assertEqual(self.values(self.nodes, bucket), {"kept": ("value", True), "count": ("7", False)})
        self.assertEqual(self.nodes.henge("-b", "c", "incr", "count"), "8\n")

    def test_a_backup_opens_in_a_new_cluster_and_versions_go_on(self):
        before = self.nodes.json("-b", "b", "get", "count")["version"]
        self.nodes.henge("backup", "create", "one")
        other = self.enterContext(Nodes(PROGRAMS, self.enterContext(tempfile.TemporaryDirectory()), 3, token="other"))
        shutil.copytree(*(os.path.join(nodes.folder, "backups") for nodes in (self.nodes, other)), dirs_exist_ok=True)
        other.start()
        other.converge()
        other.henge("backup", "restore", "one")
        self.assertEqual(self.values(other, "b"), {"kept": ("value", True), "count": ("7", False)})
        added = other.json("-b", "b", "incr", "count")
        self.assertEqual(added["number"], 8)
        self.assertGreater(added["version"], before)

    def test_a_merge_of_a_backup_undoes_no_later_write(self):
        self.nodes.henge("backup", "create", "one")
        self.nodes.henge("-b", "b", "incr", "count")
        self.nodes.henge("-b", "b", "delete", "kept")
        self.nodes.henge("backup", "restore", "one", "--merge")
        self.assertEqual(self.values(self.nodes, "b"), {"count": ("8", False)})


if __name__ == "__main__":
    unittest.main()
