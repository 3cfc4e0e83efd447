"""An event that may be a warning and has no explanation is caught, and so is an explanation of no event."""

import unittest

from support import TreeCase

from checks import events

GUIDE = """\
    #include "node/guide/event_guide.h"
    constexpr EventRow kRows[] = {{"StoreFailed", Severity::kAlarm, "The disk is gone.", "Replace it."},
                                  {"PeerLate", Severity::kWarning, "A member is slow.", "Wait."}};
    """
KNOWN = """\
    void A() {
      tracer.Event(Severity::kAlarm, "StoreFailed", {{"why", Text()}});
      tracer.Event(late ? Severity::kWarning : Severity::kInfo, "PeerLate", {});
      tracer.Event(Severity::kInfo, "Started", {});
    }
    """


class EventsTest(TreeCase):
    def setUp(self):
        super().setUp()
        self.plant({events.GUIDE: GUIDE, "storage/records/known.cc": KNOWN})

    def assert_unexplained(self, name, code):
        self.assert_caught("storage/records/planted.cc", f"void B() {{\n  {code}\n}}\n", "event-guide", f"the event {name} ", line=2)

    def test_each_way_to_write_an_event_is_seen(self):
        self.assert_unexplained("DiskSlow", 'tracer_.Event(Severity::kWarning, "DiskSlow", {{"ms", uint64_t{5}}});')
        self.assert_unexplained("DiskSlow", 'tracer_.Event(severity, "DiskSlow", {});')
        self.assert_unexplained("DiskSlow", 'tracer_.Event(bad ? Severity::kError : Severity::kInfo, "DiskSlow", {});')
        self.assert_unexplained("DiskGone", 'Event(f(a, b) ? Severity::kError : Severity::kInfo, x ? "PeerLate" : "DiskGone", {});')
        self.assert_unexplained("StartRefused", 'FormatLogLine(format, Now(), Severity::kError, node, "StartRefused", {});')

    def test_a_name_in_a_variable_may_be_any_of_the_file(self):
        self.assert_unexplained("DiskSlow", 'Say("DiskSlow"); } void Say(const char* name) { tracer.Event(severity, name, {});')

    def test_quiet_events_and_declarations_need_no_row(self):
        self.assert_clean({"storage/records/ok.cc": 'void C() { tracer.Event(Severity::kDebug, "Looked", {}); }\n',
                           "core/runtime/tracer.h": "#pragma once\nvoid Event(Severity severity, std::string_view event);\n",
                           "tests/unit/ok_test.cc": 'void D() { tracer.Event(Severity::kAlarm, "Planted", {}); }\n'})

    def test_a_row_without_an_event_or_with_another_level_is_caught(self):
        self.assert_clean()
        self.plant({events.GUIDE: GUIDE.replace("PeerLate", "PeerEarly")})
        self.assertIn("no code writes the event PeerEarly", self.run_check().stdout)
        self.plant({events.GUIDE: GUIDE.replace("kAlarm", "kError")})
        self.assertIn("the event StoreFailed is never kError, only kAlarm", self.run_check().stdout)


if __name__ == "__main__":
    unittest.main()
