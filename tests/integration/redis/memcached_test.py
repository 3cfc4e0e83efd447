"""Other people's clients on a cache, and the same commands sent to Debian's memcached and to Henge."""

import random
import socket
import sys
import unittest
from pathlib import Path

from redis_nodes import BUILD, INSTALL_S, TIMEOUT_S, processes, run, three_nodes

from perf.cache_stores import MemcachedServer  # isort: skip

PACKAGES = ("pymemcache==4.0.*", "Django==5.2.*", "redis==6.*")


def random_command(draw):
    """Memcached pads a number that becomes shorter, so none does."""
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


def dialogue(port, commands):
    with socket.create_connection(("127.0.0.1", port), TIMEOUT_S) as link, link.makefile("rb") as replies:
        link.sendall("".join(f"{command}\r\nmn\r\n" for command in commands).encode() + b"quit\r\n")
        return replies.read().split(b"MN\r\n")[:-1]


class MemcachedTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(three_nodes("--memcached-listen", "127.0.0.1:0"))
        cls.nodes.change_bucket("create memcached --kind cache --max-memory 32MiB --redis-db 0")
        cls.port = cls.nodes.port(0, "memcached")

    def test_memccapable(self):
        program = processes.need_program("memccapable", "libmemcached-tools")
        self.assertIn("All tests passed", run(program, "-a", "-h", "127.0.0.1", "-p", self.port, "-t", 30))

    def test_python_clients(self):
        python = Path(BUILD, "cache-clients/bin/python")
        run(sys.executable, "-m", "venv", python.parents[1])
        run(python, "-m", "pip", "install", "--quiet", "--no-compile", *PACKAGES, timeout=INSTALL_S)
        run(python, "-B", Path(__file__).with_name("cache_clients") / "check.py", self.port, self.nodes.resp_port(1))

    def test_replies_equal_those_of_memcached(self):
        draw = random.Random(1)
        with processes.scratch_folder("henge-memcached") as folder, MemcachedServer(folder, BUILD, 64) as theirs:
            for _ in range(10):
                commands = [random_command(draw) for _ in range(500)]
                wanted, got = dialogue(theirs.port, commands), dialogue(self.port, commands)
                for i, pair in enumerate(zip(got, wanted, strict=True)):
                    self.assertEqual(*pair, commands[max(0, i - 8):i + 1])


if __name__ == "__main__":
    unittest.main()
