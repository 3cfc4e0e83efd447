"""scripts/dev/lint finds the faults planted in a new file, and skips the files that older_files.txt names."""

import contextlib
import importlib.machinery
import importlib.util
import io
import json
import os
import shutil
import subprocess
import tempfile
import unittest
from unittest import mock

from support import SCRIPTS, TOP

from checks import new_files


def load(name):
    loader = importlib.machinery.SourceFileLoader(name, os.path.join(SCRIPTS, "dev", name))
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader(name, loader))
    loader.exec_module(module)
    return module


LINT = load("lint")
TIDY = load("tidy")
UNTYPED = "def twice(n):\n    return 2 * n\n"
BAD_NAME = "inline int F() { int CamelLocal = 1; return CamelLocal; }\n"


class LintTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        LINT.install()

    def setUp(self):
        self.top = os.path.realpath(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["git", "init", "--quiet", self.top], check=True)
        for name in (".ruff.toml", ".mypy.ini", ".clang-tidy", ".gitignore"):
            shutil.copy(os.path.join(TOP, name), self.top)
        self.older()

    def write(self, path, text):
        path = os.path.join(self.top, path)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def older(self, *paths):
        self.write(new_files.OLDER_FILES, "# a comment\n" + "".join(f"{path}\n" for path in paths))

    def test_each_tool_judges_a_file_only_while_it_is_new(self):
        for tool, path, text in (("ruff", "tests/a_test.py", "import os\n"),
                                 ("ruff", "scripts/b", "#!/usr/bin/env python3\nimport os\n"),
                                 ("mypy", "scripts/c.py", UNTYPED),
                                 ("shellcheck", "scripts/d", "#!/usr/bin/env bash\nrm $1\n"),
                                 ("shellcheck", "tests/e.sh", "#!/bin/sh\nrm $1\n")):
            with self.subTest(path):
                planted = self.write(path, text)
                self.assertEqual(LINT.lint(self.top, [tool]), 1)
                self.older(path)
                self.assertEqual(LINT.lint(self.top, [tool]), 0)
                os.remove(planted)
                self.older()

    def test_tests_need_no_annotations(self):
        self.write("tests/a_test.py", UNTYPED)
        self.assertEqual(LINT.lint(self.top, ["mypy"]), 0)

    def test_a_new_file_may_call_an_older_one_without_annotations(self):
        self.write("scripts/perf/__init__.py", UNTYPED)
        self.write("scripts/new.py", "import perf\n\nperf.twice(1)\n")
        self.older("scripts/perf/__init__.py")
        self.assertEqual(LINT.lint(self.top, ["mypy"]), 0)

    def test_a_moved_file_must_stay_on_the_list(self):
        self.older("scripts/moved.py")
        with contextlib.redirect_stdout(io.StringIO()) as said:
            self.assertEqual(LINT.lint(self.top, []), 1)
        self.assertIn("there is no scripts/moved.py", said.getvalue())

    def tidy(self, *sources, with_tests=True):
        """Runs the clang-tidy check for a build that compiles `sources` as one unit. Returns its status and output."""
        return self.tidy_units([(sources, "")], with_tests)

    def tidy_units(self, units, with_tests=True):
        """The same for several units, each a pair of its sources and its flags."""
        commands = []
        for number, (sources, flags) in enumerate(units):
            unit = self.write(f"build/unity_{number}_cxx.cxx",
                              "".join(f'#include "{self.top}/{path}"\n' for path in sources))
            commands.append({"directory": self.top, "file": unit,
                             "command": f"c++ -std=c++20 -I{self.top} {flags} -o {number}.o -c {unit}"})
        self.write("build/compile_commands.json", json.dumps(commands))
        with mock.patch.object(TIDY, "TOP", self.top), contextlib.redirect_stdout(io.StringIO()) as said:
            return TIDY.tidy_new(os.path.join(self.top, "build"), 1, with_tests), said.getvalue()

    def test_tidy_judges_a_new_test_but_not_the_older_header_that_it_includes(self):
        self.write("core/old.h", BAD_NAME)
        self.older("core/old.h")
        self.write("tests/new_test.cc", '#include "core/old.h"\n')
        self.assertEqual(self.tidy("tests/new_test.cc"), (0, ""))
        self.write("tests/new_test.cc", BAD_NAME)
        status, said = self.tidy("tests/new_test.cc")
        self.assertEqual(status, 1)
        self.assertIn("tests/new_test.cc:1:", said)

    def test_tidy_judges_a_new_header_that_only_older_files_include(self):
        self.write("core/new.h", BAD_NAME)
        self.write("core/old.h", '#include "core/new.h"\n')
        self.write("core/old.cc", '#include "core/old.h"\n')
        self.older("core/old.h", "core/old.cc")
        status, said = self.tidy("core/old.cc")
        self.assertEqual(status, 1)
        self.assertIn("core/new.h:1:", said)

    def test_tidy_of_the_product_leaves_out_tests_and_older_files(self):
        sources = ("core/old.cc", "core/new.cc", "tests/new_test.cc")
        self.write("core/old.cc", BAD_NAME)
        self.write("core/new.cc", "")
        self.write("tests/new_test.cc", BAD_NAME)
        self.older("core/old.cc")
        self.assertEqual(self.tidy(*sources, with_tests=False), (0, ""))
        self.write("core/new.cc", BAD_NAME)
        self.assertIn("core/new.cc:1:", self.tidy(*sources, with_tests=False)[1])

    def test_tidy_judges_units_of_the_same_flags_in_one_run(self):
        self.write("core/a.cc", BAD_NAME)
        self.write("core/b.cc", BAD_NAME.replace("F()", "G()"))
        with mock.patch.object(TIDY, "run_one", wraps=TIDY.run_one) as run_one:
            status, said = self.tidy_units([(["core/a.cc"], ""), (["core/b.cc"], "")])
        self.assertEqual((status, run_one.call_count), (1, 1))
        self.assertIn("core/a.cc:1:", said)
        self.assertIn("core/b.cc:1:", said)

    def test_tidy_judges_each_unit_with_its_own_flags(self):
        self.write("core/a.cc", "")
        self.write("core/b.cc", f"#ifdef OF_B\n{BAD_NAME}#endif\n")
        status, said = self.tidy_units([(["core/a.cc"], ""), (["core/b.cc"], "-DOF_B")])
        self.assertEqual(status, 1)
        self.assertIn("core/b.cc:2:", said)

    def test_tidy_lets_two_units_define_the_same_name(self):
        units = [(["core/a.cc"], ""), (["core/b.cc"], "")]
        constant = "constexpr int kBytesMax = 1;\n"
        self.write("core/a.cc", constant)
        self.write("core/b.cc", constant)
        self.assertEqual(self.tidy_units(units), (0, ""))
        for fault in (BAD_NAME, "this is no program\n"):
            with self.subTest(fault):
                self.write("core/b.cc", constant + fault)
                status, said = self.tidy_units(units)
                self.assertEqual(status, 1)
                self.assertIn("core/b.cc:2:", said)
                self.assertNotIn("redefinition", said)

    def test_tidy_refuses_a_new_file_that_nothing_compiles(self):
        self.write("core/forgotten.cc", "")
        self.assertEqual(self.tidy()[0], 2)


if __name__ == "__main__":
    unittest.main()
