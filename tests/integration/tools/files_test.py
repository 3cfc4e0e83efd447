"""Files, pipes, paths and completion on real processes, as people use them."""

import gzip
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from terminal import TerminalProgram

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
PROGRAMS = os.path.join(os.environ.get("BUILD_FOLDER", os.path.join(TOP, "build")), "bin")
sys.path.insert(0, os.path.join(TOP, "scripts"))
from perf import processes  # noqa: E402
from releases.nodes import Nodes  # noqa: E402

NOBODY = 65534
# Root ignores the mode of a file unless it loses these two capabilities.
WITHOUT_OVERRIDE = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []


def records(keys, value="v"):
    return "".join(json.dumps({"key": key, "value": value}) + "\n" for key in keys)


class ClusterTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(Nodes(PROGRAMS, cls.enterClassContext(tempfile.TemporaryDirectory()), 3))
        cls.nodes.start()
        cls.nodes.converge()

    def setUp(self):
        self.bucket = self.id().rsplit(".", 1)[1][5:40].replace("_", "-").strip("-")
        self.nodes.henge("bucket", "create", self.bucket)

    def henge(self, *arguments, text=""):
        return self.nodes.henge("-b", self.bucket, *arguments, text=text)

    def test_a_cursor_goes_on_behind_a_deleted_key(self):
        self.henge("import", text=records(f"k{i}" for i in range(10)))
        keys = self.henge("scan").split()
        first = self.nodes.attempt("-b", self.bucket, "scan", "--limit", "3")
        self.henge("delete", keys[2])
        self.assertEqual(self.henge("scan", "--cursor", first.stderr.split()[-1]).split(), keys[3:])

    def test_a_resumed_export_in_gzip_has_each_row_once(self):
        self.henge("import", text=records(f"k{i}" for i in range(10)))
        keys = self.henge("scan").split()
        export = ("export", "out.csv.gz", "--format", "csv", "--resume-file", "position")
        self.henge(*export, "--limit", "3")
        self.henge("delete", keys[2])
        self.henge(*export)
        rows = gzip.decompress(pathlib.Path(self.nodes.folder, "out.csv.gz").read_bytes()).decode("utf-8-sig").split()
        self.assertEqual([row.split(",")[0] for row in rows], ["key", *keys])
        self.henge("import", "out.csv.gz")
        self.henge("verify", "out.csv.gz")

    def test_head_ends_a_listing_quietly(self):
        self.henge("import", text=records((f"{i:0200}" for i in range(2000)), "v" * 200))
        for command in ("export", "scan"):
            done = subprocess.run(["bash", "-c", '"$@" | head -1; echo "${PIPESTATUS[0]}"', "bash",
                                   *self.nodes.command("-b", self.bucket, command)],
                                  capture_output=True, text=True, check=True)
            self.assertEqual((done.stderr, done.stdout.splitlines()[1:]), ("", ["141"]))

    def test_of_two_backups_one_wins_and_the_other_names_it(self):
        self.henge("import", text=records(f"k{i}" for i in range(100)))
        for turn in range(3):
            names = [f"a{turn}", f"b{turn}"]
            runs = [subprocess.Popen(self.nodes.command("backup", "create", name), stdout=subprocess.DEVNULL,
                                     stderr=subprocess.PIPE, text=True) for name in names]
            errors = [run.communicate()[1] for run in runs]
            made = [name for name, run in zip(names, runs, strict=True) if run.returncode == 0]
            listed = [backup["name"] for backup in self.nodes.json("backup", "list") if backup["name"] in names]
            self.assertEqual(listed, made)
            self.assertTrue(made, errors)
            if len(made) == 1:  # If both commands succeeded, they did not overlap, and there is no refusal to check.
                self.assertIn(f"busy with backup {made[0]}", "".join(errors))


class PathsTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.started = processes.Processes()
        self.addCleanup(self.started.stop)

    def command(self, *arguments, program=f"{PROGRAMS}/henged"):
        ports = [f"--{port}-listen=127.0.0.1:0" for port in ("client", "peer", "admin")]
        return [program, *ports, "--ready-file", "ready", *arguments]

    def refusal(self, command, **options):
        done = subprocess.run(command, cwd=self.directory, capture_output=True, text=True, check=False, timeout=60,
                              **options)
        self.assertNotEqual(done.returncode, 0)
        return done.stderr

    def start(self, command):
        """Starts a node, and returns its client address."""
        self.started.start(command, str(self.directory / "log"), cwd=self.directory)
        ready = self.directory / "ready"
        processes.wait_until(ready.exists, self.started, "the node", 60)
        return dict(line.split("=") for line in ready.read_text().split())["client"]

    def test_a_shells_notation_is_refused_unless_the_directory_is_there(self):
        for path in ("~/henge", "$HOME/henge", "data/${USER}", "%APPDATA%/henge", '"data"'):
            (self.directory / "henge.toml").write_text(f"data_dir = '{path}'\n")
            self.assertIn("only a shell understands", self.refusal(self.command("--config", "henge.toml")))
        self.assertEqual(os.listdir(self.directory), ["henge.toml"])
        (self.directory / "~").mkdir()
        self.start(self.command("--data-dir", "~/henge"))
        self.started.stop()
        self.assertIn("PathTakenLiterally", (self.directory / "log").read_text())

    def test_the_command_finds_the_home_directory(self):
        home = self.directory / "home"
        subprocess.run([f"{PROGRAMS}/henge", "pki", "init", "--dir=~/pki"], cwd=self.directory, env={"HOME": str(home)},
                       capture_output=True, check=True)
        self.assertEqual(os.listdir(self.directory), ["home"])
        self.assertTrue((home / "pki" / "peers-ca.crt").exists())

    def test_an_unreadable_directory_hides_no_backup(self):
        (self.directory / "backups" / "theirs").mkdir(parents=True)
        (self.directory / "backups" / "theirs").chmod(0)
        address = self.start([*WITHOUT_OVERRIDE, *self.command("--data-dir", "data", "--backup-dir", "backups")])

        def backup(*arguments):
            return subprocess.run([f"{PROGRAMS}/henge", "-e", address, "backup", *arguments], capture_output=True,
                                  text=True, check=False)
        self.assertEqual(backup("create", "ours").returncode, 0)
        listed = backup("list", "-o", "json")
        self.assertEqual([entry["name"] for entry in json.loads(listed.stdout)], ["ours"])
        self.assertIn("backups/theirs: Permission denied", listed.stderr)
        self.assertIn("Permission denied", backup("delete", "theirs", "--yes").stderr)
        self.assertEqual(backup("delete", "ours", "--yes").returncode, 0)
        self.assertEqual(os.listdir(self.directory / "backups"), ["theirs"])

    @unittest.skipUnless(os.geteuid() == 0, "only root can start a node as two users")
    def test_files_of_a_start_as_root_are_named_with_the_command_that_helps(self):
        program = shutil.copy(f"{PROGRAMS}/henged", self.directory)  # The user `nobody` can run this copy.
        command = self.command("--data-dir", "my data", program=program)
        as_nobody = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups", *command]
        os.chown(self.directory, NOBODY, NOBODY)
        for start in (as_nobody, command):
            self.start(start)
            self.started.stop()
            (self.directory / "ready").unlink(missing_ok=True)
        self.assertIn("RootWritesOthersData", (self.directory / "log").read_text())
        said = self.refusal(as_nobody)
        self.assertRegex(said, r"belong to root.*data/CURRENT")
        chown = "chown -R nobody: 'my data'"
        self.assertIn(chown, said)
        subprocess.run(["sh", "-c", chown], cwd=self.directory, check=True)
        self.start(as_nobody)


class CompletionTest(unittest.TestCase):
    def test_bash_completes_what_people_type(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "my files").mkdir()
        (directory / "my files" / "day one.csv").touch()
        (directory / "my notes").touch()
        (directory / "at:noon").touch()
        bash = TerminalProgram([shutil.which("bash"), "--norc", "--noprofile"],
                               {"PATH": f"{PROGRAMS}:/usr/bin:/bin", "TERM": "dumb", "HOME": str(directory),
                                "INPUTRC": os.devnull}, columns=200)
        self.addCleanup(bash.hang_up)
        bash.type("cd; source <(henge completion bash); henge() { printf '<%s>' \"$@\"; echo; }; echo re''ady\n")
        bash.await_text("ready")
        for typed, words in (("-e 127.0.0.1:7400 sta\t", "<-e><127.0.0.1:7400><status>"),
                             ("--endpoint=a:1 cluster comm\t--wa\t", "<--endpoint=a:1><cluster><commit><--wait>"),
                             ("get k --output=js\t", "<get><k><--output=json>"),
                             ("import my\\ f\t\t", "<import><my files/day one.csv>"),
                             ("import 'my n\t", "<import><my notes>"),
                             ("import ~/my\\ n\t", f"<import><{directory}/my notes>"),
                             ("import at:n\t", "<import><at:noon>"),
                             ("export --resume-file=my\\ n\t", "<export><--resume-file=my notes>"),
                             ("pki init --dir my\t", "<pki><init><--dir><my files/>"),
                             ("cluster upgrade fi\t", "<cluster><upgrade><finish>")):
            bash.type(f"henge {typed}\necho do''ne\n")
            self.assertIn(words + "\r\n", bash.await_text("done"))


if __name__ == "__main__":
    unittest.main(verbosity=2)  # This verbosity names each skipped test and its reason.
