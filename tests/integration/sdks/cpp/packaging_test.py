"""Installs the C++ SDK as its page says, and builds and runs the page's examples, one with OpenTelemetry's headers."""

import re
import sys
import unittest
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[2] / "python"))
from fixture import BUILD, TOP, SdkTest, run  # isort: skip

INSTALL_S = 600
PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(example LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 23)
find_package(henge REQUIRED)
find_package(spdlog REQUIRED)
add_executable(example example.cc)
target_include_directories(example PRIVATE opentelemetry/include)
target_link_libraries(example PRIVATE henge::client spdlog::spdlog)
add_executable(order order.cc)
target_link_libraries(order PRIVATE henge::client)
"""


class PackagingTest(SdkTest):
    SIZE = 1

    def test_the_examples_of_the_page(self):
        project = self.folder / "project"
        run("micromamba", "create", "--quiet", "--yes", "--no-deps", "--prefix", project / "opentelemetry",
            "--override-channels", "-c", "conda-forge", "libopentelemetry-cpp-headers", timeout=INSTALL_S)
        examples = re.findall(r"```cpp\n(.*?)```", (TOP / "docs/reference/sdks/cpp.md").read_text(), re.DOTALL)
        for name, example in zip(("order.cc", "example.cc"), examples, strict=True):
            (project / name).write_text(example.replace("127.0.0.1:7400", self.nodes.endpoints))
        (project / "CMakeLists.txt").write_text(PROJECT)
        run("cmake", "--install", BUILD, "--prefix", project / "sdk", "--component", "henge_sdk")
        run("cmake", "-S", project, "-B", project / "build", f"-DCMAKE_PREFIX_PATH={project / 'sdk'}")
        run("cmake", "--build", project / "build", timeout=INSTALL_S)
        self.assertEqual(run("env", "-u", "GRPC_POLL_STRATEGY", project / "build/example"), "tea\n")
        self.assertEqual(self.client.get("cart:ada").value, b'{"items":["tea"]}')
        self.assertEqual(run("env", "-u", "GRPC_POLL_STRATEGY", project / "build/order"), "{u7}:order:19\n3\n")


if __name__ == "__main__":
    unittest.main()
