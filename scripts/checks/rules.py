"""Each protocol rule (P7, T4, S9), hazard (H17) and invariant (I1) that a file names has its row in a table of docs/internals/design."""

import re

from . import rule_index
from .tree import Finding

NOTES = "docs/internals/design/"
RULES = NOTES + "0002-protocol-rules.md"
HAZARDS = NOTES + "0004-hazards-and-invariants.md"
TERMS = NOTES + "0060-linearizable-keys.md"
# These have further rules with the letter T.
TYPES = tuple(NOTES + name for name in (
    "0009-lists-and-equal-replicas.md", "0070-typed-buckets.md", "0072-collections.md", "0073-whole-batches.md",
    "0074-outages.md", "0075-long-jobs.md", "0076-swaps.md", "0077-tablets.md", "0078-splits.md", "0080-caches.md",
    "0081-transactions-and-ranges.md", "0086-messages.md"))
# Letter of the number -> what it numbers, and the page with its table.
TABLES = {"P": ("protocol rule", RULES), "H": ("hazard", HAZARDS), "I": ("invariant", HAZARDS),
          "T": ("rule", TERMS), "S": ("rule", NOTES + "0090-sites.md")}

# One number, or several in a row at the head of a test's name: P8, H39_ACut, I15P16AHint. H264, P2p and 0xP7 are none.
_REFERENCE = re.compile(r"(?<![A-Za-z0-9_])(?:[PHITS][1-9]\d?_?)+(?![a-z0-9])")
_NUMBER = re.compile(r"[PHITS]\d+")
_ROW = re.compile(r"^\|\s*\**([PHITS]\d+)\b", re.M)
_TEST_NAME = re.compile(r"\b\w*TEST\w*\(\s*\w+\s*,\s*(\w+)")


def _rows(documents):
    """The numbers that have a row, each in the page of its letter."""
    pages = [(letter, page) for letter, (_, page) in TABLES.items()] + [("T", page) for page in TYPES]
    return {number for letter, page in pages for number in _ROW.findall(documents.get(page, "")) if number[0] == letter}


def _references(text):
    """Yields (offset, number) of each reference in `text`."""
    for match in _REFERENCE.finditer(text):
        for number in _NUMBER.findall(match.group(0)):
            yield match.start(), number


def _references_in_code(source):
    """As _references, in the comments, literals and test names of a C++ file. Any other P1 in code is an identifier."""
    test_names = {match.start(1) for match in _TEST_NAME.finditer(source.code)}
    for offset, number in _references(source.text):
        if source.code[offset] == " " or offset in test_names:
            yield offset, number


def _check_text(path, text, references, rows):
    for offset, number in references:
        if number not in rows:
            kind, page = TABLES[number[0]]
            yield Finding(path, text.count("\n", 0, offset) + 1, "rules",
                          f"{number} has no row: add the {kind} to the table in {page}, or name the one that is meant")


def _check_stated_once(documents):
    stated = {}
    for letter, number, _, path in rule_index.rows(documents):
        if (letter, number) in stated:
            yield Finding(path, 1, "rules", f"{letter}{number} has a row in {stated[letter, number]} too: state it in one")
        stated[letter, number] = path


def check(sources, documents):
    yield from _check_stated_once(documents)
    rows = _rows(documents)
    for path, source in sources.items():
        yield from _check_text(path, source.text, _references_in_code(source), rows)
    for path, text in documents.items():
        yield from _check_text(path, text, _references(text), rows)
