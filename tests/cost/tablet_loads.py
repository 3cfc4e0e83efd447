"""The loads of path_counts.py for a database with tablets. Each returns its number of requests."""

import contextlib
import random
import re
import socket
from binascii import crc_hqx
from collections.abc import Callable

from perf import processes
from perf.redis_connection import TIMEOUT_S, Connection

CONNECTIONS = 63
DEPTH = 16
KEYS = [b"key:%d" % number for number in range(2000)]
SLOTS = 16384
TURNS = 20
VALUE = b"$256\r\n" + b"v" * 256 + b"\r\n"
# Matches a range in a reply of CLUSTER SLOTS: the first slot, the last slot, and the port of their master.
SLOT_RANGE = re.compile(rb":(\d+)\r\n:(\d+)\r\n\*\d+\r\n\$\d+\r\n[^\r]*\r\n:(\d+)\r\n")


def keys_by_port(port: int) -> dict[int, list[bytes]]:
    """Divides the keys among the masters' ports, as a cluster client does."""
    with Connection(port) as connection:
        ranges = [map(int, found) for found in SLOT_RANGE.findall(connection.call("CLUSTER", "SLOTS"))]
    keys: dict[int, list[bytes]] = {}
    for first, last, master in ranges:
        keys.setdefault(master, []).extend(key for key in KEYS if first <= crc_hqx(key, 0) % SLOTS <= last)
    return keys


def fill(port: int) -> None:
    with Connection(port) as connection:
        replies = set(connection.pipeline([("SET", key, "v" * 256) for key in KEYS]))
    if replies != {b"+OK\r\n"}:
        raise processes.Failure(f"SET has answered {replies}")


def pipelines(command: str, keys: dict[int, list[bytes]]) -> Callable[[], int]:
    """Returns a pipelined load.

    All connections send before any of them reads a reply, so that a busy machine doesn't shrink the node's batches.
    """
    form = {"SET": b"*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n" + VALUE, "GET": b"*2\r\n$3\r\nGET\r\n$%d\r\n%s\r\n"}[command]
    expected = (b"+OK\r\n" if command == "SET" else VALUE) * DEPTH
    ports = [port for port in keys for _ in range(CONNECTIONS // len(keys))]
    draw = random.Random(1)
    turns = [[b"".join(form % (len(key), key) for key in draw.sample(keys[port], DEPTH)) for port in ports]
             for _ in range(TURNS)]

    def load() -> int:
        with contextlib.ExitStack() as stack:
            sockets = [stack.enter_context(socket.create_connection(("127.0.0.1", port), TIMEOUT_S)) for port in ports]
            inputs = [stack.enter_context(one.makefile("rb")) for one in sockets]
            for turn in turns:
                for one, pipeline in zip(sockets, turn, strict=True):
                    one.sendall(pipeline)
                for replies in inputs:
                    for line in expected.splitlines(keepends=True):
                        if (got := replies.readline()) != line:
                            raise processes.Failure(f"{command} has answered {got!r}")
        return TURNS * len(ports) * DEPTH

    return load


def full_scan(port: int) -> Callable[[], int]:
    def load() -> int:
        cursor, seen = b"", []
        with Connection(port) as connection:
            while cursor != b"0":
                lines = connection.call("SCAN", cursor or b"0", "COUNT", 1000).splitlines()
                if len(lines) == 1:
                    raise processes.Failure(f"SCAN has answered {lines[0]!r}")
                cursor = lines[2]
                seen += lines[5::2]
        if sorted(seen) != sorted(KEYS):
            raise processes.Failure(f"SCAN has listed {len(seen)} keys of {len(KEYS)}")
        return 1

    return load
