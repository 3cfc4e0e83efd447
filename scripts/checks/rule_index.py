"""Makes the page that lists each numbered rule, with the design note that states it and the sources that assert it."""

import os
import re
from collections.abc import Iterator, Mapping

PAGE = "docs/internals/design/rules.md"
KINDS = {"P": "Stores, replicas and members", "T": "Terms, typed buckets and caches", "S": "Sites"}
_ROW = re.compile(r"^\| \*\*([PTS])(\d+)\*\* *([^|]*?) *\|", re.M)
# Matches a HENGE_CHECK with its comment, which may name a rule. The comment is on the line above, or trails the check.
_ASSERTION = re.compile(r"(?:^ *//.*\n)? *HENGE_CHECK\([^;]*;.*", re.M)
_HEAD = """# Index of rules

`scripts/dev/reference` writes this page. Comments and tests cite rules by these numbers, and one note states each.
A node ends if it breaks a rule that it asserts. Rules about several nodes, or about what a peer or a disk delivers,
can't be asserted. The simulator checks their [invariants](0004-hazards-and-invariants.md), which have the letter I.
That note also lists the hazards, with H.
"""


def rows(documents: Mapping[str, str]) -> Iterator[tuple[str, int, str, str]]:
    """Yields the letter, the number and the name of each rule, and the path of the design note that states it."""
    for path, text in documents.items():
        if path.startswith("docs/internals/design/"):
            for letter, number, name in _ROW.findall(text):
                yield letter, int(number), name, path


def page(sources: Mapping[str, str], documents: Mapping[str, str]) -> str:
    asserted: dict[str, set[str]] = {}
    for path, text in sources.items():
        if "HENGE_CHECK" in text and not path.startswith("tests/"):
            for rule in re.findall(r"\b[PTS]\d+\b", " ".join(_ASSERTION.findall(text))):
                asserted.setdefault(rule, set()).add(f"`{path}`")
    tables = {letter: f"## {kind}\n\n| rule | subject | stated in | asserted in |\n|---|---|---|---|\n"
              for letter, kind in KINDS.items()}
    for letter, number, name, path in sorted(rows(documents)):
        rule, note = f"{letter}{number}", os.path.basename(path)
        tables[letter] += f"| {rule} | {name} | [{note[:4]}]({note}) | {', '.join(sorted(asserted.get(rule, ())))} |\n"
    return "\n".join([_HEAD, *tables.values()])
