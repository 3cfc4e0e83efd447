"""Installs the SDK from a wheel and from a git URL, and runs its tests with the newest gRPC and Protobuf."""

import re
import sys
import unittest
from pathlib import Path

from fixture import TOP, SdkTest, run

INSTALL_S = 400
TYPED = """
import henge
async def main(client: henge.Client, twin: henge.AsyncClient) -> None:
    reveal_type((await twin.bucket("b").get("k", timeout=1)).value)
    client.put("k", "text")  # type: ignore[arg-type]
"""


class PackageTest(SdkTest):
    def python(self, *arguments):
        return run(self.folder / "venv/bin/python", "-B", *arguments, cwd=self.folder, timeout=INSTALL_S)

    def test_each_installation_runs_the_manual(self):
        manual = "".join(re.findall(r"```python\n(.*?)```", (TOP / "docs/guide/python.md").read_text(), re.DOTALL))
        run(sys.executable, "-m", "venv", self.folder / "venv")
        self.python("-m", "pip", "wheel", "--no-deps", TOP / "client/python")
        for source in f"git+{TOP.as_uri()}#subdirectory=client/python", next(self.folder.glob("*-py3-none-any.whl")):
            self.python("-m", "pip", "uninstall", "--yes", "henge-client")
            self.python("-m", "pip", "install", "--no-compile", source, "mypy", "gevent")
            self.assertIn("fencing token", self.python("-c", manual.replace("127.0.0.1:7400", self.nodes.endpoints)))
        self.assertIn("bytes | None", self.python("-m", "mypy", "--strict", "-c", TYPED))
        for name in "bad_input", "behaviours", "calls", "coordination", "faults", "servers":
            with self.subTest(name):
                self.python(Path(__file__).resolve().with_name(f"{name}_test.py"))


if __name__ == "__main__":
    unittest.main()
