"""A page that doesn't tell the truth fails the test that follows it."""

import os
import tempfile
import textwrap
import unittest
from contextlib import redirect_stdout
from io import StringIO

import follow
import page


def steps(text):
    return page.steps_of(textwrap.dedent(text), "planted.md")


class FollowTest(unittest.TestCase):
    def follow(self, text, rewrite=False):
        """(whether the page is true, what the command says, the page afterwards)."""
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "planted.md")
            with open(path, "w", encoding="utf-8") as file:
                file.write(textwrap.dedent(text))
            said = StringIO()
            with redirect_stdout(said):
                true = follow.follow(path, rewrite)
            with open(path, encoding="utf-8") as file:
                return true, said.getvalue(), file.read()

    def assert_true(self, text):
        true, said, _ = self.follow(text)
        self.assertTrue(true, said)

    def assert_wrong(self, text, *words):
        true, said, _ = self.follow(text)
        self.assertFalse(true, said)
        for word in words:
            self.assertIn(word, said)

    def test_a_true_page_passes_and_keeps_its_state(self):
        self.assert_true("""\
            ```sh
            name=world
            say() { echo "hello $1"; }
            ```

            ```console
            $ say $name
            hello world
            $ false
            $ echo $?
            1
            ```
            """)

    def test_another_output_is_named_with_its_command(self):
        self.assert_wrong("```console\n$ echo one; echo two\none\n```\n", "planted.md:2:", "echo one; echo two", "two")
        self.assert_wrong("```console\n$ echo one\none\ntwo\n```\n", "planted.md:2:")

    def test_commands_to_copy_must_succeed(self):
        self.assert_true("```sh\necho whatever\n```\n")
        self.assert_wrong("```sh\necho before\nls /no/such/folder\n```\n", "fail with status 2", "before")

    def test_what_varies_may_vary_and_nothing_else(self):
        text = '<!-- test: varies [0-9]+ s -->\n```console\n$ echo "up 12 s, {}"\nup 7 s, well\n```\n'
        self.assert_true(text.format("well"))
        self.assert_wrong(text.format("ill"), "ill")

    def test_programs_see_a_terminal(self):
        self.assert_true("```console\n$ test -t 1 && echo yes\nyes\n```\n")

    def test_a_program_that_keeps_running_is_ended_with_the_page(self):
        text = ("<!-- test: keeps running -->\n```console\n$ echo ready; sleep 61.25\n{}\n```\n\n"
                "```console\n$ pgrep -cf 'sleep 61[.]25'\n1\n```\n")
        self.assert_true(text.format("ready"))
        with os.popen("pgrep -cf 'sleep 61[.]25 *$'") as left:
            self.assertEqual(left.read().strip(), "0")
        self.assert_wrong("<!-- test: keeps running -->\n```console\n$ echo over\nover\n...\nnever\n```\n", "instead of running on")

    def test_what_comes_soon_is_awaited(self):
        self.assert_true("```sh\n(sleep 0.3; touch there) &\n```\n\n<!-- test: soon -->\n```console\n$ ls there 2>&-\nthere\n```\n")

    def test_rewriting_puts_the_truth_into_the_page(self):
        wrong = "Text.\n\n```console\n$ echo one\nwrong\nlines\n$ echo two\ntwo\n```\n\n```text\nwrong\n```\n"
        _, _, after = self.follow(wrong, rewrite=True)
        self.assertEqual(after, wrong.replace("wrong\nlines", "one"))

    def test_no_block_is_left_out_unseen(self):
        for text in ("```\nhenge get x\n```\n", "```console\nno prompt\n```\n", "<!-- test: tomorrow -->\n```sh\nx\n```\n"):
            with self.subTest(text), self.assertRaises(page.PageError):
                steps(text)
        self.assertEqual(steps("<!-- test: not run: it takes an hour -->\n```sh\nx\n```\n"), [])


class MatchTest(unittest.TestCase):
    def test_dots_stand_for_any_lines(self):
        for shown, printed, same in ((["a", "...", "c"], ["a", "b", "b", "c"], True), (["...", "c"], ["c"], True),
                                     (["a", "..."], ["a"], True), (["a", "...", "c"], ["a", "b"], False),
                                     (["...", "b", "c"], ["b", "b", "c"], True), (["..."], [], True), ([], ["a"], False)):
            with self.subTest(shown=shown, printed=printed):
                self.assertEqual(page.matches(shown, printed), same)

    def test_the_width_of_columns_does_not_count(self):
        self.assertTrue(page.matches(["NAME  SIZE"], ["NAME       SIZE "]))


if __name__ == "__main__":
    unittest.main()
