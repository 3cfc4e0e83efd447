"""The SDK of this tree, and a test case with nodes and a bucket of each kind."""

import asyncio
import inspect
import os
import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
SOURCES = str(TOP / "client/python/src")
sys.path[1:1] = [SOURCES, str(TOP / "tests/integration/redis")]
# For the test programs that fork, as docs/reference/sdks/python.md advises.
os.environ["GRPC_ENABLE_FORK_SUPPORT"] = "0"
import henge  # noqa: E402
from redis_nodes import BUILD, TIMEOUT_S, RedisNodes, processes, run  # noqa: E402, F401


def spawn(command, yields=False, **settings):
    """Starts a process without a preexec_fn, which needs a fork that may hang while gRPC's threads run."""
    assert not yields
    environment = processes.environment()
    environment.pop("GRPC_POLL_STRATEGY", None)  # The SDK may have set this variable, and nodes should run as usual.
    return subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], stdin=subprocess.DEVNULL,
                            start_new_session=True, env=environment, **settings)


processes._spawn = spawn


class Awaited:
    """Wraps an AsyncClient in the blocking calls of a Client. Each call runs in an event loop of its own."""

    def __init__(self, client):
        self._client = client

    def __getattr__(self, name):
        async def collect(items):
            return [item async for item in items]

        def call(*arguments, **keywords):
            result = getattr(self._client, name)(*arguments, **keywords)
            if isinstance(result, henge.AsyncClient):
                return Awaited(result)
            return asyncio.run(collect(result) if inspect.isasyncgen(result) else result)

        return call


class SdkTest(unittest.TestCase):
    Nodes = RedisNodes
    SIZE = 3

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="henge-python-")))
        cls.nodes = cls.enterClassContext(cls.Nodes(cls.folder, size=cls.SIZE))
        cls.client = cls.enterClassContext(henge.Client(cls.nodes.endpoints, timeout=TIMEOUT_S, connect_timeout=30))
        for kind, settings in ("linearizable", {}), ("typed", {}), ("cache", {"max_memory": 8 << 20}):
            cls.client.create_bucket(kind, kind=kind, exist_ok=True, **settings)
        cls.nodes.await_state()

    def new_client(self, kind=henge.Client, endpoints=None, **settings):
        client = kind(endpoints or self.nodes.endpoints, **{"timeout": TIMEOUT_S, "connect_timeout": 30, **settings})
        self.addCleanup((client if kind is henge.Client else Awaited(client)).close)
        return client

    def until(self, what, ready):
        processes.wait_until(ready, None, what, TIMEOUT_S, 0.01)

    def program(self, text, **environment):
        """Starts a Python process in which `client` is a client of the nodes."""
        head = f"import henge, os\nclient = henge.Client({self.nodes.endpoints!r}, timeout=60, connect_timeout=30)\n"
        process = self.enterContext(subprocess.Popen(
            [sys.executable, "-Bu", "-c", head + textwrap.dedent(text)], text=True, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, env={**os.environ, "PYTHONPATH": SOURCES, **environment}))
        self.addCleanup(process.kill)
        return process
