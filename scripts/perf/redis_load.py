"""A closed loop of SET or GET, for the loads that redis-benchmark can't make.

redis-benchmark can't end a pipeline with WAITAOF, and as a cluster client it needs hash tags in its keys. Here all
pipelines and their replies are made beforehand, so that Python adds little to the cost of the system calls.
"""

import binascii
import contextlib
import dataclasses
import random
import re
import select
import socket
import time
from collections.abc import Sequence

from . import processes
from .redis_compare import Sample, Stage
from .redis_connection import TIMEOUT_S, Connection

SLOTS = 16384
# In a reply of CLUSTER SLOTS, this finds the first slot, the last one, and the port of their node.
SLOT_RANGE = re.compile(rb":(\d+)\r\n:(\d+)\r\n\*\d+\r\n\$\d+\r\n[^\r]*\r\n:(\d+)\r\n")
OK = b"+OK\r\n"
WAIT = b"*4\r\n$7\r\nWAITAOF\r\n$1\r\n1\r\n$1\r\n1\r\n$1\r\n0\r\n"
WAIT_REPLIES = (b"*2\r\n:1\r\n:1\r\n", b"*2\r\n:1\r\n:2\r\n")  # WAITAOF asks for one replica, but two may have synced.
KEYS_OF_ONE_FILL = 500
READ_BYTES = 1 << 16

Routes = dict[int, list[bytes]]  # For each port, the keys that its clients use.
Exchange = tuple[bytes, tuple[bytes, ...]]  # The bytes of a pipeline, and the replies that count as correct for it.
Span = tuple[float, float]  # When a pipeline was sent and when it was answered, in seconds after the start.


def at_one_node(port: int, keys: int) -> Routes:
    return {port: [b"key:%012d" % number for number in range(keys)]}


def by_slot(port: int, keys: int) -> Routes:
    """Assigns each key to the port that CLUSTER SLOTS names for it, as a cluster client does."""
    with Connection(port) as connection:
        ranges = SLOT_RANGE.findall(connection.call("CLUSTER", "SLOTS"))
    nodes = {slot: int(node) for first, last, node in ranges for slot in range(int(first), int(last) + 1)}
    if len(nodes) != SLOTS:
        raise processes.Failure(f"CLUSTER SLOTS names a node for only {len(nodes)} slots")
    routes: Routes = {}
    for key in at_one_node(port, keys)[port]:
        routes.setdefault(nodes[binascii.crc_hqx(key, 0) % SLOTS], []).append(key)
    return routes


def _bulk(word: bytes) -> bytes:
    return b"$%d\r\n%s\r\n" % (len(word), word)


@dataclasses.dataclass(slots=True)
class _Client:
    link: socket.socket
    exchanges: list[Exchange]
    replies: tuple[bytes, ...] = ()
    received: bytes = b""
    sent_at: float = 0

    def send(self, now: float) -> None:
        pipeline, self.replies = self.exchanges[int(random.random() * len(self.exchanges))]
        self.received, self.sent_at = b"", now
        self.link.sendall(pipeline)

    def receive(self) -> bool:
        """Reads from the socket, and returns whether the reply is complete.

        Raises for a wrong reply, since quick errors and misses would inflate the measured rate.
        """
        part = self.link.recv(READ_BYTES)
        if not part:
            raise processes.Failure("the server has closed a connection")
        self.received += part
        if self.received in self.replies:
            return True
        for reply in self.replies:
            if reply.startswith(self.received):
                return False
        raise processes.Failure(f"a pipeline has got a wrong reply, which ends with {self.received[-200:]!r}")


class Load:
    """A load whose connections are divided evenly among the ports. With `waits`, write pipelines end with WAITAOF."""

    def __init__(self, routes: Routes, connections: int, value_size: int, waits: bool = False) -> None:
        self._routes = routes
        self._ports = [list(routes)[i % len(routes)] for i in range(connections)]
        self._values = {key: random.randbytes(value_size) for keys in routes.values() for key in keys}
        self._waits = waits
        self._exchanges: dict[tuple[Stage, int], list[Exchange]] = {}

    def fill(self) -> None:
        for port, keys in self._routes.items():
            with Connection(port) as connection:
                for first in range(0, len(keys), KEYS_OF_ONE_FILL):
                    words = (word for key in keys[first:first + KEYS_OF_ONE_FILL] for word in (key, self._values[key]))
                    if (reply := connection.call("MSET", *words)) != OK:
                        raise processes.Failure(f"MSET has answered {reply!r}")

    def run(self, stage: Stage, seconds: float) -> tuple[Sample, int]:
        """Returns the rate with the latencies of whole pipelines, and the number of commands. WAITAOF doesn't count."""
        with contextlib.ExitStack() as stack:
            clients = []
            for port in self._ports:
                # The socket has no timeout, because with a timeout Python would call poll() before each send and
                # receive.
                link = stack.enter_context(socket.create_connection(("127.0.0.1", port)))
                link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                clients.append(_Client(link, self._exchanges_of(stage, port)))
            spans = _closed_loop(clients, seconds)
        return sample_of(spans, seconds, stage[1]), len(spans) * stage[1]

    def _exchanges_of(self, stage: Stage, port: int) -> list[Exchange]:
        if (stage, port) not in self._exchanges:
            (command, depth), keys = stage, self._routes[port]
            drawn = random.sample(keys, len(keys)) + random.choices(keys, k=-len(keys) % depth)
            self._exchanges[stage, port] = [self._exchange(command, drawn[first:first + depth])
                                            for first in range(0, len(drawn), depth)]
        return self._exchanges[stage, port]

    def _exchange(self, command: str, keys: Sequence[bytes]) -> Exchange:
        if command == "GET":
            return (b"".join(b"*2\r\n$3\r\nGET\r\n" + _bulk(key) for key in keys),
                    (b"".join(_bulk(self._values[key]) for key in keys),))
        writes = b"".join(b"*3\r\n$3\r\nSET\r\n" + _bulk(key) + _bulk(self._values[key]) for key in keys)
        if self._waits:
            return writes + WAIT, tuple(OK * len(keys) + reply for reply in WAIT_REPLIES)
        return writes, (OK * len(keys),)


def sample_of(spans: list[Span], seconds: float, depth: int) -> Sample:
    """Returns the rate and the latencies of a load that has run for `seconds`.

    A pipeline that ends later counts only by the fraction of its time that lies within the load. Once the writes stop,
    Valkey takes up to a second for the last WAITAOF. That time must not lower its rate.
    """
    pipelines = sum(min(1, (seconds - sent) / (answered - sent)) for sent, answered in spans if sent < seconds)
    within = [span for span in spans if span[1] <= seconds] or spans
    latencies_ms = sorted(1000 * (answered - sent) for sent, answered in within)
    p50_ms, p99_ms = (latencies_ms[len(within) * percent // 100] for percent in (50, 99))
    return Sample(depth * pipelines / seconds if seconds else 0, p50_ms, p99_ms)


def _closed_loop(clients: list[_Client], seconds: float) -> list[Span]:
    spans = []
    waiting = {client.link.fileno(): client for client in clients}
    with select.epoll() as poller:
        begun = time.monotonic()
        for client in clients:
            poller.register(client.link, select.EPOLLIN)
            client.send(time.monotonic() - begun)
        while waiting:
            if not (events := poller.poll(TIMEOUT_S)):
                raise processes.Failure(f"no reply has come in {TIMEOUT_S} s")
            for descriptor, _ in events:
                client = waiting[descriptor]
                if client.receive():
                    now = time.monotonic() - begun
                    spans.append((client.sent_at, now))
                    if now < seconds:
                        client.send(now)
                    else:
                        poller.unregister(waiting.pop(descriptor).link)
    return spans
