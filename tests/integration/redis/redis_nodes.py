"""Three nodes with a Redis port each, Debian's redis-server, and a plain connection to either."""

import contextlib
import os
import socket
import sys
import tempfile
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
BUILD = os.environ.get("BUILD_FOLDER", str(TOP / "build"))
TIMEOUT_S = 60

sys.path.insert(0, str(TOP / "scripts"))
from perf import clusters, processes  # noqa: E402


class RedisNodes(clusters.HengeCluster):
    """A context manager. `settings` are further arguments of each henged."""

    def __init__(self, folder, settings=(), token_file=None, **options):
        super().__init__(folder, BUILD, settings=("--resp-listen", "127.0.0.1:0", *settings), **options)
        if token_file:
            self._client_flags = [f"--token-file={token_file}"]

    def resp_port(self, i):
        """It changes when the node starts again."""
        lines = Path(self._ready_file(i)).read_text().split()
        return next(int(line.rsplit(":", 1)[1]) for line in lines if line.startswith("resp="))

    @property
    def resp_ports(self):
        return [self.resp_port(i) for i in range(self.size)]


@contextlib.contextmanager
def three_nodes(*settings, **options):
    with tempfile.TemporaryDirectory(prefix="henge-redis-") as folder, RedisNodes(folder, settings, **options) as nodes:
        yield nodes


@contextlib.contextmanager
def redis_server(*settings):
    """The port of a new, empty Redis on loopback."""
    children = processes.Processes()
    with tempfile.TemporaryDirectory(prefix="henge-redis-") as folder:
        port, log = processes.free_ports(1)[0], Path(folder, "log")
        try:
            children.start([processes.need_program("redis-server", "redis-server"), "--bind", "127.0.0.1",
                            "--port", str(port), "--save", "", *settings], log, cwd=folder)
            processes.wait_until(lambda: "Ready to accept" in log.read_text(), children, "redis-server")
            yield port
        finally:
            children.stop()


class Connection(contextlib.AbstractContextManager):
    """Sends commands, and returns the bytes of their replies."""

    def __init__(self, port):
        self._socket = socket.create_connection(("127.0.0.1", port), TIMEOUT_S)
        self._input = self._socket.makefile("rb")

    def __exit__(self, *_):
        self._input.close()
        self._socket.close()

    def call(self, *words):
        return self.pipeline([words])[0]

    def pipeline(self, commands):
        parts = []
        for command in commands:
            words = [word if isinstance(word, bytes) else str(word).encode() for word in command]
            parts += [b"*%d\r\n" % len(words), *(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)]
        self._socket.sendall(b"".join(parts))
        return [self.read() for _ in commands]

    def read(self):
        line = self._input.readline()
        if not line:
            raise ConnectionError("the server has closed the connection")
        kind = line[:1]
        if kind in b"$=" and int(line[1:]) >= 0:
            return line + self._input.read(int(line[1:]) + 2)
        if kind in b"*~>%":
            return line + b"".join(self.read() for _ in range(int(line[1:]) * (2 if kind == b"%" else 1)))
        return line
