"""Files and functions have a size limit."""

import unittest

from support import TreeCase

from checks import sizes, tree


def body(lines):
    return "".join(f"  Step({i});\n" for i in range(lines))


def function(head, lines):
    """A function of exactly `lines` lines."""
    return f"{head} {{\n{body(lines - 2)}}}\n"


class SizesTest(TreeCase):
    def test_a_function_of_seventy_lines_passes_and_one_more_is_caught(self):
        self.assert_clean({"storage/records/ok.cc": function("void Store::Open(int a)", 70)})
        self.assert_caught("storage/records/planted.cc", "int x;\n\n" + function("void Store::Open(int a)", 71), "function-size",
                           "Store::Open", "71 lines", line=3)

    def test_a_file_of_five_hundred_lines_passes_and_one_more_is_caught(self):
        self.assert_clean({"storage/records/ok.cc": "int x;\n" * 500})
        self.assert_caught("storage/records/planted.cc", "int x;\n" * 501, "file-size", "501 lines")


class FunctionsTest(unittest.TestCase):
    """What counts as a function."""

    def names(self, text):
        return [(name, size) for name, _, size in sizes.functions(tree.strip_comments_and_literals(text))]

    def test_methods_inside_classes_and_namespaces(self):
        text = "namespace henge {\nclass A : public B {\n public:\n  int Get() const { return 1; }\n};\n}\n"
        self.assertEqual(self.names(text), [("Get", 1)])

    def test_constructor_with_braced_initialisers(self):
        text = "A::A(int x)\n    : a_(x), b_{x},\n      c_{1} {\n  Go();\n}\nint Next() {\n  return 1;\n}\n"
        self.assertEqual(self.names(text), [("A::A", 5), ("Next", 3)])

    def test_templates_operators_and_trailing_types(self):
        text = ("template <class T>\nT Max(T a) { return a; }\nbool operator<(A a, A b) { return true; }\n"
                "auto F(int a) -> int {\n  return a;\n}\n")
        self.assertEqual(self.names(text), [("Max", 1), ("operator<", 1), ("F", 3)])

    def test_tables_enums_and_lambdas_inside_are_not_functions_of_their_own(self):
        text = ("constexpr int kTable[] = {\n  1,\n};\nenum class E { kA };\n"
                "void F() {\n  auto g = [](int a) {\n    return a;\n  };\n}\n")
        self.assertEqual(self.names(text), [("F", 5)])

    def test_macros_that_open_tests(self):
        self.assertEqual(self.names("TEST(RingTest, Golden) {\n  Go();\n}\n"), [("TEST", 3)])


class DirectorySizeTest(TreeCase):
    def test_forty_files_pass_and_one_more_does_not(self):
        self.assert_clean({f"coordinator/full/{number}.cc": "int x;\n" for number in range(40)})
        self.plant({"coordinator/full/CMakeLists.txt": ""})
        self.assertIn("coordinator/full:1: [directory-size] 41 files", self.run_check().stdout)


if __name__ == "__main__":
    unittest.main()
