"""The parts of scripts/test that read what CMake and ctest know.

Usage: suite.py targets BUILD_DIRECTORY PATTERN          prints the targets that the tests with these names need
       suite.py run BUILD_DIRECTORY [CTEST_ARGUMENT...]  runs ctest into test.log there, and prints the progress
"""

import json
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from progress import Progress

# The assumed duration in seconds of a test that has not yet run in this build, by its ctest label.
USUAL_COSTS = {"cluster": 1.3, "check": 0.6, "consumer": 7.0, "sim": 1.5, "model": 2.0}
UNIT_TEST_COST = 0.1
# The assumed duration of a cluster test that is a script, which runs a whole file of test cases.
CLUSTER_SCRIPT_COST = 6.5
_RESULT = re.compile(r" *\d+/\d+ Test +#\d+: (.*?) \.* *(\*\*\*\w+|Passed)")


def listed_tests(build: Path, arguments: list[str]) -> list[tuple[str, dict[str, Any]]]:
    """Returns the name and the properties of each test that ctest would run."""
    shown = subprocess.run(["ctest", "--show-only=json-v1", *arguments], cwd=build, stdout=subprocess.PIPE, check=True)
    return [(test["name"], {one["name"]: one["value"] for one in test.get("properties", [])})
            for test in json.loads(shown.stdout)["tests"]]


def names_in_source(text: str) -> Iterator[str]:
    """Yields the names of the GoogleTest tests in a source, which ctest learns only from the built program.

    The name of a parameterized test is cut off before the parameter.
    """
    for suite, name in re.findall(r"\b(?:TYPED_)?TEST(?:_[FP])?\(\s*(\w+),\s*(\w+)", text):
        yield f"{suite}.{name}"
        for prefix in re.findall(rf"_SUITE_P\(\s*(\w+),\s*{suite}\b", text):
            yield f"{prefix}/{suite}.{name}/"


def targets_for(pattern: str, programs: dict[str, list[str]], listed: Iterable[str]) -> set[str]:
    """Returns the build targets that the tests matching `pattern` need.

    `programs` maps each GoogleTest program to the test names in its sources. `listed` has the names that ctest knows.
    """
    wanted = re.compile("|".join([pattern, re.sub(r"(\.\w+/)\w+", r"\1", pattern)]))
    targets = {program for program, names in programs.items() if any(map(wanted.search, names))}
    for name in filter(wanted.search, listed):
        if name.startswith("check.link_"):
            targets.add(name.replace("check.link_", "linktest_"))
        elif name == "check.of_link":
            targets.add("link_tests")
        elif re.match(r"check\.(tree|of_)", name):
            targets.add("build.ninja")
        elif name[0].islower() and not name.endswith("_NOT_BUILT"):
            targets.add("script_test_programs")
        else:
            stem = re.sub(r"(\.\w+)\W.*", r"\1", name).rpartition("/")[2]
            targets.update(program for program, names in programs.items() if stem in names)
    return targets


def print_targets(build: Path, pattern: str) -> int:
    programs: dict[str, list[str]] = {}
    for line in (build / "test_sources.txt").read_text(encoding="utf-8").splitlines():
        program, source = line.split(" ", 1)
        programs.setdefault(program, []).extend(names_in_source(Path(source).read_text(encoding="utf-8")))
    try:
        targets = targets_for(pattern, programs, [name for name, _ in listed_tests(build, [])])
    except re.error as error:
        sys.exit(f"test: '{pattern}' is no regular expression: {error.msg}")
    if not targets:
        sys.exit(f"test: no test has '{pattern}' in its name; names look like ReadTallyTest.Counts... or resp.cluster")
    print(*sorted(targets))
    return 0


def costs_of(build: Path, tests: list[tuple[str, dict[str, Any]]]) -> list[tuple[str, float]]:
    history = build / "Testing/Temporary/CTestCostData.txt"
    measured = dict(re.findall(r"(?m)^(\S+) [1-9]\d* (\S+)$", history.read_text("utf-8"))) if history.exists() else {}
    costs = []
    for name, properties in tests:
        usual = max(USUAL_COSTS.get(label, UNIT_TEST_COST) for label in properties.get("LABELS", [""]))
        if name[0].islower() and "cluster" in properties.get("LABELS", []):
            usual = CLUSTER_SCRIPT_COST
        costs.append((name, float(measured.get(name) or properties.get("COST") or usual)))
    return costs


def skips_in(log: str) -> list[str]:
    """Returns the tests that GoogleTest, unittest or a script has skipped, each with its reason."""
    of_gtest = re.findall(r"(?m): Skipped\n(.*)\n+\[  SKIPPED \] (\S+)", log)
    of_unittest = re.findall(r"(?m)^\w+ \(__main__\.(\S+)\) \.\.\. skipped .(.*).$", log)
    of_scripts = re.findall(r"(?m)^skipped: (\S+): (.*)", log)
    return [f"{name}: {why}" for why, name in of_gtest] + [f"{name}: {why}" for name, why in of_unittest + of_scripts]


def follow(line: str, progress: Progress, times_s: list[float]) -> None:
    if result := _RESULT.match(line):
        times_s.extend(map(float, re.findall(r"([\d.]+) sec$", line)))
        progress.finish(result[1])
        if result[2] not in ("Passed", "***Skipped"):
            print(f"  failed: {result[1]}", flush=True)


def run(build: Path, arguments: list[str]) -> int:
    at_once = int(arguments[arguments.index("-j") + 1]) if "-j" in arguments else 1
    times_s: list[float] = []
    with (Progress("tests", costs_of(build, listed_tests(build, arguments)), at_once, lambda: sum(times_s)) as progress,
          open(build / "test.log", "w", encoding="utf-8", buffering=1) as log,
          subprocess.Popen(["ctest", *arguments], cwd=build, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                           text=True, errors="replace") as ctest):
        for line in ctest.stdout or ():
            log.write(line)
            follow(line, progress, times_s)
    for skip in skips_in((build / "Testing/Temporary/LastTest.log").read_text("utf-8", errors="replace")):
        print(f"  skipped: {skip}")
    return ctest.returncode


if __name__ == "__main__":
    try:
        directory = Path(sys.argv[2])
        sys.exit(print_targets(directory, sys.argv[3]) if sys.argv[1] == "targets" else run(directory, sys.argv[3:]))
    except KeyboardInterrupt:
        sys.exit(130)
