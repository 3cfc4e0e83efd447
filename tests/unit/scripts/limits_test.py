"""The page of limits is caught if it differs from the code or the settings, or if it lacks a limit."""

import unittest

from support import TreeCase

from checks import limits

HEADER = """\
    #pragma once
    inline constexpr size_t kKeyBytesMax = 4096;
    inline constexpr uint64_t kTtlMsMax = uint64_t{10} * 86'400'000;
    inline constexpr int64_t kEndMsMax = INT64_MAX / 1'000'000;
    """
OPTIONS = """\
    #pragma once
    struct Options {
      int waiting_max = 16384;
      size_t bytes_max = size_t{64} << 20;
      Duration wait_max = std::chrono::minutes(5);
    };
    Counter refused{this, "henge_refused_total", "Refused."};
    """
SETTINGS = "| `limits.queue` | `32MiB` | a size | no | What may wait. |\n| `request.timeout` | `5s` | a time | no | The limit. |\n"
ROWS = [
    "| a key | 4 KiB | `core/base/limits.h kKeyBytesMax` | an error | `henge_refused_total` |",
    "| a TTL | 10 days | `core/base/limits.h kTtlMsMax` | an error | |",
    "| those that wait | 16,384, and 64 MiB | `node/shards/options.h waiting_max`, `node/shards/options.h bytes_max` | an error | |",
    "| a wait | 5 minutes | `node/shards/options.h wait_max` | an error | |",
    "| a queue | 32 MiB for each | `limits.queue` | an error | |",
    "| a request | 5 s | `request.timeout` | an error | |",
    "| open files | the log has it | the system | an error | |",
]


class LimitsTest(TreeCase):
    def setUp(self):
        super().setUp()
        self.plant({"core/base/limits.h": HEADER, "node/shards/options.h": OPTIONS,
                    "docs/README.md": "# Index\n\n[a](reference/limits.md) [b](reference/configuration.md)\n",
                    limits.SETTINGS: SETTINGS})
        self.plant_rows(ROWS)

    def plant_rows(self, rows):
        self.plant({limits.PAGE: "\n".join(["| what | at most | set by | beyond it | shown by |", "|---|---|---|---|---|", *rows, ""])})

    def assert_message(self, old, new, message):
        self.assert_clean()
        self.plant_rows([row.replace(old, new) for row in ROWS])
        result = self.run_check()
        self.assertEqual(result.returncode, 1, f"not caught: {new}")
        self.assertIn(message, result.stdout)
        self.plant_rows(ROWS)

    def test_values_must_be_those_of_the_code(self):
        self.assert_message("4 KiB", "8 KiB", "kKeyBytesMax is 4 KiB")
        self.assert_message("10 days", "110 days", "kTtlMsMax is 10 days")
        self.assert_message("16,384,", "16,384,000,", "waiting_max is 16,384")
        self.assert_message("64 MiB", "64 KiB", "bytes_max is 64 MiB")
        self.assert_message("5 minutes", "5 s", "wait_max is 5 minutes")

    def test_values_must_be_those_of_the_settings(self):
        self.assert_message("32 MiB", "64 MiB", "limits.queue is 32 MiB")
        self.assert_message("5 s", "50 s", "request.timeout is 5 s")

    def test_what_sets_a_limit_must_exist(self):
        self.assert_message("options.h wait_max", "options.h pause_max", "pause_max is neither a setting nor")
        self.assert_message("request.timeout", "request.time", "request.time is neither a setting nor")
        self.assert_message("henge_refused_total", "henge_refusals_total", "no node has the figure henge_refusals_total")

    def test_each_limit_has_a_row(self):
        for place in range(2):
            self.assert_clean()
            self.plant_rows([row for i, row in enumerate(ROWS) if i != place])
            self.assertIn("has no row", self.run_check().stdout)
            self.plant_rows(ROWS)
        self.plant_rows([row for row in ROWS if "limits.queue" not in row])
        self.assertIn("limits.queue has no row", self.run_check().stdout)


if __name__ == "__main__":
    unittest.main()
