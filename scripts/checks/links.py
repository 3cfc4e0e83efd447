"""What the pages name is there: links, files, excerpts, commands and options. And the index names each page."""

import glob
import os
import re

from .tree import SOURCE_FOLDERS, Finding

INDEX = "docs/README.md"
COMMANDS = "docs/reference/cli.md"  # has a heading for each command of `henge`, and all its options
SETTINGS = "docs/reference/configuration.md"  # has a row for each setting of `henged`, which is an option too
# The index links each page of these directories. The design notes have numbers instead.
INDEXED = ("docs/guide/", "docs/reference/", "docs/internals/")
NOTES = "docs/internals/design/"
HISTORY = "CHANGELOG.md"  # may name files that are gone
# A start of the Compose clusters writes these.
WRITTEN = ("deploy/.env", "deploy/.env.sites", "deploy/keys", "deploy/keys-east", "deploy/keys-west")

_FENCE = re.compile(r"^(```).*?^\1", re.M | re.S)
_CODE = re.compile(r"`([^`\n]+)`")
_LINK = re.compile(r"\[[^\]\n]*\]\(([^()\s]+)\)")
_HEADING = re.compile(r"^#{1,6} +(.+?) *$", re.M)
_PAGE = re.compile(r"\bdocs/[\w./-]+\.md(?:#[\w-]+)?")
_FOLDERS = (*SOURCE_FOLDERS, "cmake", "deploy", "docs", "scripts", ".ci")
# A block that a page takes from a source.
_EXCERPT = re.compile(r"^<!-- from: (\S+) -->\n```\w*\n(.*?)^```", re.M | re.S)
_PATH = re.compile(r"(?:%s)/[\w./*-]*" % "|".join(map(re.escape, _FOLDERS)))
_PAGE_NAME = re.compile(r"[\w-]+\.md")
_BARE_PAGE = re.compile(r"(?<![\w./*-])[\w-]+\.md\b")
_COMMAND = re.compile(r"(?:^|[`$(|;&]|sudo |do )\s*(?:[\w./]+/)?(henged?)((?: [^\n`|;&#]*)?)(?=[\n`|;&#])", re.M)
_OPTION = re.compile(r"(?<![\w-])--[a-z][a-z-]+")
_ACTIONS = {"--config", "--help", "--version", "--check-config", "--print-config", "--print-reference", "--print-events",
            "--print-errors"}


def _blank(match):
    return re.sub(r"[^\n]", " ", match.group(0))


def _slug(heading):
    """The anchor that Git hosts give a heading."""
    text = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading).lower()
    return re.sub(r"[^\w\- ]", "", text).replace(" ", "-")


def anchors(text):
    """The anchors of a page. A heading that comes again gets a number."""
    found, counts = set(), {}
    for heading in _HEADING.findall(_FENCE.sub(_blank, text)):
        slug = _slug(heading)
        count = counts[slug] = counts.get(slug, -1) + 1
        found.add(f"{slug}-{count}" if count else slug)
    return found


class _Tree:
    """The files under `root`, and the anchors of its pages."""

    def __init__(self, root, pages):
        self._root, self._pages, self._anchors = root, pages, {}
        self.page_names = {os.path.basename(page) for page in pages}

    def lacks(self, path, anchor=""):
        """What is missing, as a text; empty if the file and its anchor are there."""
        if not glob.glob(os.path.join(self._root, path)):
            return f"there is no {path}"
        if not anchor:
            return ""
        if path not in self._anchors:
            self._anchors[path] = anchors(self._pages.get(path, ""))
        return "" if anchor in self._anchors[path] else f"{path} has no heading for #{anchor}"


def _check_links(page, text, tree):
    prose = _CODE.sub(_blank, _FENCE.sub(_blank, text))
    for link in _LINK.finditer(prose):
        target, _, anchor = link.group(1).partition("#")
        if "://" in target or target.startswith("mailto:"):
            continue
        path = os.path.normpath(os.path.join(os.path.dirname(page), target)) if target else page
        if missing := tree.lacks(path, anchor):
            yield link.start(), f"{missing}: fix the link"


def _check_files(text, tree):
    for code in _CODE.finditer(_FENCE.sub(_blank, text)):
        word = code.group(1).split()[0].removeprefix("./")
        if _PAGE_NAME.fullmatch(word):
            if word not in tree.page_names:
                yield code.start(), f"there is no page {word}: name one that exists"
        elif word in WRITTEN:
            continue
        # A header and its source may be named as one.
        elif _PATH.fullmatch(word) and (missing := tree.lacks(word)) and tree.lacks(f"{word}.h"):
            yield code.start(), f"{missing}: name a file that exists"


def _check_excerpts(text, sources):
    for excerpt in _EXCERPT.finditer(text):
        source = sources.get(excerpt.group(1))
        if source is None or excerpt.group(2) not in source.text:
            yield excerpt.start(), f"{excerpt.group(1)} has no such lines: copy them anew"


def _check_commands(text, pages):
    """The words after `henge` and `henged`, by the pages that the programs have written."""
    told, settings = pages.get(COMMANDS, ""), pages.get(SETTINGS, "")
    commands = set(re.findall(r"^## henge ([\w-]+)$", told, re.M))
    options = {"henge": set(_OPTION.findall(told)),
               "henged": {"--" + re.sub("[._]", "-", name) for name in re.findall(r"^\| `([\w.]+)`", settings, re.M)}}
    for call in _COMMAND.finditer(text):
        program, words = call.group(1), call.group(2).split(" -- ")[0]
        command = re.match(r" ([a-z][a-z-]+)", words)
        if program == "henge" and commands and command and command.group(1) not in commands:
            yield call.start(1), f"henge has no command '{command.group(1)}': {COMMANDS} has all"
        for option in _OPTION.findall(words) if options[program] else ():
            if option not in options[program] | _ACTIONS:
                yield call.start(1), f"{program} has no option {option}: {COMMANDS if program == 'henge' else SETTINGS} has all"


def _other_files(root):
    """The files of deploy/, whose comments and annotations name pages."""
    for base, _, names in os.walk(os.path.join(root, "deploy")):
        for name in names:
            with open(os.path.join(base, name), encoding="utf-8") as file:
                yield os.path.relpath(os.path.join(base, name), root), file.read()


def _check_mentions(text, tree):
    for mention in _PAGE.finditer(text):
        path, _, anchor = mention.group(0).partition("#")
        if missing := tree.lacks(path, anchor):
            yield mention.start(), f"{missing}: name a page that exists"


def _check_bare_names(text, tree):
    for name in _BARE_PAGE.finditer(text):
        if name.group(0) not in tree.page_names:
            yield name.start(), f"there is no page {name.group(0)}: name one that exists"


def _check_index(pages):
    index = pages.get(INDEX)
    if index is None:
        return
    linked = {os.path.normpath(os.path.join("docs", target.partition("#")[0])) for target in _LINK.findall(index)}
    for page in sorted(pages):
        if not page.startswith("docs/") or page.startswith(NOTES) or page == INDEX:
            continue
        if not page.startswith(INDEXED):
            yield Finding(page, 1, "index", f"move this page into one of {', '.join(INDEXED)}")
        elif page not in linked:
            yield Finding(page, 1, "index", f"{INDEX} has no link to this page: add one")


def check(sources, documents, root):
    pages = {path: text for path, text in documents.items() if path.endswith(".md")}
    tree = _Tree(root, pages)
    for page, text in pages.items():
        found = [*_check_links(page, text, tree), *_check_excerpts(text, sources)]
        if page != HISTORY:
            found += [*_check_files(text, tree), *_check_commands(text, pages)]
        for offset, message in found:
            yield Finding(page, text.count("\n", 0, offset) + 1, "link", message)
    # The texts of the code name pages too. The tests of the checks name planted ones, and golden files those of their release.
    others = {path: source.text for path, source in sources.items()}
    others |= {path: text for path, text in documents.items() if not path.endswith(".md")}
    others |= dict(_other_files(root))
    for path, text in others.items():
        if not path.startswith(("tests/unit/scripts/", "tests/integration/docs/", "tests/golden/0.")):
            for offset, message in (*_check_mentions(text, tree), *_check_bare_names(text, tree)):
                yield Finding(path, text.count("\n", 0, offset) + 1, "link", message)
    yield from _check_index(pages)
