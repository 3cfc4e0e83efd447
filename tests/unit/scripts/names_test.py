"""Two headers that define one qualified name are caught; code that only looks like that passes."""

import unittest

from support import TreeCase


class NamesTest(TreeCase):
    def test_two_types_under_one_name(self):
        self.plant({"core/base/a.h": "#pragma once\nnamespace henge {\nenum class Outcome { kA };\n}\n"})
        self.assert_caught("storage/records/b.h", "#pragma once\nnamespace henge {\nstruct Outcome {\n  int x;\n};\n}\n",
                           "one-definition", "henge::Outcome", "a namespace of its own", line=3)

    def test_an_inline_namespace_keeps_names_apart(self):
        self.plant({"node/shards/a.h": "#pragma once\nnamespace henge {\nstruct Outcome {};\n}\n"})
        self.assert_clean({"client/b.h": "#pragma once\nnamespace henge::inline v0 {\nstruct Outcome {};\n}\n"})

    def test_what_is_no_second_definition(self):
        self.plant({"node/shards/a.h": "#pragma once\nnamespace henge {\nclass Node {\n  struct Part {};\n};\ntemplate <class T>\n"
                                "struct Box {};\n}\n"})
        for text in ("class Node;", "struct Node::Part {\n};", "struct Other { struct Node {}; };",
                     "template <>\nstruct Box<int> {};", "template <class Node>\nclass List {};",
                     "void Use(class Node& node);", "namespace inner {\nclass Node {};\n}"):
            with self.subTest(text):
                self.assert_clean({"node/shards/b.h": f"#pragma once\nnamespace henge {{\n{text}\n}}\n"})


if __name__ == "__main__":
    unittest.main()
