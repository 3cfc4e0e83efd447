"""Third-party clients on a cache, and the same commands sent to Debian's memcached and to Henge."""

import os
import random
import socket
import struct
import sys
import unittest
from pathlib import Path

from random_meta import ask, comparable_reply, random_meta_command
from redis_nodes import BUILD, INSTALL_S, TIMEOUT_S, processes, run, three_nodes

from perf.cache_stores import MemcachedServer  # isort: skip

PACKAGES = ("pymemcache==4.0.*", "Django==6.1.*", "redis==8.2.*")


def random_command(draw):
    """Returns a random text command. No command shortens a number, because Memcached would pad it."""
    key, value = draw.choice("abc"), draw.choice(["7", "41", "text", "a\r\nb"])
    life, flags, quiet = draw.choice([0, 0, 1000, -1]), draw.choice([0, 2**32 - 1]), draw.choice(["", " noreply"])

    def some(*choices):
        return " ".join(draw.sample(choices, draw.randrange(len(choices) + 1)))

    return draw.choice([
        f"{draw.choice(['set', 'add', 'replace', 'append', 'prepend'])} {key} {flags} {life} {len(value)}{quiet}\r\n"
        + value, f"cas {key} 0 0 {len(value)} {2**63}\r\n{value}", "get a b c", f"gat {life} {key}",
        f"delete {key}{quiet}", f"touch {key} {life}{quiet}", f"incr {key} 3{quiet}", f"decr {key} 0",
        f"mg {key} {some('v', 'f', 's', 'q', 'T1000')}", f"md {key} {some('q', 'k', 'Ox', f'C{2**63}')}",
        f"ms {key} {len(value)} {some('q', 'k', 'Ox', f'F{flags}', f'T{life}', 'M' + draw.choice('SERAP'))}\r\n{value}",
        f"ma {key} J5 {some('v', 'N0', 'D2')}", "ms YQ== 1 b k\r\n1"])


# Each of these commands is sent after the key k was set to 1.
ODD_COMMANDS = [
    "delete k 5", "delete", "touch k x", "touch k", "gat x k", "gat 5", "set k 0 0 -1", "set k +1 +0 +1\r\nx\r\nget k",
    "set k 0 0 1 other\r\nx", "incr k +1", "incr k -1", "incr k", "stats sizes", "stats reset", "stats extstore",
    "stats other", "flush_all x", "flush_all -1", "flush_all 00", "verbosity", "verbosity x", "mn x",
    "get", "mg", "mg k zz", "ms k", "ms k x", "mg k Tx", "ms k 1 MX\r\nx", "GET k", "",
    "ms", "md", "ma", "ms absent 1 MR C5\r\nx", "md k I\r\nappend k 0 0 1\r\n2\r\nmg k v\r\nget k", "md *** b",
    "mg k O" + "x" * 40, "md k O" + "x" * 40, "mg k T100 R-1", "mg k T100 R2592001",
    *(f"set k 0 0 {len(value)}\r\n{value}\r\nincr k 1" for value in (" 5 ", "99 ", "+05", "5 x", "5x", "", "-5"))]


def random_packet(draw):
    """Returns a random binary request. No request shortens a number, and a cas is either absent or wrong."""
    key, value = draw.choice([b"a", b"b", b"c \r\n"]), draw.choice([b"7", b"41", b"text", b""])
    life, cas = struct.pack(">I", draw.choice([0, 1000])), draw.choice([0, 0, 2**63])
    counter = struct.pack(">Q", 5) + draw.choice([life, b"\xff" * 4])
    opcodes, extras, key, value, cas = draw.choice([
        ((0x00, 0x09, 0x0c, 0x0d), b"", key, b"", 0), ((0x1c, 0x1d, 0x1e, 0x23, 0x24), life, key, b"", 0),
        ((0x01, 0x02, 0x03, 0x11, 0x12, 0x13), draw.randbytes(4) + life, key, value, cas),
        ((0x0e, 0x0f, 0x19, 0x1a), b"", key, value, cas), ((0x04, 0x14), b"", key, b"", cas),
        ((0x05, 0x15), struct.pack(">Q", 3) + counter, key, b"", cas),
        ((0x06, 0x16), bytes(8) + counter, key, b"", cas),
        ((0x0a, 0x55, 0x20), b"", b"", b"", 0)])
    body = extras + key + value
    return struct.pack(">BBHB3xI4sQ", 0x80, draw.choice(opcodes), len(key), len(extras), len(body), draw.randbytes(4),
                       cas) + body


def binary_dialogue(port, packets):
    """Flushes the cache, sends the packets, and returns the replies. Each cas is reduced to whether it is present."""
    flush, end = (struct.pack(">BB22x", 0x80, opcode) for opcode in (0x18, 0x17))
    with socket.create_connection(("127.0.0.1", port), TIMEOUT_S) as link, link.makefile("rb") as stream:
        link.sendall(flush + b"".join(packets) + end)
        replies = []
        while header := stream.read(24):
            replies.append((header[:16], any(header[16:]), stream.read(int.from_bytes(header[8:12]))))
        return replies


def dialogue(port, commands):
    with socket.create_connection(("127.0.0.1", port), TIMEOUT_S) as link, link.makefile("rb") as replies:
        link.sendall("".join(f"{command}\r\nmn\r\n" for command in commands).encode() + b"quit\r\n")
        return replies.read().split(b"MN\r\n")[:-1]


class SteadyMemcached(MemcachedServer):
    """Memcached without its LRU threads.

    If such a thread holds a counter during an increment, the counter loses the item state that meta commands report.
    """

    def _command(self, node: int) -> list[str]:
        return [*super()._command(node), "-o", "no_lru_maintainer,no_lru_crawler"]


class MemcachedTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(three_nodes("--memcached-listen", "127.0.0.1:0"))
        cls.nodes.change_bucket("create memcached --kind cache --max-memory 32MiB --redis-db 0")
        cls.port = cls.nodes.port(0, "memcached")

    def test_memccapable(self):
        program = processes.need_program("memccapable", "libmemcached-tools")
        for protocol in ("-a", "-b"):
            self.assertIn("All tests passed", run(program, protocol, "-h", "127.0.0.1", "-p", self.port, "-t", 30))

    def test_python_clients(self):
        python = Path(BUILD, "cache-clients/bin/python")
        run(sys.executable, "-m", "venv", python.parents[1])
        run(python, "-m", "pip", "install", "--quiet", "--no-compile", *PACKAGES, timeout=INSTALL_S)
        run(python, "-B", Path(__file__).with_name("cache_clients") / "check.py", self.port, self.nodes.resp_port(1))

    def test_replies_equal_those_of_memcached(self):
        draw = random.Random(1)
        with processes.scratch_folder("henge-memcached") as folder, MemcachedServer(folder, BUILD, 64) as theirs:
            dialogue(self.port, ["flush_all"])
            for _ in range(10):
                commands = [random_command(draw) for _ in range(500)]
                wanted, got = dialogue(theirs.port, commands), dialogue(self.port, commands)
                for i, pair in enumerate(zip(got, wanted, strict=True)):
                    self.assertEqual(*pair, commands[max(0, i - 8):i + 1])
            for command in ODD_COMMANDS:
                commands = ["set k 0 0 1\r\n1", command]
                self.assertEqual(dialogue(self.port, commands), dialogue(theirs.port, commands), command)

    def test_random_flags_of_meta_commands(self) -> None:
        """SEEDS="7 8 9" tries other commands."""
        folder = self.enterContext(processes.scratch_folder("henge-memcached"))
        ports = self.port, self.enterContext(SteadyMemcached(folder, BUILD, 64)).port
        links = [self.enterContext(socket.create_connection(("127.0.0.1", port), TIMEOUT_S)) for port in ports]
        servers = [self.enterContext(link.makefile("rwb")) for link in links]
        for seed in os.environ.get("SEEDS", "1 2 3").split():
            draw = random.Random(seed)
            for server in servers:
                # Use up the first cas, so that from here on no item has the cas 1.
                ask(server, "ms a 0\r\n\r\nmd a\r\nmd b")
            commands = [random_meta_command(draw) for _ in range(2000)]
            with self.subTest(seed=seed):
                for i, command in enumerate(commands):
                    got, wanted = (comparable_reply(server, command) for server in servers)
                    self.assertEqual(got, wanted, commands[max(0, i - 8):i + 1])

    def test_binary_replies_equal_those_of_memcached(self):
        draw = random.Random(1)
        with processes.scratch_folder("henge-memcached") as folder, MemcachedServer(folder, BUILD, 64) as theirs:
            packets = [random_packet(draw) for _ in range(3000)]
            asked = {packet[12:16]: packet for packet in packets}
            wanted, got = binary_dialogue(theirs.port, packets), binary_dialogue(self.port, packets)
            for pair in zip(got, wanted, strict=True):
                self.assertEqual(*pair, [asked[header[12:]] for header, _, _ in pair])


if __name__ == "__main__":
    unittest.main()
