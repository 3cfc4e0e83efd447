"""Each field of a Protobuf message has a comment. docs/reference/api.md shows those of the client API."""

import re

from .tree import Finding

# A type, a name and a number. An enum's value has no type.
_FIELD = re.compile(r"^\s*(?:(?:optional|repeated)\s+)?(?:map<[^>]*>|[\w.]+)\s+(\w+)\s*=\s*\d+\s*(?:\[[^\]]*\])?;(.*)$")
_COMMENT = re.compile(r"^\s*//\s*\S")


def check(documents):
    for path, text in documents.items():
        if not path.endswith(".proto"):
            continue
        before = ""
        for number, line in enumerate(text.split("\n"), 1):
            field = _FIELD.match(line)
            if field and not _COMMENT.match(field.group(2)) and not _COMMENT.match(before):
                yield Finding(path, number, "proto-field",
                              f"the field {field.group(1)} has no comment: say above it or behind it what it means")
            before = line
