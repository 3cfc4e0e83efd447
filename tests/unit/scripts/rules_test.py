"""A reference to a protocol rule, a hazard or an invariant without a row in its table is caught, wherever it stands."""

import unittest

from support import TreeCase

from checks import rules


def number(letter, value):
    """Joins a reference such as P12 at run time, because the check reads this file too."""
    return f"{letter}{value}"


RULE, HAZARD, INVARIANT = number("P", 1), number("H", 2), number("I", 3)
NO_RULE, NO_HAZARD, NO_INVARIANT = number("P", 97), number("H", 98), number("I", 99)

TABLES = {
    rules.RULES: f"# Rules\n\n| rule | |\n|---|---|\n| **{RULE}** merge | joins |\n",
    rules.HAZARDS: f"# Hazards\n\n| **{HAZARD}** | a wiped disk |\n\n| {INVARIANT} | equal replicas |\n",
}


class RulesTest(TreeCase):
    def setUp(self):
        super().setUp()
        self.plant(TABLES)

    def assert_missing(self, path, text, what, page, line):
        self.assert_caught(path, text, "rules", f"{what} has no row", page, line=line)

    def test_a_comment_refers_to_a_rule_without_a_row(self):
        self.assert_missing("coordinator/planted.cc", f"int x;\n// One step ({RULE}, {NO_RULE}).\n", NO_RULE, rules.RULES, 2)

    def test_hazards_and_invariants_have_a_page_of_their_own(self):
        self.assert_missing("tests/sim/planted.cc", f'Report("{NO_INVARIANT}", text);\n', NO_INVARIANT, rules.HAZARDS, 1)
        self.assert_missing("storage/records/planted.h", f"// Torn tails ({NO_HAZARD}).\n#pragma once\n", NO_HAZARD, rules.HAZARDS, 1)

    def test_a_row_counts_in_the_page_of_its_letter_only(self):
        self.plant({rules.RULES: TABLES[rules.RULES] + f"| {NO_HAZARD} | a row in the wrong page |\n"})
        result = self.run_check()
        self.assertEqual(result.returncode, 1)
        self.assertIn(f"{rules.RULES}:6: [rules] {NO_HAZARD} has no row", result.stdout)

    def test_a_rule_is_stated_once(self):
        self.assert_caught("docs/internals/design/0099-later.md", f"| **{RULE}** merge | amended |\n", "rules",
                           "state it in one")

    def test_names_of_tests_hold_references(self):
        for name in (f"{NO_RULE}AMintIsOneStep", f"{NO_HAZARD}_ACutHeals", f"{HAZARD}{NO_RULE}BothAtOnce"):
            with self.subTest(name):
                text = f"TEST(Replica, {name}) {{}}\n"
                self.assert_caught("tests/unit/replica/planted_test.cc", text, "rules", "has no row", line=1)

    def test_pages_wire_definitions_and_scripts_are_read(self):
        for path in ("README.md", "docs/planted.md", "proto/henge/v1/planted.proto", "scripts/planted", "scripts/planted.py"):
            with self.subTest(path):
                self.assert_missing(path, f"first line\n# see {NO_RULE}\n", NO_RULE, rules.RULES, 2)

    def test_a_tree_without_the_tables_has_no_rows(self):
        self.plant({page: "" for page in TABLES})
        self.assert_missing("node/shards/planted.cc", f"// {RULE}\n", RULE, rules.RULES, 1)

    def test_what_only_looks_like_a_reference_passes(self):
        self.assert_clean({"node/shards/ok.cc": f"""\
            // A video in {number("H", 264)}, the curve {number("P", 256)}, an int of 0x{NO_RULE}, {NO_HAZARD}x and p97.
            template <class {NO_HAZARD}, class {NO_RULE}>
            double Percentile() {{ return window.{NO_RULE}(); }}
            """})

    def test_what_has_a_row_passes(self):
        self.assert_clean({"node/shards/ok.cc": f"// {RULE}, {HAZARD}-{HAZARD}, {INVARIANT}.\nTEST(Node, {RULE}{HAZARD}Holds) {{}}\n",
                           "docs/ok.md": f"**{RULE}**, `{HAZARD}` and ({INVARIANT})\n"})


if __name__ == "__main__":
    unittest.main()
