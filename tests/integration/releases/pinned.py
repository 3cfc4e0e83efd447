"""The earlier releases in tests/golden, and the programs of this build."""

import os
import re
import sys

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
BUILD = os.environ.get("BUILD_FOLDER", os.path.join(TOP, "build"))
PROGRAMS = os.path.join(BUILD, "bin")
GOLDEN = os.path.join(TOP, "tests", "golden")
sys.path.insert(0, os.path.join(TOP, "scripts"))


def read(*parts: str) -> str:
    with open(os.path.join(*parts), encoding="utf-8") as file:
        return file.read()


def numbers(release: str) -> tuple[int, ...]:
    return tuple(map(int, release.split(".")))


PRESENT = re.findall(r"project\(henge VERSION (\d+\.\d+)", read(TOP, "CMakeLists.txt"))[0]
EARLIER = sorted((name for name in os.listdir(GOLDEN) if re.fullmatch(r"\d+\.\d+", name) and name != PRESENT), key=numbers)
