"""Each declaration, option, setting, event, route, metric and field of an earlier release is still there."""

import os
import re
import tempfile
import unittest

from pinned import EARLIER, GOLDEN, PRESENT, PROGRAMS, TOP, read
from releases import interface


class InterfaceTest(unittest.TestCase):
    def test_nothing_of_an_earlier_release_is_missing(self):
        with tempfile.TemporaryDirectory() as folder:
            present = interface.describe(TOP, PROGRAMS, folder)
        for release in EARLIER:
            with self.subTest(release):
                lines = read(GOLDEN, release, "interface").splitlines()
                self.assertGreater(len(lines), 1000)
                self.assertEqual("\n".join(line for line in lines if line not in present), "")

    def test_a_declaration_counts_with_its_scope_and_without_its_default(self):
        code = "namespace n { struct A { int x = 1; Millis y{2}; enum class E { kA, kB = 2 } e; }; " \
               "class B { public: int F(A a = {}) const { return 1; } private: int z_; }; }"
        self.assertEqual(list(interface.declarations(code, "a.h", with_values=False)),
                         ["a.h A: int x", "a.h A: Millis y", "a.h A E: kA", "a.h A E: kB = 2", "a.h A: e",
                          "a.h B: int F(A a = {}) const"])


class VersionTest(unittest.TestCase):
    def test_the_release_before_is_the_last_one_that_is_pinned(self):
        self.assertEqual(EARLIER[:3], ["0.1", "0.2", "0.3"])
        self.assertEqual(read(GOLDEN, "previous_release").split()[0], EARLIER[-1])

    def test_all_places_name_the_present_release(self):
        for path, pattern in (("deploy/Dockerfile", r"ARG VERSION=(\d+\.\d+)"),
                              ("deploy/kubernetes/henge.yaml", r"image: henge:(\d+\.\d+)"),
                              ("deploy/helm/Chart.yaml", r"(?m)^(?:version|appVersion): (\d+\.\d+)"),
                              ("client/python/src/henge/__init__.py", r'__version__ = "(\d+\.\d+)'),
                              ("client/examples/quickstart/CMakeLists.txt", r"find_package\(henge (\S+)"),
                              ("client/examples/sessions/CMakeLists.txt", r"find_package\(henge (\S+)")):
            self.assertEqual(set(re.findall(pattern, read(TOP, path))), {PRESENT}, path)
        for program in ("henge", "henged"):
            self.assertIn(f"{program} {PRESENT}.", interface.output_of(os.path.join(PROGRAMS, program), "--version"))


if __name__ == "__main__":
    unittest.main()
