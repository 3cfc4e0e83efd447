"""Installs the SDK from a wheel and from a git URL, and runs its tests with the newest gRPC and Protobuf."""

import os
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
class Numbers:
    def dumps(self, value: int) -> str: return str(value)
    def loads(self, data: bytes) -> int: return int(data)
def count(client: henge.Client) -> None:
    reveal_type(client.with_codec(Numbers()).get("k").value)
    client.with_codec(Numbers()).put("k", "text")  # type: ignore[arg-type]
"""
# Runs the example of the reference below a span of the program, and prints each span with its parent.
TRACED = """
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider, export
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
provider, spans = TracerProvider(), InMemorySpanExporter()
provider.add_span_processor(export.SimpleSpanProcessor(spans))
trace.set_tracer_provider(provider)
with trace.get_tracer("test").start_as_current_span("request") as request:
    exec({example!r})
print([span.name for span in spans.get_finished_spans() if span.parent == request.get_span_context()])
"""


class PackageTest(SdkTest):
    def python(self, *arguments):
        return run(self.folder / "venv/bin/python", "-B", *arguments, cwd=self.folder, timeout=INSTALL_S)

    def examples_of(self, page):
        examples = re.findall(r"```python\n(.*?)```", (TOP / page).read_text(), re.DOTALL)
        return "".join(examples).replace("127.0.0.1:7400", self.nodes.endpoints)

    def test_each_installation_runs_the_manual(self):
        run("python3", "-m", "venv", self.folder / "venv")
        self.python("-m", "pip", "wheel", "--no-deps", TOP / "client/python")
        for source in f"git+{TOP.as_uri()}#subdirectory=client/python", next(self.folder.glob("*-py3-none-any.whl")):
            self.python("-m", "pip", "uninstall", "--yes", "henge-client")
            self.python("-m", "pip", "install", "--no-compile", source, "mypy", "gevent", "opentelemetry-sdk")
            self.assertIn("fencing token", self.python("-c", self.examples_of("docs/guide/python.md")))
        traced = TRACED.format(example=self.examples_of("docs/reference/sdks/python.md"))
        self.assertIn("['put default', 'get default']", self.python("-c", traced))
        self.assertRegex(self.python("-m", "mypy", "--strict", "-c", TYPED), r'bytes \| None"\n.*int \| None"')
        for name in "bad_input", "calls", "coordination", "faults", "servers", "several_keys":
            with self.subTest(name):
                self.python(Path(__file__).resolve().with_name(f"{name}_test.py"))
        environment = {**os.environ, "SDK_PYTHON": str(self.folder / "venv/bin/python"), "SDK_DIRECTORY": ""}
        run(sys.executable, "-B", TOP / "tests/integration/sdks/sdk_test.py", "python", "BehaviourTest", "TokenTest",
            "CertificateTest", "BalancerTest", env=environment, timeout=INSTALL_S)


if __name__ == "__main__":
    unittest.main()
