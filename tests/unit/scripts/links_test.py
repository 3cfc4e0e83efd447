"""A page that points to nothing is caught: a link, an anchor, a file, a command; and a page that no index names."""

import unittest

from support import TreeCase

from checks import links

PAGE = "docs/guide/planted.md"
INDEX = ("# Index\n\n[planted](guide/planted.md), [other](guide/other.md#two-words) [commands](reference/cli.md), "
         "[settings](reference/configuration.md)\n")


class LinksTest(TreeCase):
    def setUp(self):
        super().setUp()
        self.plant({links.INDEX: INDEX, PAGE: "", links.COMMANDS: "## henge put\n\n  --ttl DURATION  --help\n",
                    links.SETTINGS: "| `log.file` | |\n",
                    "docs/guide/other.md": "# Other\n\n## Two `words`\n\n## Again\n\n## Again\n\n```sh\n# no heading\n```\n"})

    def assert_broken(self, text, *words, line=1):
        self.assert_clean()
        self.plant({PAGE: text})
        result = self.run_check()
        self.assertEqual(result.returncode, 1, f"not caught: {text}")
        self.assertIn(f"{PAGE}:{line}: [link]", result.stdout)
        for word in words:
            self.assertIn(word, result.stdout)
        self.plant({PAGE: ""})

    def test_links_and_anchors_must_lead_somewhere(self):
        self.assert_broken("first\n[x](gone.md)\n", "no docs/guide/gone.md", line=2)
        self.assert_broken("[x](../../core/gone.h)\n", "no core/gone.h")
        self.assert_broken("[x](other.md#two-worlds)\n", "no heading for #two-worlds")
        self.assert_broken("[x](other.md#no-heading)\n", "#no-heading")
        self.assert_broken("[x](other.md#again-2)\n", "#again-2")
        self.assert_broken("# Here\n\n[x](#there)\n", "#there", line=3)

    def test_files_in_backticks_must_exist(self):
        self.assert_broken("`core/model/ring/gone.h`\n", "no core/model/ring/gone.h")
        self.assert_broken("`scripts/gone --all`\n", "no scripts/gone")
        self.assert_broken("`gone.md`\n", "no page gone.md")

    def test_commands_must_exist(self):
        self.assert_broken("```sh\nhenge putt a b\n```\n", "no command 'putt'", line=2)
        self.assert_broken("Type `henge putt a b`.\n", "no command 'putt'")

    def test_excerpts_must_be_in_their_source(self):
        text = "<!-- from: core/model/ring/ring.h -->\n```cpp\nint {}();\n```\n"
        self.assert_clean({PAGE: text.format("Partitions")})
        self.plant({PAGE: ""})
        self.assert_broken(text.format("Portions"), "core/model/ring/ring.h has no such lines")

    def test_options_must_exist(self):
        self.assert_broken("```sh\nhenge put a b --tll 5s\n```\n", "henge has no option --tll", line=2)
        self.assert_broken("`henged --log-fil x`\n", "henged has no option --log-fil")

    def test_pages_that_other_files_name_must_exist(self):
        for path in ("core/model/ring/ring.h", "deploy/alerts.yml", "scripts/planted.py"):
            with self.subTest(path):
                self.plant({path: "#pragma once\n// see docs/guide/other.md#two-words\n"})
                self.assertEqual(self.run_check().stdout, "")
                self.plant({path: "#pragma once\n// see docs/guide/other.md#three-words\n"})
                self.assertIn(f"{path}:2: [link] docs/guide/other.md has no heading for #three-words", self.run_check().stdout)
                self.plant({path: "#pragma once\n"})

    def test_the_index_names_each_page(self):
        for directory in ("guide", "reference", "reference/sdks", "internals"):
            with self.subTest(directory):
                self.assert_caught(f"docs/{directory}/lonely.md", "# Lonely\n", "index", "has no link")
        self.assert_clean({"docs/internals/design/0099-later.md": "# Later\n"})

    def test_a_page_lies_in_one_of_three_directories(self):
        self.assert_caught("docs/lonely.md", "# Lonely\n", "index", "move this page")

    def test_a_name_without_its_directory_must_lead_to_a_page(self):
        self.assert_clean({"core/model/ring/help.cc": 'auto help = "See cli.md.";\n'})
        self.assert_caught("core/model/ring/planted.cc", 'auto help = "See gone.md.";\n', "link", "no page gone.md")

    def test_what_is_there_passes(self):
        self.assert_clean({PAGE: """\
            # Here

            [a](other.md), [b](other.md#two-words), [c](#here), [d](../../core/model/ring/ring.h), [e](other.md#again-1) and
            [f](https://example.org/x.md#y). `core/model/ring/ring.h`, `core/model/ring/ring`, `core/model/*/ring.h`, `other.md`,
            `cli.md`, `/etc/henge/henge.toml`, `data/n1`, `[x](gone.md)`, `henge put a b`, `henge --help`, `build/bin/henge put`,
            `henge put --ttl 5s x -- --y`, `henged --log-file x --check-config`.

            ```text
            [x](gone.md)
            ```
            """})


if __name__ == "__main__":
    unittest.main()
