"""henge demo, doctor, debug, top, shell, mget, mdelete and exports of all buckets, on clusters that henge demo starts."""

import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from terminal import TerminalProgram  # noqa: E402

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
BUILD = os.environ.get("BUILD_FOLDER", os.path.join(TOP, "build"))
HENGE = os.path.join(BUILD, "bin", "henge")
HENGED = os.path.join(BUILD, "bin", "henged")
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("HENGE_")}
ESCAPES = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")
SECONDS_MAX = 60


def records_of(export):
    """The lines of an export in order, without the time left of values that expire."""
    with open(export, encoding="utf-8") as lines:
        return sorted(re.sub(r',"time_left_ms":\d+', "", line) for line in lines)


class Demo:
    """A cluster that `henge demo` runs in `folder`."""

    def __init__(self, folder, nodes):
        self.messages = tempfile.TemporaryFile("w+", encoding="utf-8")
        self.process = subprocess.Popen([HENGE, "demo", "-o", "json", "--nodes", str(nodes)], text=True,
                                        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=self.messages,
                                        env={**ENVIRONMENT, "TMPDIR": folder})
        document = ""
        for line in self.process.stdout:
            document += line
            if line == "}\n":
                break
        self.about = json.loads(document)
        self.pids = [node["pid"] for node in self.about["nodes"]]

    def henge(self, *arguments, stdin="", environment=None):
        return subprocess.run([HENGE, *arguments], input=stdin, capture_output=True, text=True, check=False,
                              timeout=SECONDS_MAX,
                              env={**ENVIRONMENT, "HENGE_ENDPOINTS": self.about["endpoints"], **(environment or {})})

    def await_message(self, text):
        deadline = time.monotonic() + SECONDS_MAX
        # The demo writes by the same file position, which a read by offset leaves alone.
        while text not in os.pread(self.messages.fileno(), 1 << 16, 0).decode():
            if time.monotonic() > deadline:
                raise AssertionError(f"the demo doesn't say: {text}")
            time.sleep(0.02)

    def end(self, number=signal.SIGINT):
        self.process.send_signal(number)
        status = self.process.wait(SECONDS_MAX)
        self.process.stdout.close()
        self.messages.seek(0)
        said = self.messages.read()
        self.messages.close()
        return status, said


def runs(pid):
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    return True


def files_of(bundle):
    with tarfile.open(bundle) as archive:
        return {member.name.split("/")[1]: archive.extractfile(member).read().decode() for member in archive}


@contextlib.contextmanager
def secretive_node(folder, secret):
    """A single node whose settings hold a secret; yields its client address."""
    reads, writes = os.pipe()
    node = subprocess.Popen([HENGED, "--data-dir", os.path.join(folder, "data"), "--cluster-token", secret,
                             "--client-listen", "127.0.0.1:0", "--peer-listen", "127.0.0.1:0", "--ready-fd", str(writes),
                             "--log-file", os.path.join(folder, "log")], pass_fds=[writes], env=ENVIRONMENT)
    os.close(writes)
    try:
        with os.fdopen(reads) as ready:
            yield re.search(r"client=(\S+)", ready.read()).group(1)
    finally:
        node.kill()
        node.wait()


class ToolsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = tempfile.TemporaryDirectory()
        cls.demo = Demo(cls.scratch.name, 3)
        cls.henge = cls.demo.henge

    @classmethod
    def tearDownClass(cls):
        cls.demo.end()
        cls.scratch.cleanup()

    def path(self, name):
        return os.path.join(self.scratch.name, name)

    def check(self, done, status=0):
        self.assertEqual(done.returncode, status, f"{done.args}:\n{done.stdout}\n{done.stderr}")
        return done.stdout

    def on_terminal(self, *arguments):
        return TerminalProgram([HENGE, *arguments], {**ENVIRONMENT, "TERM": "xterm", "HOME": self.scratch.name,
                                                     "HENGE_ENDPOINTS": self.demo.about["endpoints"]})

    def test_each_node_of_a_demo_has_a_redis_port(self):
        demo = Demo(self.enterContext(tempfile.TemporaryDirectory()), 2)
        self.addCleanup(demo.end)
        for count, node in enumerate(demo.about["nodes"], 1):
            with socket.create_connection(tuple(node["resp_address"].split(":")), SECONDS_MAX) as connection:
                connection.sendall(b"INCR visits\r\n")
                self.assertEqual(connection.recv(200), b":%d\r\n" % count)

    def test_many_keys_at_once(self):
        for key, value in ("many:1", "one"), ("many:2", "two\nlines"):
            self.check(self.henge("put", key, value))
        self.assertEqual(self.check(self.henge("mget", "many:1", "many:2")), "many:1\tone\nmany:2\ttwo\\nlines\n")
        keys = self.check(self.henge("scan", "--prefix", "many:"))
        self.check(self.henge("mdelete", "-", stdin=keys))
        self.check(self.henge("mget", "many:1"), status=3)

    def test_all_buckets_come_back_with_their_settings(self):
        self.check(self.henge("bucket", "create", "carts", "--ttl", "10d", "--read-quorum", "1"))
        self.check(self.henge("bucket", "create", "last", "--conflict", "lww", "--mode", "strict"))
        self.check(self.henge("put", "-b", "carts", "c", "1"))
        self.check(self.henge("put", "-b", "carts", "c", "2", "--blind"))
        self.check(self.henge("put", "-b", "last", "--escaped", "\\x00", "\\xff"))
        self.check(self.henge("put", "stays", "here"))
        exported, again = self.path("all.jsonl"), self.path("again.jsonl")
        summary = json.loads(self.check(self.henge("export", "--all-buckets", exported, "-o", "json")))
        self.assertTrue(summary["ok"] and summary["done"], summary)
        other = Demo(self.scratch.name, 1)
        try:
            self.check(other.henge("import", exported))
            self.check(other.henge("verify", exported))
            self.check(other.henge("export", "--all-buckets", again))
            self.assertEqual(records_of(exported), records_of(again))
        finally:
            other.end()

    def test_the_doctor_examines_every_member(self):
        done = self.henge("doctor", "-o", "json")
        found = json.loads(done.stdout)
        self.assertEqual((found["members"], found["members_answering"]), (3, 3))
        # Disk and clock are those of the machine that runs the test.
        about_machine = ("the disk", "its clock", "of memory")
        rest = [one for one in found["findings"] if not any(word in one["problem"] for word in about_machine)]
        self.assertEqual(rest, [])
        urgencies = {one["urgency"] for one in found["findings"]}
        self.assertEqual(done.returncode, 2 if "critical" in urgencies else 1 if urgencies else 0)

    def test_without_a_cluster_the_doctor_looks_at_the_machine(self):
        done = self.henge("doctor", "-e", "127.0.0.1:1", "-t", "500ms")
        self.assertEqual(done.returncode, 2)
        self.assertIn("No node answered, so only this machine was checked", done.stdout)
        self.assertIn("Nodes that encrypt answer only with --tls-ca", done.stdout)
        self.assertIn("fix: systemctl start henged", done.stdout)

    def test_top_prints_one_picture_into_a_pipe(self):
        lines = self.check(self.henge("top", "--interval", "200ms")).splitlines()
        self.assertIn("requests/s", lines[0])
        for line in lines[4:7]:
            self.assertIn(line.split()[1], ("serving", "recovering"))
        self.assertLessEqual(max(map(len, lines)), 80)

    def test_top_lives_on_a_terminal(self):
        top = self.on_terminal("top", "--interval", "200ms")
        for frame in top.await_text("requests/s", "q quits").split("\x1b[H"):
            self.assertLessEqual(max(map(len, ESCAPES.sub("", frame).splitlines()), default=0), 80)
        top.resize(40, 10)
        top.await_text("sort by: n name, r requests, l latency, \x1b")
        top.type("nq")
        self.assertEqual(top.wait(), 0)
        self.assertTrue(top.shown.endswith("\x1b[?1049l"), "the terminal is as before")

    def test_the_demo_says_what_it_can_not_start(self):
        for path in "/nowhere/henged", self.scratch.name:
            done = self.henge("demo", "--henged", path)
            self.check(done, status=2)
            self.assertIn(f"{path} is not an executable program", done.stderr)

    def test_the_shell_takes_a_script_as_windows_saves_it(self):
        self.check(self.henge("shell", stdin="\ufeffput windows:key value\r\n"))
        self.assertEqual(self.check(self.henge("get", "windows:key")), "value")

    def test_the_shell_completes_quotes_and_remembers(self):
        shell = self.on_terminal()
        shell.await_text("henge> ")
        shell.type("pu\tshell:key 'two  words'\n")
        shell.await_text("ok: ", "henge> ")
        shell.type("get shell:key\n")
        shell.await_text("two  words", "henge> ")
        shell.type("rubbish\x03get none\n")
        shell.await_text("is not in bucket", "henge> ")
        shell.type("exit\n")
        self.assertEqual(shell.wait(), 3, "as the last command")
        self.assertEqual(os.stat(self.path(".henge_history")).st_mode & 0o077, 0)
        later = self.on_terminal()
        later.await_text("henge> ")
        later.type(4 * "\x1b[A" + "\n")
        later.await_text("ok: ", "henge> ")
        later.type("exit\n")
        self.assertEqual(later.wait(), 0)
        elsewhere = self.on_terminal("-e", "127.0.0.1:1")
        elsewhere.await_text("henge> ")
        elsewhere.type("get none -t 200ms\n")
        elsewhere.await_text("henge:", "henge> ")
        elsewhere.type("exit\n")
        self.assertEqual(elsewhere.wait(), 4)

    def test_no_shell_loses_the_history_of_another_one(self):
        def typed(shell, line):
            shell.await_text("henge> ")
            shell.type(line + "\n")
            shell.await_text("is not in bucket", "henge> ")
        first, second, lost = (self.on_terminal() for _ in range(3))
        typed(first, "get of-the-first")
        typed(second, "get of-the-second")
        typed(lost, "get of-the-lost")
        lost.hang_up()
        for shell in first, second:
            shell.type("exit\n")
            self.assertEqual(shell.wait(), 3, "as the last command")
        with open(self.path(".henge_history"), encoding="utf-8") as lines:
            history = lines.read()
        for whose in "first", "second", "lost":
            self.assertIn(f"of-the-{whose}\n", history)

    def test_a_bundle_holds_no_keys_values_and_secrets(self):
        with secretive_node(self.scratch.name, "planted-token") as address:
            there = {"environment": {"HENGE_ENDPOINTS": address}}
            token = self.path("planted.token")
            with open(token, "w", encoding="utf-8", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
                file.write("planted-credential\n")
            self.check(self.henge("put", "planted-key", "planted-value", **there))
            self.check(self.henge("get", "planted-key", **there))
            bundle = self.path("secretive.tar.gz")
            self.check(self.henge("debug", "bundle", bundle, "--token-file", token, **there))
        files = files_of(bundle)
        self.assertIn("henge_requests_total", files["n1.status.json"])
        self.assertIn('cluster_token = "(set)"', files["n1.settings"])
        self.assertIn("Listening", files["n1.log"])
        for name, text in files.items():
            for secret in "planted-key", "planted-value", "planted-token", "planted-credential":
                self.assertNotIn(secret, text.replace(token, ""), name)


class EndsTest(unittest.TestCase):
    def test_a_node_that_hangs_or_dies_and_the_end_of_the_demo(self):
        with tempfile.TemporaryDirectory() as scratch:
            demo = Demo(scratch, 3)
            folder = demo.about["folder"]
            self.assertTrue(folder.startswith(scratch))
            os.kill(demo.pids[2], signal.SIGSTOP)
            begun = time.monotonic()
            bundle = os.path.join(scratch, "b.tar.gz")
            done = demo.henge("debug", "bundle", bundle, "-t", "2s")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertLess(time.monotonic() - begun, 20)
            self.assertIn("incomplete, as the README.txt in it says: n3", done.stderr)
            self.assertIn("n3 didn't answer", files_of(bundle)["README.txt"])
            os.kill(demo.pids[2], signal.SIGKILL)
            self.assertEqual(demo.henge("put", "k", "v").returncode, 0)
            done = demo.henge("doctor", "-t", "2s")
            self.assertIn(done.returncode, (1, 2))
            self.assertRegex(done.stdout, r"n3: it doesn't answer .*\n +fix: on n3: systemctl restart henged")
            demo.await_message("n3 was killed")
            self.assertEqual(demo.end(), (-signal.SIGINT, "henge: n3 was killed by signal 9\n"))
            self.assertFalse(os.path.exists(folder))
            self.assertFalse(any(runs(pid) for pid in demo.pids))


if __name__ == "__main__":
    unittest.main()
