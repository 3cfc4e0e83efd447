"""A client that decodes replies, and a test case with nodes to connect it to."""

import contextlib
import socket
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "redis"))
from redis_nodes import BUILD, TIMEOUT_S, FixedPortNodes, RedisNodes, sequencer_of  # noqa: F401

HENGED = str(Path(BUILD, "bin", "henged"))
HENGE = str(Path(BUILD, "bin", "henge"))


def encode(*words):
    texts = [str(word).encode("latin-1") for word in words]
    return b"*%d\r\n" % len(texts) + b"".join(b"$%d\r\n%s\r\n" % (len(text), text) for text in texts)


class Client:
    """A Redis client that decodes replies.

    Simple strings and errors keep their first character, so "+OK" differs from a bulk string. A push is a tuple.
    """

    def __init__(self, port, tls=None):
        self.socket = socket.create_connection(("127.0.0.1", port), TIMEOUT_S)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="127.0.0.1")
        self._input = self.socket.makefile("rb")
        self.send = self.socket.sendall

    def close(self):
        self._input.close()
        self.socket.close()

    def __call__(self, *words):
        self.send(encode(*words))
        return self.read()

    def lines(self, *lines):
        """Sends a pipeline of inline commands, and returns their replies."""
        self.send("".join(f"{line}\r\n" for line in lines).encode())
        return [self.read() for _ in lines]

    def info(self, *sections):
        return dict(line.split(":", 1) for line in self("INFO", *sections).splitlines() if ":" in line)

    def read(self):
        line = self._input.readline().decode("latin-1")
        if not line:
            raise ConnectionError("the node has closed the connection")
        kind, text = line[0], line[1:-2]
        if kind in "+-":
            return kind + text
        if kind == ":":
            return int(text)
        if kind == "_" or text == "-1":
            return None
        if kind in "$=":
            return self._input.read(int(text) + 2)[:-2].decode("latin-1")
        if kind == "%":
            return {self.read(): self.read() for _ in range(int(text))}
        return (tuple if kind == ">" else list)(self.read() for _ in range(int(text)))

    def rest(self):
        """Returns all bytes that arrive until the node closes the connection."""
        received = bytearray()
        with contextlib.suppress(ConnectionResetError):
            while part := self._input.read1(1 << 20):
                received += part
        return bytes(received)


class Nodes(RedisNodes):
    """Nodes that count as ready without a test write by the SDK, which an access file would refuse."""

    def _ready(self):
        return all(Path(self._ready_file(i)).exists() for i in range(self.size))

    def await_links(self):
        """Waits until each node reaches all others.

        A node is ready once it reaches a majority, but some commands need all nodes.
        """
        def reaches_all(i):
            with contextlib.closing(Client(self.resp_port(i))) as client:
                return (f"cluster_known_nodes:{self.size}" in client("CLUSTER", "INFO")
                        and client.info("henge")["henge_members_alive"] == str(self.size))
        self.await_that("all links", lambda: all(map(reaches_all, range(self.size))), TIMEOUT_S)

    def log(self, i):
        return Path(self._log(i)).read_text()


class PortTest(unittest.TestCase):
    @classmethod
    def new_folder(cls):
        return Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="henge-resp-")))

    @classmethod
    def start(cls, *settings, size=1, **options):
        cls.nodes = cls.enterClassContext(Nodes(cls.new_folder(), ("--shards", "2", *settings), size=size, **options))

    def tearDown(self):
        self.nodes.check()

    def connect(self, node=0, tls=None):
        return self.enterContext(contextlib.closing(Client(self.nodes.resp_port(node), tls)))

    def select(self, database, node=0):
        client = self.connect(node)
        self.assertEqual(client("SELECT", database), "+OK")
        return client

    def new_database(self, number, flags=""):
        """Creates the bucket dbNUMBER, and returns a client that has selected it."""
        self.nodes.change_bucket(f"create db{number} --kind typed --redis-db {number} {flags}")
        return self.select(number)

    def run_henge(self, line):
        return self.nodes.run(line.split(), 4 * TIMEOUT_S)

    def until(self, what, ready):
        self.nodes.await_that(what, ready, TIMEOUT_S, 0.01)
