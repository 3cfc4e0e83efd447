"""What the measurements in scripts/ compute from the reports of henge bench."""

import json
import sys
import unittest

from support import SCRIPTS

sys.path.insert(0, SCRIPTS)
from perf import figures, processes, ycsb  # noqa: E402


def latencies(usual, slowest):
    """Of a stage in which one request in twenty is slower than usual."""
    return {"min": usual, "p50": usual, "p90": usual, "p95": usual, "p99": slowest, "p99.9": slowest, "max": slowest}


class PercentileOfAllTest(unittest.TestCase):
    def test_a_single_stage_keeps_its_percentiles(self):
        stage = {"min": 1, "p50": 2, "p90": 4, "p95": 8, "p99": 16, "p99.9": 32, "max": 64}
        for percent, expected in ((50, 2), (90, 4), (99, 16)):
            self.assertAlmostEqual(figures.percentile_of_all([stage], percent), expected)

    def test_a_slow_stage_counts_by_its_requests(self):
        calm, slow = latencies(1, 1), latencies(10, 10)
        self.assertAlmostEqual(figures.percentile_of_all([calm, slow, calm], 50), 1)
        self.assertAlmostEqual(figures.percentile_of_all([calm, slow, calm], 99), 10)

    def test_a_few_slow_requests_of_one_stage_are_few_of_all(self):
        calm, rough = latencies(1, 1), latencies(1, 50)
        self.assertAlmostEqual(figures.percentile_of_all([rough], 99), 50)
        self.assertAlmostEqual(figures.percentile_of_all([calm] * 9 + [rough], 99), 1)


class YcsbTest(unittest.TestCase):
    def report(self, **counts):
        return json.dumps([{"Operation": name, "Count": str(count), "OPS": str(count / 2), "50th(us)": "1500",
                            "99th(us)": "9000"} for name, count in counts.items()])

    def test_a_read_with_its_update_counts_once_in_the_last_report(self):
        sample = ycsb.sample_of(f"{self.report(TOTAL=5)}\nfinished\n{self.report(TOTAL=150, READ_MODIFY_WRITE=50)}")
        self.assertEqual((round(sample.ops_per_s), sample.p50_ms, sample.p99_ms), (50, 1.5, 9))

    def test_failed_operations_are_no_result(self):
        for output, why in (self.report(TOTAL=9, READ_ERROR=1), "1 times READ_ERROR"), ("refused", "no result"):
            self.assertRaisesRegex(processes.Failure, why, ycsb.sample_of, output)


if __name__ == "__main__":
    unittest.main()
