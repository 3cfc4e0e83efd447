"""Joins the small translation units that clang-tidy gets into fewer, larger ones.

clang-tidy walks through the whole precompiled header for each unit, which takes seconds even for an empty one.
"""

import dataclasses
import re
import shlex
from pathlib import Path

# Larger units would need more memory, and would leave cores idle at the end.
FILES_MAX = 60
_MAIN = re.compile(r"^int main\(", re.MULTILINE)

Command = dict[str, str]


@dataclasses.dataclass
class Joined:
    """A unit that includes the files of several others."""

    command: Command
    # Two of these may define the same name, since the build never compiles them together.
    parts: list[Command]


def _files_of(command: Command) -> list[Path]:
    return [Path(name) for name in re.findall(r'#include "(.*)"', Path(command["file"]).read_text(encoding="utf-8"))]


def _flags_of(command: Command) -> tuple[str, ...]:
    words = shlex.split(command["command"])
    return tuple(word for before, word in zip(["", *words], words, strict=False)
                 if before != "-o" and word != command["file"])


def _groups(top: str, commands: list[Command]) -> list[list[Command]]:
    """Groups the units of one top directory that have the same flags. A unit with a main() stays alone."""
    groups: list[list[Command]] = []
    latest: dict[tuple[str, ...], list[Command]] = {}
    for command in commands:
        files = _files_of(command)
        if any(_MAIN.search(file.read_text(encoding="utf-8", errors="replace")) for file in files):
            groups.append([command])
            continue
        kind = (files[0].relative_to(top).parts[0], command["directory"], *_flags_of(command))
        if kind not in latest or len(files) + sum(len(_files_of(part)) for part in latest[kind]) > FILES_MAX:
            latest[kind] = []
            groups.append(latest[kind])
        latest[kind].append(command)
    return groups


def join(top: str, commands: list[Command]) -> list[Joined]:
    """Takes the commands of new_files.write_units, and writes the joined units beside those. The largest come first."""
    units = []
    for group in _groups(top, commands):
        first = group[0]
        if len(group) == 1:
            units.append(Joined(first, parts=[]))
            continue
        path = Path(first["file"]).with_suffix(".joined.cc")
        path.write_text("".join(Path(part["file"]).read_text(encoding="utf-8") for part in group), encoding="utf-8")
        command = {**first, "file": str(path), "command": first["command"].replace(first["file"], str(path))}
        units.append(Joined(command, parts=group))
    return sorted(units, key=lambda unit: len(_files_of(unit.command)), reverse=True)
