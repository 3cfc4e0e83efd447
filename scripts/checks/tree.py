"""Reads the source tree for all checks: the raw text, and the code without comments and literals."""

import dataclasses
import os
import re

SOURCE_FOLDERS = ("proto", "core", "platform", "storage", "redis", "coordinator", "sequencer", "replica", "sites",
                  "membership", "node", "client", "tools", "tests")
# The directories of a node that may use gRPC, and all that may use threads, locks and the system's clocks.
NODE_GRPC = ("node/grpc_compat/", "node/rpc/", "node/peer/", "node/frontend/grpc/", "node/server/startup/",
             "node/server/health/", "node/server/process/", "node/server/henged/")
BELOW_SEAMS = ("platform/", *NODE_GRPC, "node/server/", "node/frontend/", "client/", "tools/bench/", "tools/chaos/",
               "tools/cli/")
CPP_SUFFIXES = (".h", ".cc")
DOCUMENT_FOLDERS = ("docs", "proto", "scripts", "tests")
DOCUMENT_SUFFIXES = (".md", ".proto", ".py", ".sh")


@dataclasses.dataclass(frozen=True)
class Finding:
    """One violation. `message` says what is wrong and names what to use instead."""

    path: str
    line: int
    rule: str
    message: str

    def __str__(self):
        return f"{self.path}:{self.line}: [{self.rule}] {self.message}"


@dataclasses.dataclass(frozen=True)
class Source:
    """One C++ file. `code` has the same length and line breaks as `text`; comments and literals are blanked in it."""

    path: str
    text: str
    code: str

    @property
    def is_header(self):
        return self.path.endswith(".h")

    @property
    def lines(self):
        return self.text.split("\n")

    def line_of(self, offset):
        return self.text.count("\n", 0, offset) + 1

    def includes(self):
        """Yields (line, spelling, is_angled) for each #include."""
        for number, line in enumerate(self.lines, 1):
            match = _INCLUDE.match(line)
            if match:
                yield number, match.group(2), match.group(1) == "<"


_INCLUDE = re.compile(r'\s*#\s*include\s*([<"])([^>"]+)[>"]')
_RAW_STRING = re.compile(r'R"([^()\\\s]{0,16})\(')


def _blank(text):
    return re.sub(r"[^\n]", " ", text)


def _literal_end(text, start, quote):
    i = start + 1
    while i < len(text) and text[i] != quote and text[i] != "\n":
        i += 2 if text[i] == "\\" else 1
    return min(i + 1, len(text))


def _token_end(text, i):
    """The end of the comment or literal that begins at i, or None."""
    if text.startswith("//", i):
        end = text.find("\n", i)
        return len(text) if end < 0 else end
    if text.startswith("/*", i):
        end = text.find("*/", i + 2)
        return len(text) if end < 0 else end + 2
    raw = _RAW_STRING.match(text, i)
    if raw and not (i and (text[i - 1].isalnum() or text[i - 1] == "_")):
        end = text.find(f'){raw.group(1)}"', raw.end())
        return len(text) if end < 0 else end + len(raw.group(1)) + 2
    if text[i] == '"':
        return _literal_end(text, i, '"')
    # An apostrophe after a digit or letter separates digits (1'000).
    if text[i] == "'" and not (i and (text[i - 1].isalnum() or text[i - 1] == "_")):
        return _literal_end(text, i, "'")
    return None


def strip_comments_and_literals(text):
    """`text` with every comment, string and character literal replaced by spaces."""
    out = []
    i = 0
    while i < len(text):
        end = _token_end(text, i) if text[i] in "/\"'R" else None
        if end is None:
            out.append(text[i])
            i += 1
        else:
            out.append(_blank(text[i:end]))
            i = end
    return "".join(out)


def make_source(path, text):
    return Source(path, text, strip_comments_and_literals(text))


def _walk(root, folders, suffixes):
    for folder in folders:
        for base, dirs, names in os.walk(os.path.join(root, folder)):
            dirs.sort()
            for name in sorted(names):
                if name.endswith(suffixes):
                    yield os.path.relpath(os.path.join(base, name), root)


def load_texts(root):
    """The text of every C++ file of the project under `root`, by path."""
    texts = {}
    for path in _walk(root, SOURCE_FOLDERS, CPP_SUFFIXES):
        with open(os.path.join(root, path), encoding="utf-8") as file:
            texts[path] = file.read()
    return texts


def load(root):
    """Every C++ file of the project under `root`, by path."""
    return {path: make_source(path, text) for path, text in load_texts(root).items()}


def load_documents(root):
    """The text of every page, wire definition and script of the project under `root`, by path."""
    names = [name for name in sorted(os.listdir(root)) if name.endswith(".md")]
    names += _walk(root, DOCUMENT_FOLDERS, DOCUMENT_SUFFIXES)
    names += [name for name in _walk(root, ("scripts",), ("",)) if "." not in name]  # scripts without a suffix
    documents = {}
    for path in names:
        with open(os.path.join(root, path), encoding="utf-8") as file:
            documents[path] = file.read()
    return documents


def in_any(path, prefixes):
    """Whether `path` is one of the prefixes, or lies in one that ends with a slash."""
    return any(path == p or (p.endswith("/") and path.startswith(p)) for p in prefixes)


def closing(text, start):
    """The end of the bracket that is open at `start` of a text with literals, which are skipped."""
    depth, i = 1, start
    while depth and i < len(text):
        if text[i] == '"':
            i += 1
            while i < len(text) and text[i] != '"':
                i += 2 if text[i] == "\\" else 1
        depth += (text[i] in "({[") - (text[i] in ")}]") if i < len(text) else 0
        i += 1
    return i - 1


def match_brace(code, open_at):
    """The offset of the brace that closes the one at `open_at`, or the end of the text."""
    depth = 0
    for i in range(open_at, len(code)):
        if code[i] == "{":
            depth += 1
        elif code[i] == "}":
            depth -= 1
            if depth == 0:
                return i
    return len(code)
