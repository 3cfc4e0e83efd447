"""The files that scripts/dev/lint looks at: all of the tree that older_files.txt doesn't name."""

import dataclasses
import json
import os
import re
import subprocess
from collections.abc import Iterable

OLDER_FILES = "scripts/checks/older_files.txt"
_BY_PROTOC = re.compile(r"_pb2(_grpc)?\.pyi?$")
_OF_A_RELEASE = re.compile(r"tests/golden/\d+\.\d+/")  # Files kept from a release, which never change.
_QUOTED_INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)


@dataclasses.dataclass
class NewFiles:
    """The files to lint, by language. Paths are relative to the top of the tree."""

    cpp: list[str] = dataclasses.field(default_factory=list)
    python: list[str] = dataclasses.field(default_factory=list)
    shell: list[str] = dataclasses.field(default_factory=list)
    # The entries of older_files.txt whose file no longer exists. If such a file has moved, it would be mistaken for a
    # new file.
    gone: list[str] = dataclasses.field(default_factory=list)

    @property
    def typed_python(self) -> list[str]:
        """The Python files that mypy checks: all but the tests, which need no annotations."""
        return [path for path in self.python if "tests" not in path.split("/")]


def _read(path: str) -> str:
    with open(path, encoding="utf-8", errors="replace") as file:
        return file.read()


def find(top: str) -> NewFiles:
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=top,
                            check=True, capture_output=True, text=True).stdout.split("\0")
    files = {path for path in listed if os.path.isfile(os.path.join(top, path))}
    older = {line for line in _read(os.path.join(top, OLDER_FILES)).splitlines() if line and line[0] != "#"}
    found = NewFiles(gone=sorted(older - files))
    for path in sorted(files - older):
        if os.path.islink(os.path.join(top, path)) or _BY_PROTOC.search(path) or _OF_A_RELEASE.match(path):
            continue
        suffix = os.path.splitext(path)[1]
        first_line = "" if suffix else _read(os.path.join(top, path)).partition("\n")[0]
        if suffix in (".h", ".cc"):
            found.cpp.append(path)
        elif suffix in (".py", ".pyi") or re.match(r"#!.*python", first_line):
            found.python.append(path)
        elif suffix == ".sh" or re.match(r"#!.*\b(ba)?sh\b", first_line):
            found.shell.append(path)
    return found


def _sources_by_unit(top: str, build: str) -> list[tuple[dict[str, str], list[str]]]:
    """Returns each compile command of the build, with the sources of the tree that it compiles."""
    units = []
    for entry in json.loads(_read(os.path.join(build, "compile_commands.json"))):
        is_unity = os.path.basename(entry["file"]).startswith("unity_")
        paths = _QUOTED_INCLUDE.findall(_read(entry["file"])) if is_unity else [entry["file"]]
        units.append((entry, [os.path.relpath(path, top) for path in paths if not path.startswith(build + os.sep)]))
    return units


def _reached(top: str, sources: Iterable[str]) -> set[str]:
    """Returns the sources, and all files of the tree that they include, directly or indirectly."""
    seen = set(sources)
    waiting = list(seen)
    while waiting:
        for name in _QUOTED_INCLUDE.findall(_read(os.path.join(top, waiting.pop()))):
            for path in (name, f"client/include/{name}"):
                if path not in seen and os.path.isfile(os.path.join(top, path)):
                    seen.add(path)
                    waiting.append(path)
    return seen


def write_units(top: str, build: str, cpp: list[str]) -> tuple[list[dict[str, str]], list[str]]:
    """Writes translation units that together include only the files in `cpp`.

    Linting each file alone would take ten times as long, because the libraries' headers would be parsed each time.
    Returns the compile commands of the units, and the files that the build doesn't compile.
    """
    units = _sources_by_unit(top, build)
    left = set(cpp)
    parts = [[path for path in sources if path in left] for _, sources in units]
    for part in parts:
        left -= _reached(top, part)
    # A new header that only older (unlinted) sources include goes into the unit that has the compiler flags of those
    # sources.
    for part, (_, sources) in zip(parts, units, strict=True):
        headers = left & _reached(top, sources) if left else set()
        part += sorted(headers)
        left -= headers

    directory = os.path.join(build, "tidy", "new")
    os.makedirs(directory, exist_ok=True)
    commands = []
    for number, (part, (entry, _)) in enumerate(zip(parts, units, strict=True)):
        if part:
            unit = os.path.join(directory, f"{number}.cc")
            with open(unit, "w", encoding="utf-8") as file:
                file.writelines(f'#include "{os.path.join(top, path)}"\n' for path in part)
            command = entry["command"].replace(entry["file"], unit)
            commands.append({"directory": entry["directory"], "file": unit, "command": command})
    return commands, sorted(left)
