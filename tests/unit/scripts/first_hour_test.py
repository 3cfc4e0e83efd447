"""Tests the scripts behind the README's first commands: system checks, progress, build targets and skipped tests."""

import contextlib
import io
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from support import SCRIPTS, TOP

sys.path.insert(0, os.path.join(SCRIPTS, "lib"))

import build_progress
import suite
from progress import Progress


class SetupTest(unittest.TestCase):
    def setup_on(self, release):
        with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
            print(release, file=file, flush=True)
            return subprocess.run([os.path.join(SCRIPTS, "setup"), "--check"], capture_output=True, text=True,
                                  env={**os.environ, "OS_RELEASE": file.name}, check=False)

    def test_a_system_that_cannot_build_gets_the_command_of_a_container(self):
        for release in ("ID=fedora VERSION_ID=42", "ID=debian VERSION_ID=11", "ID=ubuntu VERSION_ID=22.04", "",
                        "ID=linuxmint ID_LIKE='ubuntu debian' VERSION_ID=21.3 UBUNTU_CODENAME=jammy"):
            done = self.setup_on(release)
            self.assertEqual(done.returncode, 1, release)
            self.assertIn("docker run", done.stderr)

    def test_a_newer_relative_may_try_and_is_told_so(self):
        for release, is_tested in (("ID=debian VERSION_ID=12", True), ("ID=debian VERSION_ID=13", True),
                                   ("ID=debian", False), ("ID=ubuntu ID_LIKE=debian VERSION_ID=24.04", False)):
            done = self.setup_on(release)
            self.assertEqual((done.returncode, done.stderr == ""), (0, is_tested), release)


class ProgressTest(unittest.TestCase):
    def test_the_time_left_follows_the_costs_and_failures_show_at_once(self):
        times = []
        progress = Progress("tests", [("a.one", 1), ("a.two", 1), ("a.three", 1), ("long", 9)], 2, lambda: sum(times))
        self.assertEqual(progress.line(30), "  0 of 4 tests after 30 s")
        with contextlib.redirect_stdout(io.StringIO()) as said:
            for line in ("1/4 Test #1: a.one ....   Passed  30.5 sec", "2/4 Test #2: a.two ...***Timeout 89 sec",
                         "3/4 Test #3: a.three ..***Skipped 0.5 sec", "    Start 4: long"):
                suite.follow(line, progress, times)
        self.assertEqual(said.getvalue(), "  failed: a.two\n")
        self.assertEqual(progress.line(60), "  3 of 4 tests after 60 s, about 3 min left")
        self.assertIn("about 120 s left", progress.line(120), "the last test has been running for a minute")

    def test_a_failed_build_shows_its_error(self):
        build = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (build / "build.ninja").write_text("rule fail\n  command = echo no$$((1+1)); false\n"
                                           "build broken: fail\nbuild build.ninja: phony\n")
        with contextlib.redirect_stdout(io.StringIO()) as said:
            self.assertEqual(build_progress.main(build, "1", ["broken"]), 1)
        self.assertIn("no2", said.getvalue())


class QuickBuildTest(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.top / "build/bin").mkdir(parents=True)

    def preset(self):
        script = f'. {SCRIPTS}/lib/lib.sh && cd "{self.top}" && present_preset'
        return subprocess.check_output(["bash", "-c", script], text=True).strip()

    def test_the_demo_and_the_tests_keep_an_optimised_build(self):
        self.assertEqual(self.preset(), "quick")
        for kind in "Quick", "Release":
            (self.top / "build/CMakeCache.txt").write_text(f"CMAKE_BUILD_TYPE:STRING={kind}\n")
            self.assertEqual(self.preset(), kind.lower())

    def test_a_benchmark_refuses_the_quick_build(self):
        henged = self.top / "build/bin/henged"
        henged.write_text("#!/bin/sh\necho This is a quick build\n")
        henged.chmod(0o755)
        done = subprocess.run([os.path.join(SCRIPTS, "measure/reaping"), "--build", self.top / "build"],
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("run scripts/build all", done.stderr)


class SuiteTest(unittest.TestCase):
    def test_a_pattern_needs_only_the_programs_of_its_tests(self):
        sources = {"a": "TEST(Tally,\n Counts) {}",
                   "b": "TEST_P(Seeds, Hold) {} INSTANTIATE_TEST_SUITE_P(Few, Seeds, x);"}
        programs = {name: list(suite.names_in_source(text)) for name, text in sources.items()}
        listed = ["a_NOT_BUILT", "resp.cluster", "check.tree", "check.link_base", "Few/Seeds.Hold/large"]
        for pattern, targets in (("Tally", {"a"}), ("^Few/Seeds.Hold/3$", {"b"}), ("large", {"b"}), ("BUILT", set()),
                                 ("Counts|resp", {"a", "script_test_programs"}),
                                 ("check", {"build.ninja", "linktest_base"})):
            self.assertEqual(suite.targets_for(pattern, programs, listed), targets, pattern)

    def test_each_skip_has_its_reason(self):
        log = ("a.cc:7: Skipped\nno mounts\n[  SKIPPED ] Name.Waits (0 ms)\n"
               "test_a (__main__.Files.test_a) ... ok\ntest_b (__main__.Files.test_b) ... skipped 'only root'\n")
        self.assertEqual(suite.skips_in(log), ["Name.Waits: no mounts", "Files.test_b: only root"])

    def test_each_slow_test_of_googletest_exists(self):
        tests = Path(TOP, "tests")
        names = {name for path in tests.rglob("*.cc") for name in suite.names_in_source(path.read_text("utf-8"))}
        listed = [line.split()[1] for line in (tests / "slow/tests.txt").read_text().splitlines() if line[0] != "#"]
        stems = [re.sub(r"(\.\w+/)\w+$", r"\1", name) for name in listed if name[0].isupper()]
        self.assertEqual([name for name in stems if name not in names], [])


if __name__ == "__main__":
    unittest.main()
