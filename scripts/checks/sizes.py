"""Limits of directory, file and function sizes."""

import os
import re

from .tree import SOURCE_FOLDERS, Finding

DIRECTORY_FILES_MAX = 40
FILE_LINES_MAX = 500
FUNCTION_LINES_MAX = 70

_SCOPE = re.compile(r"(^|[^\w])(namespace|class|struct|union|extern)\b")


def _name_of(head):
    match = re.search(r"((?:\w+::)*operator\s*(?:\(\)|[^\s(]+)|[~\w:]+)\s*\(", head)
    return match.group(1).strip(":") if match else "?"


def _is_scope(head):
    """Whether a brace after `head` opens a namespace or a class: `class A : B<int()>` does, `struct A Make()` does not."""
    match = _SCOPE.search(head)
    return bool(match) and "(" not in head[:match.start()] and not re.search(r"\)\s*(const|noexcept|override)?\s*$", head)


def _without_prefix(head):
    """The declaration without the template header or access specifier before it."""
    return re.sub(r"\btemplate\s*<[^{}]*?>\s*(?=[\w\[])|\b(public|private|protected)\s*:(?!:)", _same_length, head)


def _same_length(match):
    return re.sub(r"[^\n]", " ", match.group(0))


def functions(code):
    """Yields (name, first_line, line_count) of every function body at namespace or class scope."""
    i, head_start = 0, 0
    while i < len(code):
        char = code[i]
        if char == "#" and not code[:i].rpartition("\n")[2].strip():
            i = _line_end(code, i)
            head_start = i
        elif char in ";}":
            head_start = i + 1
        elif char == "{":
            head = _without_prefix(code[head_start:i])
            if _is_scope(head) or not head.strip():
                head_start = i + 1
            else:
                end = _close(code, i)
                after = code[end + 1:].lstrip()[:1]
                if "(" in head and after not in (",", "{"):
                    start = head_start + len(head) - len(head.lstrip())
                    yield (_name_of(head), code.count("\n", 0, start) + 1,
                           code.count("\n", start, end) + 1)
                if after not in (",", "{"):
                    head_start = end + 1
                i = end
        i += 1


def _line_end(code, i):
    while True:
        end = code.find("\n", i)
        if end < 0:
            return len(code)
        if code[end - 1] != "\\":
            return end
        i = end + 1


def _close(code, open_at):
    depth = 0
    for i in range(open_at, len(code)):
        depth += (code[i] == "{") - (code[i] == "}")
        if depth == 0:
            return i
    return len(code) - 1


def _check_directories(root):
    for top in (*SOURCE_FOLDERS, "cmake", "deploy", "docs", "scripts"):
        for base, _, names in os.walk(os.path.join(root, top)):
            if len(names) > DIRECTORY_FILES_MAX and os.path.basename(base) != "__pycache__":
                yield Finding(os.path.relpath(base, root), 1, "directory-size",
                              f"{len(names)} files, at most {DIRECTORY_FILES_MAX}: group them in subdirectories by subject")


def check(sources, root="."):
    yield from _check_directories(root)
    for source in sources.values():
        lines = len(source.text.rstrip("\n").split("\n"))
        if lines > FILE_LINES_MAX:
            yield Finding(source.path, 1, "file-size", f"{lines} lines, at most {FILE_LINES_MAX}: split it by idea")
        for name, line, size in functions(source.code):
            if size > FUNCTION_LINES_MAX:
                yield Finding(source.path, line, "function-size",
                              f"{name}: {size} lines, at most {FUNCTION_LINES_MAX}: split it by idea")
