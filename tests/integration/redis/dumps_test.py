"""Imports every form that a real server writes or sends: Debian's Redis, and Redis 8.8 and Valkey from conda-forge."""

import json
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from typing import Any

import random_commands
import random_deletions
import random_newer
import random_queues
import random_sets
from differential_test import SEEDS
from rdb_test import FILL, bulk, digests
from redis_nodes import BUILD, TIMEOUT_S, Connection, processes, redis_server, run, three_nodes

from perf.redis_clusters import conda_program, peer_program  # isort: skip

KEEP_COPIES = "for _, key in ipairs(redis.call('keys', '*')) do redis.call('copy', key, ARGV[1] .. key, 'db', 9) end"
# Newer commands. Each server runs the ones that it knows.
NEWER = """
XADD s 1-1 a 1; XADD s 2-1 a 1; XADD s 3-1 a 1; XADD s 4-1 a 1; XGROUP CREATE s g 0; XREADGROUP GROUP g c STREAMS s >;
XCFGSET s IDMP-MAXSIZE 50; XADD s IDMP p i * a 1; XADD s IDMPAUTO p * a 1; XACKDEL s g IDS 1 1-1;
SET a 1; SET a 2 IFEQ 1; SET a 3 IFNE 1; SET gone 1; DELEX gone IFEQ 1; MSETEX 2 m ab n cde NX EX 9000;
MSETEX 1 m xy KEEPTTL; INCREX i BYINT 5 EX 9000; HSETEX h FIELDS 1 c 1 EX 9000; HEXPIRE h 8000 FIELDS 1 c LT;
ZADD z 5 a inf b; SADD t a c; ZUNIONSTORE z1 2 z t WEIGHTS 2 3 AGGREGATE COUNT; ZINTERSTORE z2 2 z t AGGREGATE COUNT;
BITOP DIFF b1 m n a; BITOP DIFF1 b2 m n a; BITOP ANDOR b3 m n a; BITOP ONE b4 m n a;
LMOVE jobs busy LEFT RIGHT; SPOP set 7; RENAME wide wider; MOVE board 3; PFADD visitors eve; SWAPDB 0 3
"""


def commands_of(text: str) -> list[list[str]]:
    return [line.split() for line in text.split(";")]


class DebianTest(unittest.TestCase):
    maxDiff = None

    @staticmethod
    def program() -> str:
        return processes.need_program("redis-server", "redis-server")

    @classmethod
    def setUpClass(cls) -> None:
        cls.nodes = cls.enterClassContext(three_nodes())
        cls.henge = cls.enterClassContext(Connection(cls.nodes.resp_port(0)))

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="henge-dumps-")))
        self.log = self.folder / "appendonlydir"
        self.port = self.enterContext(redis_server(
            "--dir", str(self.folder), "--appendonly", "yes", "--appendfsync", "always", "--appendfilename", "my é.aof",
            "--aof-timestamp-enabled", "yes", "--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0",
            program=self.program()))
        self.redis = self.enterContext(Connection(self.port))
        self.assertEqual(self.henge.call("FLUSHALL"), b"+OK\r\n")

    def run_henge(self, *words: object, status: int = 0, piped: bytes = b"") -> tuple[Any, str]:
        done = subprocess.run(self.nodes.henge_command("-t", "30s", "-o", "json", *map(str, words)), input=piped,
                              capture_output=True, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return json.loads(done.stdout), done.stderr.decode()

    def assert_imports(self, *source: object, piped: bytes = b"") -> str:
        self.assertEqual(self.henge.call("FLUSHALL"), b"+OK\r\n")
        _, messages = self.run_henge("import", *source, piped=piped)
        for database in (0, 3):
            self.assertEqual(digests(self.henge, database), digests(self.redis, database))
        return messages

    def rewrite(self) -> None:
        self.assertIn(b"started", self.redis.call("BGREWRITEAOF"))
        self.nodes.await_that("the rewrite", lambda: b"aof_rewrite_in_progress:0" in self.redis.call("INFO"), TIMEOUT_S)

    def reload(self) -> None:
        """Makes the server replay its own log.

        The log loses some stream counters, so an import is compared with the replayed state.
        """
        self.assertEqual(self.redis.call("DEBUG", "LOADAOF"), b"+OK\r\n")

    def test_a_snapshot_from_a_file_or_a_pipe(self) -> None:
        self.redis.pipeline([["EVAL", FILL, 0], *commands_of(NEWER), ["SAVE"]])
        self.assert_imports(self.folder / "dump.rdb")
        for diskless in ("yes", "no"):
            self.redis.call("CONFIG", "SET", "repl-diskless-sync", diskless)
            sent = subprocess.run(["redis-cli", "-p", str(self.port), "--rdb", "-"], capture_output=True, check=False)
            figures, _ = self.run_henge("verify", piped=sent.stdout)
            self.assertEqual(figures["equal"], len(digests(self.redis, 0) + digests(self.redis, 3)))

    def test_a_log_with_either_kind_of_base(self) -> None:
        for preamble in ("yes", "no"):
            self.redis.pipeline([["FLUSHALL"], ["CONFIG", "SET", "aof-use-rdb-preamble", preamble], ["EVAL", FILL, 0]])
            self.rewrite()
            library = f"#!lua name=l\nredis.register_function('f', function() return '{preamble}' end)"
            self.redis.pipeline([*commands_of(NEWER), ["FUNCTION", "LOAD", "REPLACE", library]])
            self.reload()
            self.assertNotIn("warning", self.assert_imports(self.log))
            self.assertEqual(self.henge.call("FCALL", "f", 0), self.redis.call("FCALL", "f", 0))
            base, increment = (max(self.log.glob(f"*.{kind}.*")) for kind in ("base", "incr"))
            self.assertNotIn("warning", self.run_henge("verify", piped=base.read_bytes() + increment.read_bytes())[1])
            self.assertIn("import the whole directory", self.run_henge("import", "--dry-run", base)[1])

    def test_a_log_of_random_commands_leaves_what_the_server_has(self) -> None:
        for seed in SEEDS:
            self.redis.call("FLUSHALL")
            for family in (random_commands, random_sets, random_queues, random_newer, random_deletions):
                chance = random_commands.RandomCommands(seed, family)
                for number in range(10):
                    self.redis.pipeline([*family.SPILL * (number % 2), *(chance.command() for _ in range(150))])
                    self.redis.call("SELECT", 0)
                    self.redis.call("EVAL", KEEP_COPIES, 0, f"{family.__name__} {number} ")
            self.reload()
            self.redis.call("SAVE")
            self.henge.call("FLUSHALL")
            with self.subTest(seed=seed):
                written = self.run_henge("import", "--redis-db", 9, self.log)[0]["written"]
                self.assertGreater(written, 20)
                figures, _ = self.run_henge("verify", "--redis-db", 9, self.folder / "dump.rdb")
                self.assertEqual(figures["equal"], written)

    def test_a_truncated_log_imports_and_an_incomplete_directory_does_not(self) -> None:
        self.redis.pipeline(commands_of("SET a 1; MULTI; INCR a; SET b 1; EXEC"))
        copy = Path(shutil.copytree(self.log, self.folder / "copy"))
        increment = next(copy.glob("*.incr.aof"))
        increment.write_bytes(increment.read_bytes()[:-3])
        self.redis.pipeline(commands_of("SET a 1; DEL b"))
        self.assertIn("truncated within a transaction", self.assert_imports(copy))
        increment.unlink()
        self.assertIn("incr.aof", self.run_henge("import", copy, status=1)[1])
        next(copy.glob("*.manifest")).unlink()
        self.assertIn("has no manifest", self.run_henge("import", copy, status=1)[1])

    def test_a_copy_over_tls_checks_the_certificate(self) -> None:
        certificate, key, port = self.folder / "crt", self.folder / "key", processes.free_ports(1)[0]
        run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test", "-addext",
            "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate)
        self.assertEqual(self.redis.call("CONFIG", "SET", "tls-cert-file", str(certificate), "tls-key-file", str(key),
                                         "tls-ca-cert-file", str(certificate), "tls-port", port), b"+OK\r\n")
        self.redis.pipeline(commands_of(NEWER))
        url, trust = f"rediss://127.0.0.1:{port}", ("--from-ca", certificate)
        for words, status, advice in (([url], 1, "--from-ca"), ([url, *trust], 4, "--from-cert"),
                                      ([f"rediss://localhost:{port}", *trust], 1, "mismatch"),
                                      ([f"redis://127.0.0.1:{port}"], 4, "write rediss://")):
            self.assertIn(advice, self.run_henge("import", "--from", *words, status=status)[1])
        self.run_henge("import", "--from", url, *trust, "--from-cert", certificate, "--from-key", key)
        self.redis.call("SAVE")
        self.run_henge("verify", self.folder / "dump.rdb")


class ValkeyTest(DebianTest):
    @staticmethod
    def program() -> str:
        return peer_program("valkey-server", BUILD)


class Redis8Test(DebianTest):
    @staticmethod
    def program() -> str:
        return conda_program("redis-server", BUILD, "redis-server=8.8")

    def test_released_entries_can_be_claimed_at_once(self) -> None:
        self.redis.pipeline(commands_of("XADD s 1 a 1; XADD s 2 a 1; XADD s IDMP p i * a 1; XGROUP CREATE s g 0;"
                                        "XREADGROUP GROUP g c STREAMS s >; XNACK s g FAIL IDS 1 2-0; SAVE"))
        claim = ["XAUTOCLAIM", "s", "g", "next", 3_600_000, 0, "JUSTID"]
        self.assertEqual(self.henge.call("RESTORE", "s", 0, bulk(self.redis.call("DUMP", "s"))), b"+OK\r\n")
        claimed = [self.henge.call(*claim)]
        for source in ([self.folder / "dump.rdb"], [self.log], ["--from", f"redis://127.0.0.1:{self.port}"]):
            self.run_henge("import", *source)
            claimed.append(self.henge.call(*claim))
        self.assertEqual(claimed, 4 * [self.redis.call(*claim)])

    def test_an_array_or_a_vector_set_fails_alone(self) -> None:
        self.redis.pipeline(commands_of("ARINSERT a x 1 2.5 a-longer-text; VADD v VALUES 2 1 2 e; SET k v; SAVE"))
        for source in (self.folder / "dump.rdb", self.log):
            figures, messages = self.run_henge("import", source, status=1)
            self.assertEqual((figures["written"], figures["failed"]), (1, 2))
            self.assertIn("key 'a'", messages)


class LoadTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.nodes = cls.enterClassContext(three_nodes())
        cls.henge = cls.enterClassContext(Connection(cls.nodes.resp_port(0)))
        cls.nodes.change_bucket("create main --kind typed --redis-db 0")

    def total(self, name: str) -> float:
        return sum(self.nodes.figure(i, f"henge_typed_{name}_total") for i in range(3))

    def test_a_long_string_is_not_written_again_for_each_part(self) -> None:
        text, before = b"x" * (4 << 20), self.total("replies")
        dump = b"REDIS0011\xfe\0\0\x04long\x80" + len(text).to_bytes(4) + text + b"\xff" + bytes(8)
        subprocess.run(self.nodes.henge_command("-t", "30s", "import"), input=dump, capture_output=True, check=True)
        self.assertLess(self.total("replies") - before, 8)
        self.assertEqual(bulk(self.henge.call("GET", "long")), text)

    def test_a_long_string_is_not_written_again_for_the_pages_that_it_replaces(self) -> None:
        pages, text = 1000, b"x" * (3 << 20)
        self.henge.pipeline([["SETBIT", "paged", 1 << 20, 1], ["SETRANGE", "paged", 0, b"y" * 4096 * (pages + 2)]])
        batches, loads = self.total("batches"), self.total("page_loads")
        self.henge.call("SET", "paged", text)

        def has_read_all() -> bool:
            is_done = self.total("page_loads") - loads >= pages
            self.assertLess(self.total("batches") - batches, 8)
            return is_done

        self.nodes.await_that("the reads before the release of the pages", has_read_all, TIMEOUT_S)
        self.assertEqual(bulk(self.henge.call("GET", "paged")), text)
        self.assertTrue(has_read_all())

    def test_skip_counts_the_parts_of_a_key_and_leaves_out_only_whole_keys(self) -> None:
        items = 2500  # The import divides this list into three records, which follow the record of the database.
        dump = b"REDIS0011\xfe\0\1\1l\x80" + items.to_bytes(4) + b"\1i" * items + b"\0\1k\1v\xff" + bytes(8)
        for skip, written in ((2, 2), (4, 1)):
            done = subprocess.run(self.nodes.henge_command("-o", "json", "import", "--skip", str(skip)), input=dump,
                                  capture_output=True, check=True)
            self.assertEqual(json.loads(done.stdout)["written"], written)
        self.assertEqual(self.henge.call("LLEN", "l"), b":%d\r\n" % items)

    def test_an_import_outlasts_a_stall_of_all_nodes(self) -> None:
        timeout_s = 2
        importer = self.enterContext(subprocess.Popen(
            self.nodes.henge_command("-t", f"{timeout_s}s", "-b", "main", "import"), stdin=subprocess.PIPE,
            stderr=subprocess.PIPE, text=True, bufsize=1))
        part = {"key": "list", "type": "list"}
        print(json.dumps(part | {"part": 1, "more": True, "items": ["a"]}), file=importer.stdin)
        self.nodes.await_that("the first part", lambda: self.henge.call("LLEN", "list") == b":1\r\n", TIMEOUT_S)
        for i in range(3):
            self.nodes.freeze(i)
        for record in (part | {"part": 2, "items": ["b"]}, {"key": "text", "value": "v"}):
            print(json.dumps(record), file=importer.stdin)
        time.sleep(1.5 * timeout_s)  # Keep the nodes frozen for longer than the import's timeout.
        for i in range(3):
            self.nodes.nodes[i].send_signal(signal.SIGCONT)
        self.assertIn("imported 2 records", importer.communicate()[1])
        self.assertEqual(self.henge.pipeline(commands_of("LLEN list; GET text")), [b":2\r\n", b"$1\r\nv\r\n"])


if __name__ == "__main__":
    unittest.main()
