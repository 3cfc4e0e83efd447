"""A field of the log has one type in all events: whoever collects JSON lines gives each name one type."""

import collections
import re

from .tree import Finding, closing

_EVENT = re.compile(r"\bEvent\(")
_FIELD = re.compile(r'\{\s*"(\w+)"\s*,\s*')
# Fields that the log writes as text whatever their type is in the code.
_TABLE = re.compile(r"\bk(?:Member|Hex)Fields\[\]\s*=\s*\{([^}]*)\}")
_TABLE_FILE = "platform/runtime/log_line.h"
_TEXT = re.compile(r'^"|^std::string\(|^absl::(Str|Hex)|^Clipped\(|(ToString|NameOf|Names\w*|message|strerror)\([^()]*(\([^()]*\))?\)\)?$|'
                   r"(\.|->)(name|text|message)$|_address$|^last_error_$")
_NUMBER = re.compile(r"^u?int64_t\{|^static_cast<u?int64_t>\(|\.value\(\)$|(\.|->)(count|bytes)$|_bytes$|_bytes_max_?$|^Hash64\(")


def _type_of(expression):
    """None for an expression that doesn't show its type."""
    if _TEXT.search(expression):
        return "text"
    return "number" if _NUMBER.search(expression) else None


def _fields(source):
    """Yields (name, type, offset) of each field whose type shows."""
    for event in _EVENT.finditer(source.text):
        end = closing(source.text, event.end())
        for field in _FIELD.finditer(source.text, event.end(), end):
            kind = _type_of(" ".join(source.text[field.end():closing(source.text, field.end())].split()))
            if kind:
                yield field.group(1), kind, field.start()


def check(sources):
    table = sources.get(_TABLE_FILE)
    unified = set(re.findall(r'"(\w+)"', " ".join(_TABLE.findall(table.text)))) if table else set()
    uses = collections.defaultdict(lambda: collections.defaultdict(list))
    for source in sources.values():
        if source.path.startswith("tests/"):
            continue
        for name, kind, offset in _fields(source):
            if name not in unified:
                uses[name][kind].append((source, offset))
    for name, kinds in uses.items():
        if len(kinds) < 2:
            continue
        rare, usual = sorted(kinds, key=lambda kind: len(kinds[kind]))
        for source, offset in kinds[rare]:
            yield Finding(source.path, source.line_of(offset), "log-field",
                          f"the field \"{name}\" is a {rare} here and a {usual} in {kinds[usual][0][0].path}: give it another "
                          f"name, or list it in {_TABLE_FILE} if it is an id")
