"""A field of a Protobuf message without a comment is caught."""

import unittest

from support import TreeCase

PATH = "proto/henge/v1/planted.proto"
MESSAGE = """\
    // What a node says.
    message Reply {{
      uint64 id = 1;  // of the request
      // Where to go on.
      bytes cursor = 2;
      {field}
    }}
    enum Kind {{
      KIND_NONE = 0;
    }}
    """


class ProtoFieldsTest(TreeCase):
    def assert_silent(self, field, name):
        self.assert_caught(PATH, MESSAGE.format(field=field), "proto-field", f"the field {name} has no comment", line=6)

    def test_a_field_without_a_comment_is_caught(self):
        self.assert_silent("bool done = 3;", "done")
        self.assert_silent("optional uint64 age_ms = 12;  //", "age_ms")
        self.assert_silent("repeated Reply.Part parts = 3 [deprecated = true];", "parts")
        self.assert_silent("map<string, uint64> counts = 3;", "counts")

    def test_a_comment_may_stand_above_or_behind(self):
        for field in ("bool done = 3;  // no page follows", "// No page follows.\n      bool done = 3;", "reserved 3;"):
            with self.subTest(field):
                self.assert_clean({PATH: MESSAGE.format(field=field)})


if __name__ == "__main__":
    unittest.main()
