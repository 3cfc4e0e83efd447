"""Runs `henge` in a directory of its own, with a TMPDIR in which no other demo can be found."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(TOP / "scripts"))
from perf import processes  # noqa: E402

BUILD = Path(os.environ.get("BUILD_FOLDER", TOP / "build"))
HENGE = BUILD / "bin/henge"
TIMEOUT_S = 500


def operation(second, op, model="values", key="k", **fields):
    return {"client": 1, "start": second * 10**6, "end": second * 10**6 + 500, "model": model, "key": key, "op": op,
            "outcome": "ok", **fields}


def text_of(*lines, **header):
    return "".join(json.dumps(line) + "\n" for line in ({"henge_history": 1, **header}, *lines, {"complete": True}))


class ChaosCase(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        # This path is too long for the address of a socket, and needs quoting in a shell.
        self.scratch = self.folder / ("it's a $TMPDIR " + "x" * 100)
        self.scratch.mkdir()
        self.settings = {"cwd": self.folder, "text": True, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE,
                         "env": {**processes.environment(), "TMPDIR": str(self.scratch)}}

    def henge(self, *arguments, status=0, stdin=""):
        done = subprocess.run([HENGE, *arguments], input=stdin, timeout=TIMEOUT_S, check=False, **self.settings)
        if status is not None:
            self.assertEqual(done.returncode, status, done.stderr + done.stdout)
        return done

    def document(self, *arguments, **options):
        return json.loads(self.henge("chaos", *arguments, "-o", "json", **options).stdout)

    def start(self, *arguments):
        process = self.enterContext(subprocess.Popen([HENGE, *arguments], stdin=subprocess.DEVNULL, **self.settings))
        self.addCleanup(process.terminate)
        return process

    def await_that(self, what, condition):
        processes.wait_until(condition, None, what, 60)
