"""The examples of each earlier release are built unchanged against the installed SDK, and run on a node."""

import os
import shutil
import subprocess
import tempfile
import unittest

from pinned import BUILD, EARLIER, GOLDEN, PROGRAMS, TOP
from releases.nodes import Nodes

PYTHON = os.path.join(TOP, "tests/integration/python/interpreter")
PROJECT = """\
cmake_minimum_required(VERSION 3.25)
project(examples LANGUAGES CXX)
add_subdirectory({examples}/quickstart quickstart)
add_subdirectory({examples}/sessions sessions)
"""
QUICKSTART_SAYS = "greeting is on 1 disks\ncart:\nmilk\ntea\n100 of 100 items read back\ngreeting is gone\n"
CLIENT_SAYS = "in conflict: milk tea\nmerged: milk and tea\nfound: python:cart\nleft: 0\n"


def run(*command, **variables):
    done = subprocess.run(command, capture_output=True, text=True, check=False, env={**os.environ, **variables})
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(command)} ended with {done.returncode}:\n{done.stdout}\n{done.stderr}")
    return done.stdout


class ExamplesTest(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def node(self, release):
        nodes = self.enterContext(Nodes(PROGRAMS, os.path.join(self.folder, "nodes", release), 1))
        nodes.start()
        return nodes.endpoints

    def test_the_programs_in_cpp(self):
        prefix = os.path.join(self.folder, "prefix")
        run("cmake", "--install", BUILD, "--prefix", prefix, "--component", "henge_sdk")
        sanitizer = os.environ.get("SANITIZER")
        flags = [f"-DCMAKE_CXX_FLAGS=-fsanitize={sanitizer}"] if sanitizer else []
        for release in EARLIER:
            with self.subTest(release):
                project = os.path.join(self.folder, release)
                os.mkdir(project)
                with open(os.path.join(project, "CMakeLists.txt"), "w", encoding="utf-8") as file:
                    file.write(PROJECT.format(examples=os.path.join(GOLDEN, release, "examples")))
                built = os.path.join(project, "build")
                run("cmake", "-S", project, "-B", built, "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={prefix}", *flags)
                run("cmake", "--build", built, "-j", "2")
                address = self.node(release)
                self.assertEqual(run(os.path.join(built, "quickstart/quickstart"), address), QUICKSTART_SAYS)
                sessions = os.path.join(built, "sessions/sessions")
                key = run(sessions, "begin", "ada", HENGE_ENDPOINTS=address).strip()
                run(sessions, "set", key, "theme", "dark", HENGE_ENDPOINTS=address)
                self.assertEqual(run(sessions, "show", key, HENGE_ENDPOINTS=address), "theme: dark\nuser: ada\n")
                run(sessions, "end", key, HENGE_ENDPOINTS=address)

    def test_the_programs_in_python(self):
        run("protoc", "-I", f"{TOP}/proto", f"--python_out={self.folder}", f"--grpc_out={self.folder}",
            f"--plugin=protoc-gen-grpc={shutil.which('grpc_python_plugin')}", "henge/v1/client.proto", "henge/v1/admin.proto")
        for release in EARLIER:
            with self.subTest(release):
                address = self.node(release)
                examples = os.path.join(GOLDEN, release, "examples")
                self.assertEqual(run(PYTHON, "-B", f"{examples}/client.py", address, PYTHONPATH=self.folder), CLIENT_SAYS)
                self.assertEqual(run(PYTHON, "-B", f"{examples}/routing.py", address, "key", PYTHONPATH=self.folder),
                                 f"key: {address}\n")


if __name__ == "__main__":
    unittest.main()
