"""A field with two types in the log is caught; ids that the log writes in one notation pass."""

import unittest

from support import TreeCase

NUMBER = 'void A() {\n  tracer.Event(Severity::kInfo, "Seen", {{"peer", uint64_t{from.value()}}, {"why", Why("a, b)")}});\n}\n'
TEXT = 'void B() {\n  tracer.Event(Severity::kInfo, "Gone",\n               {{"peer", ring.NameOf(from)}});\n}\n'


class LogFieldsTest(TreeCase):
    def test_two_types_under_one_name(self):
        self.plant({"replica/a.cc": NUMBER, "replica/c.cc": NUMBER})
        self.assert_caught("membership/b.cc", TEXT, "log-field", "replica/a.cc", line=3)

    def test_a_clipped_text_is_a_text(self):
        self.plant({"replica/a.cc": NUMBER, "replica/c.cc": NUMBER})
        self.assert_caught("node/peer/b.cc", TEXT.replace("ring.NameOf(from)", "Clipped(need.peer)"), "log-field", line=3)

    def test_ids_with_one_notation_pass(self):
        self.assert_clean({"replica/a.cc": NUMBER, "membership/b.cc": TEXT, "platform/runtime/log_line.h":
                           '#pragma once\ninline constexpr std::string_view kMemberFields[] = {"by",\n  "peer"};\n'})

    def test_expressions_that_do_not_show_their_type_pass(self):
        self.assert_clean({"replica/a.cc": NUMBER, "membership/b.cc": TEXT.replace("ring.NameOf(from)", "from")})


if __name__ == "__main__":
    unittest.main()
