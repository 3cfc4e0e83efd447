"""The end of .ci/run repeats what failed, since the log before it may be cut."""

import os
import subprocess
import tempfile
import unittest

from support import SCRIPTS


def repeated(function, log):
    """What a function of scripts/lib/lib.sh makes of a log."""
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
        file.write(log)
        file.flush()
        command = ["bash", "-c", '. "$1"; "$2" "$3"', "bash", os.path.join(SCRIPTS, "lib/lib.sh"), function, file.name]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def seed_with_violation(number):
    return (f"seed {number}: 1 violation(s)\n  options: nodes=3\n  I1: key k{number} is lost\n"
            f"  reproduce: henge-sim --seed {number} --verbose\n")


SWEEP = """ninja: no work to do.
{seeds}2000 of 2000 seeds in 300.0 s: 6.7 seeds/s on 2 jobs
coverage marks, and how many seeds hit each:
  H2  MintWithoutHistory            10  a coordinator replaced versions of which it had no record
  H3  HistoryByHint                  0  a hint and the record that it reached knew nothing of each other
seeds with violations: 2, not deterministic: 0, crashed: 0
"""


class FailedSeedsTest(unittest.TestCase):
    def test_each_seed_is_there_with_its_violations_and_its_command(self):
        seeds = seed_with_violation(7) + "seed 20: not deterministic: fingerprints 1 and 2\n" + seed_with_violation(31)
        self.assertEqual(repeated("failed_seeds", SWEEP.format(seeds=seeds)).splitlines(), [
            "    seed 7: 1 violation(s)", "      I1: key k7 is lost", "      reproduce: henge-sim --seed 7 --verbose",
            "    seed 20: not deterministic: fingerprints 1 and 2",
            "    seed 31: 1 violation(s)", "      I1: key k31 is lost", "      reproduce: henge-sim --seed 31 --verbose"])

    def test_a_clean_sweep_adds_nothing(self):
        self.assertEqual(repeated("failed_seeds", SWEEP.format(seeds="")), "")

    def test_a_hazard_that_was_missed_is_named_if_the_sweep_failed_for_it(self):
        log = SWEEP.format(seeds="") + "1 hazards were not reached: run more seeds, or add a provocation\n"
        self.assertRegex(repeated("failed_seeds", log), r"^ +H3 +HistoryByHint +0 .*\n$")

    def test_many_seeds_are_cut(self):
        lines = repeated("failed_seeds", SWEEP.format(seeds="".join(map(seed_with_violation, range(100))))).splitlines()
        self.assertEqual(len(lines), 41)
        self.assertEqual(lines[-1], "    and 260 more lines, in the output of the stage")


class FailedTestsTest(unittest.TestCase):
    def test_the_output_of_a_failed_test_is_there(self):
        log = ("1/2 Test  #1: core_test ........   Passed    0.10 sec\n"
               "2/2 Test  #2: ring_test ........***Failed    0.20 sec\nring_test.cc:7: Failure\n\n"
               "50% tests passed, 1 tests failed out of 2\n")
        self.assertEqual(repeated("failed_tests", log).split("\n")[1:3], ["    ring_test.cc:7: Failure", "    "])


class SummaryTest(unittest.TestCase):
    LOG = ("".join(f"{n}/8 Test #{n}: Suite.Case{n} ...{'***Failed' if n == 3 else '   Passed'}  0.10 sec\n"
                   for n in range(1, 8)) +
           "8/8 Test #8: Suite.Case8 ...***Skipped  0.10 sec\n\n88% tests passed, 1 tests failed out of 8\n\n"
           "Label Time Summary:\nunit = 0.80 sec*proc (8 tests)\n\nTotal Test time (real) = 0.90 sec\n\n"
           "The following tests did not run:\n\t  8 - Suite.Case8 (Skipped)\n\n"
           "The following tests FAILED:\n\t  3 - Suite.Case3 (Failed)\n")

    def test_the_summary_names_what_failed_and_what_did_not_run_but_nothing_that_passed(self):
        said = repeated("test_summary", self.LOG)
        self.assertEqual(len(said.splitlines()), 6)
        for part in ("1 tests failed out of 8", "Suite.Case8 (Skipped)", "Suite.Case3 (Failed)"):
            self.assertIn(part, said)


if __name__ == "__main__":
    unittest.main()
