"""The benchmark load of scripts/perf/redis_load.py counts only the commands that got the correct reply."""

import contextlib
import socket
import sys
import threading
import unittest
from collections.abc import Iterator

from support import SCRIPTS

sys.path.insert(0, SCRIPTS)
from perf import processes, redis_load


@contextlib.contextmanager
def server(commands: int, reply: bytes) -> Iterator[tuple[int, list[list[bytes]]]]:
    """Runs a fake server that reads `commands` commands, sends `reply`, and closes the connection.

    Yields the server's port and the list of the commands that it has read.
    """
    seen: list[list[bytes]] = []

    def serve() -> None:
        with listener.accept()[0] as link, link.makefile("rb") as stream:
            for _ in range(commands):
                words = int(stream.readline()[1:])
                seen.append([stream.read(int(stream.readline()[1:]) + 2)[:-2] for _ in range(words)])
            link.sendall(reply)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        yield listener.getsockname()[1], seen


def one_pipeline(port: int, command: str, depth: int, waits: bool) -> int:
    return redis_load.Load(redis_load.at_one_node(port, 5), 1, 8, waits).run((command, depth), 0)[1]


def slots(*ranges: tuple[int, int, int]) -> bytes:
    form = b"*3\r\n:%d\r\n:%d\r\n*2\r\n$9\r\n127.0.0.1\r\n:%d\r\n"
    return b"*%d\r\n" % len(ranges) + b"".join(form % one for one in ranges)


class LoadTest(unittest.TestCase):
    def test_a_pipeline_ends_with_one_wait_that_does_not_count(self) -> None:
        for replicas in 1, 2:
            with server(17, b"+OK\r\n" * 16 + b"*2\r\n:1\r\n:%d\r\n" % replicas) as (port, seen):
                self.assertEqual(one_pipeline(port, "SET", 16, waits=True), 16)
                self.assertEqual(seen.index([b"WAITAOF", b"1", b"1", b"0"]), 16)

    def test_errors_misses_and_writes_on_one_disk_fail(self) -> None:
        for command, waits, reply, message in (("SET", False, b"-ERR full\r\n", "ERR full"),
                                               ("GET", False, b"$-1\r\n", "wrong reply"),
                                               ("SET", True, b"+OK\r\n*2\r\n:1\r\n:0\r\n", "wrong reply"),
                                               ("SET", True, b"+OK\r\n", "closed")):
            with server(1 + waits, reply) as (port, _), self.assertRaisesRegex(processes.Failure, message):
                one_pipeline(port, command, 1, waits)

    def test_a_late_last_reply_changes_neither_rate_nor_latency(self) -> None:
        spans = [(i / 100, (i + 1) / 100) for i in range(99)] + [(0.99, 2)]
        sample = redis_load.sample_of(spans, 1, 16)
        self.assertAlmostEqual(sample.ops_per_s, 1600, delta=16)
        self.assertAlmostEqual(sample.p99_ms, 10)

    def test_a_cluster_client_divides_the_keys_by_their_slots(self) -> None:
        with server(1, slots((0, 4095, 1), (4096, 8191, 2), (8192, 16383, 1))) as (port, _):
            routes = redis_load.by_slot(port, 1000)
        self.assertCountEqual(routes[1] + routes[2], redis_load.at_one_node(1, 1000)[1])
        self.assertAlmostEqual(len(routes[2]), 250, delta=30)

    def test_slots_without_a_node_fail(self) -> None:
        with server(1, slots((0, 99, 1))) as (port, _), self.assertRaisesRegex(processes.Failure, "only 100 slots"):
            redis_load.by_slot(port, 10)


if __name__ == "__main__":
    unittest.main()
