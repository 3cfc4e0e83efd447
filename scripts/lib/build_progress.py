"""Runs ninja, and prints its progress and the time left in place of each step. Warnings and errors pass through.

Usage: build_progress.py BUILD_DIRECTORY JOBS [TARGET...]
"""

import functools
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from progress import Progress

STEP_PREFIX = "step: "
# The estimated costs of build steps, roughly in seconds on a slow core. Only their ratios matter.
LINK_COST = 0.3
PRECOMPILED_COST = 13.0
SINGLE_SOURCE_COST = 4.0
SOURCE_BYTES_PER_SECOND = 12_000
# Sources with coroutines or tests compile more slowly per byte, because they expand into much more code.
COROUTINE_BYTES_PER_SECOND = 7_500
TEST_BYTES_PER_SECOND = 4_500
HEADER_BYTES_PER_SECOND = 48_000
# Each unit that includes one of these libraries compiles many of its templates.
LARGE_LIBRARIES = ("CLI/", "grpcpp/", "httplib", "nlohmann/")
LARGE_LIBRARY_COST = 6.5
TOP = Path(__file__).resolve().parents[2]


@functools.cache
def text_of(file: Path) -> str:
    return file.read_text(encoding="utf-8", errors="replace")


def included_by(file: Path) -> set[Path]:
    """Returns the files of this tree that `file` includes. Headers from outside the tree are precompiled."""
    return {TOP / name for name in re.findall(r'#include "(.*)"', text_of(file)) if (TOP / name).is_file()}


def cost_of_unit(unit: Path) -> float:
    sources = included_by(unit)
    headers: set[Path] = set()
    unread = list(sources)
    while unread:
        further = included_by(unread.pop()) - headers
        headers |= further
        unread += further
    code, declarations = "".join(map(text_of, sources)), "".join(map(text_of, headers))
    libraries = sum(f"#include <{name}" in code + declarations for name in LARGE_LIBRARIES)
    bytes_per_second = SOURCE_BYTES_PER_SECOND
    if any(source.is_relative_to(TOP / "tests") for source in sources):
        bytes_per_second = TEST_BYTES_PER_SECOND
    elif "co_await" in code:
        bytes_per_second = COROUTINE_BYTES_PER_SECOND
    return len(code) / bytes_per_second + len(declarations) / HEADER_BYTES_PER_SECOND + libraries * LARGE_LIBRARY_COST


def cost_of(build: Path, step: str) -> float:
    if not step.startswith("Building "):
        return LINK_COST
    unit = build / step.split()[-1].removesuffix(".o")
    if unit.name.startswith("unity_"):
        return cost_of_unit(unit)
    return PRECOMPILED_COST if unit.suffix == ".gch" else SINGLE_SOURCE_COST


def planned_steps(build: Path, targets: list[str]) -> list[str]:
    # A dry run of build.ninja itself would stop at the step that regenerates build.ninja. So run a file that only
    # includes it.
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", suffix=".ninja") as plan:
        print("include build.ninja", file=plan, flush=True)
        dry = subprocess.run(["ninja", "-n", "-f", plan.name, *targets], cwd=build, capture_output=True, text=True,
                             check=False)
    return [line.removeprefix(STEP_PREFIX) for line in dry.stdout.splitlines() if line.startswith(STEP_PREFIX)]


def spent_s(log: Path, offset: int) -> float:
    """Returns the total seconds of the steps in ninja's log after byte `offset`.

    A step with several outputs has several lines in the log, but counts once.
    """
    lines = log.read_bytes()[offset:].splitlines() if log.exists() else []
    spans = {(int(span[1]), int(span[2])) for line in lines if (span := re.match(rb"(\d+)\t(\d+)\t", line))}
    return sum(end_ms - begin_ms for begin_ms, end_ms in spans) / 1000


def run_ninja(build: Path, arguments: list[str], progress: Progress) -> int:
    with progress, subprocess.Popen(["ninja", *arguments], cwd=build, stdout=subprocess.PIPE, text=True,
                                    errors="replace") as ninja:
        for line in ninja.stdout or ():
            if line.startswith(STEP_PREFIX):
                progress.finish(line.removeprefix(STEP_PREFIX).rstrip("\n"))
            elif not line.startswith(("ninja: no work", "-- ")):
                print(line, end="", flush=True)
    return ninja.returncode


def main(build: Path, jobs: str, targets: list[str]) -> int:
    os.environ["NINJA_STATUS"] = STEP_PREFIX
    if status := run_ninja(build, ["build.ninja"], Progress("steps", [], 1, lambda: 0)):
        return status
    costs = [(step, cost_of(build, step)) for step in planned_steps(build, targets)]
    log = build / ".ninja_log"
    offset = log.stat().st_size if log.exists() else 0
    progress = Progress("steps of the build", costs, int(jobs), lambda: spent_s(log, offset))
    return run_ninja(build, ["-j", jobs, *targets], progress)


if __name__ == "__main__":
    try:
        sys.exit(main(Path(sys.argv[1]), sys.argv[2], sys.argv[3:]))
    except KeyboardInterrupt:
        sys.exit(130)
