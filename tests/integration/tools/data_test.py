"""Export, import, restore and the shell on real nodes, where a mistake would lose data or bring some back."""

import gzip
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
PROGRAMS = os.path.join(os.environ.get("BUILD_FOLDER", os.path.join(TOP, "build")), "bin")
sys.path.insert(0, os.path.join(TOP, "scripts"))
from releases.nodes import Nodes  # noqa: E402

LINE = '{"key":"key","value":"value","expires_at_ms":0}\n'


def started(context, size):
    nodes = context(Nodes(PROGRAMS, context(tempfile.TemporaryDirectory()), size))
    nodes.start()
    nodes.converge()
    return nodes


class OutputTest(unittest.TestCase):
    """The links are the test's own, so that a faulty program can't replace one in /dev."""

    @classmethod
    def setUpClass(cls):
        cls.nodes = started(cls.enterClassContext, 1)
        cls.nodes.henge("put", "key", "value")

    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def shell(self, script, *before):
        """Runs `script`, in which "$@" is henge, and returns its output."""
        done = subprocess.run([*before, "sh", "-ec", script, "sh", *self.nodes.command()], cwd=self.folder,
                              capture_output=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_an_export_through_a_descriptor_keeps_what_the_file_held(self):
        self.assertEqual(self.shell('''ln -s /proc/self/fd/1 stdout; ln -s /proc/self/fd fd; echo old >all
            "$@" export stdout -o json >>all
            "$@" export fd/3 3>>all
            { "$@" export fd/3; echo end >&3; } 3>new
            cat all new; readlink stdout''').decode(), f"old\n{LINE * 3}end\n/proc/self/fd/1\n")

    def test_a_bundle_on_standard_output_is_only_the_archive(self):
        self.assertIn(b"README.txt", gzip.decompress(self.shell('ln -s /proc/self/fd/1 stdout; "$@" debug bundle stdout')))

    def test_a_token_goes_through_a_descriptor(self):
        lines = self.shell('ln -s /proc/self/fd/3 out; "$1" access token ada --file out 3>token >said; cat token')
        self.assertRegex(lines, rb"^\S{20,}\n$")

    def test_a_resume_file_behind_a_link_is_removed_in_place_of_the_link(self):
        script = 'ln -s position link; "$@" export out --resume-file link; "$@" import out --resume-file link; ls'
        self.assertEqual(self.shell(script), b"link\nout\n")

    def test_a_certificate_is_written_behind_its_link(self):
        self.shell('''"$1" pki init --dir .; mkdir real; ln -s real/crt ada.crt; "$1" pki issue ada --client --dir .
            test -L ada.crt; grep CERTIFICATE real/crt''')

    def test_files_that_are_mounted_are_written(self):
        unshare = ("unshare", "--map-root-user", "--mount")
        if subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("this system gives the test no mounts of its own")
        self.assertEqual(self.shell('''mkdir closed; touch position kept out closed/out; echo old >one; echo old >two
            mount --bind -o ro closed closed; mount --bind one out; mount --bind two closed/out; mount --bind kept position
            "$@" export out --resume-file position; "$@" export closed/out
            cat one two kept; ls | grep -c partial || true''', *unshare).decode(), f"{LINE * 2}0\n")


class RestoreTest(unittest.TestCase):
    def test_a_merge_leaves_dropped_buckets_out_and_can_be_repeated(self):
        nodes = started(self.enterContext, 1)
        for bucket in ("gone", "anew"):
            nodes.henge("bucket", "create", bucket)
            nodes.henge("put", "-b", bucket, "key", "old")
        nodes.henge("put", "key", "kept")
        nodes.henge("backup", "create", "b")
        for bucket in ("gone", "anew"):
            nodes.henge("bucket", "drop", bucket, "--yes")
        nodes.henge("bucket", "create", "anew")
        for _ in range(2):
            done = nodes.attempt("backup", "restore", "b", "--merge", "-o", "json")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(sorted(nodes.henge("bucket", "list", "-o", "raw").split()), ["anew", "default"])
            self.assertEqual(nodes.henge("export", "-b", "anew"), "")
            self.assertEqual(sorted(json.loads(done.stdout)["buckets_left_out"]), ["anew", "gone"])
            self.assertIn("bucket gone was dropped since the backup", done.stderr)
        self.assertEqual(nodes.json("backup", "restore", "b", "--merge", "--into", "gone")["buckets_created"], ["gone"])
        self.assertEqual(nodes.henge("get", "-b", "gone", "key", "-o", "raw"), "old")
        nodes.henge("backup", "restore", "b", "--merge")


class ImportTest(unittest.TestCase):
    def test_all_records_are_written_while_two_of_five_nodes_are_down(self):
        nodes = started(self.enterContext, 5)
        nodes.henge("import", "--format", "tsv", text="".join(f"k{i}\told\n" for i in range(200)))
        nodes.converge()
        nodes.stop("n4")
        nodes.stop("n5")
        lines = "".join(f"k{i}\tnew\n" for i in range(200))
        report = json.loads(nodes.henge("import", "--format", "tsv", "-o", "json", text=lines))
        self.assertEqual(report["written"], 200)
        self.assertEqual(report["unread"], 0, "one owner is enough for a read")
        nodes.henge("bench", "--keys", "50", "--read-share", "0", "--ops", "20", "--warm-up", "0", "-t", "2s")
        nodes.start("n4", "n5")
        nodes.converge()
        nodes.henge("verify", "--format", "tsv", "-c", "all", text=lines)


class ShellTest(unittest.TestCase):
    def test_it_does_not_follow_its_address_into_another_cluster(self):
        ours = started(self.enterContext, 1)
        shell = self.enterContext(subprocess.Popen(ours.command("shell"), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                                   stderr=subprocess.PIPE, text=True))
        print("put key ours", file=shell.stdin, flush=True)
        self.assertNotEqual(shell.stdout.readline(), "")
        ours.stop("n1")
        shutil.rmtree(os.path.join(ours.folder, "n1"))
        ours.token = "another cluster"
        ours.start()
        _, errors = shell.communicate("put key astray\nbucket create astray\n")
        self.assertEqual(errors.count("it belongs to another cluster"), 2, errors)
        self.assertEqual(ours.henge("export"), "")
        self.assertEqual(ours.henge("bucket", "list", "-o", "raw"), "default\n")


if __name__ == "__main__":
    unittest.main(verbosity=2)  # names each skipped test and its reason
