"""Checks that the SDK of one language still has each declaration of the earlier releases.

Usage: interface_test.py LANGUAGE
"""

import subprocess
import sys
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
TOP = HERE.parents[2]
LANGUAGE = sys.argv.pop(1)


class InterfaceTest(unittest.TestCase):
    def test_nothing_of_an_earlier_release_is_missing(self) -> None:
        golden = TOP / "tests/golden"
        pinned = sorted(golden.glob(f"*/interface-{LANGUAGE}"))
        self.assertIn((golden / "previous_release").read_text().split()[0], [file.parent.name for file in pinned])
        present = set(subprocess.check_output([HERE / LANGUAGE / "sdk", "interface", TOP], text=True).splitlines())
        for file in pinned:
            with self.subTest(file.parent.name):
                lines = file.read_text().splitlines()
                self.assertGreater(len(lines), 100)
                if missing := [line for line in lines if line not in present]:
                    self.fail("programs may use these declarations, so keep them beside the new ones:\n"
                              + "\n".join(missing))


if __name__ == "__main__":
    unittest.main()
