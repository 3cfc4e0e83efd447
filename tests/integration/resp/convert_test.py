"""`henge bucket convert` while clients work. KEYS is the size of the database."""

import concurrent.futures
import contextlib
import os
import subprocess
import threading
import time
import unittest

from wire import TIMEOUT_S, Client, PortTest

KEYS = int(os.environ.get("KEYS", "5000"))
FILL = "for i = ARGV[1], ARGV[2] do redis.call('set', 'key:' .. i, i) end"
KINDS = ["HSET h f v g w", "HPEXPIREAT h 4102444800000 FIELDS 1 f", "SETBIT b 999999 1", "XADD s 1-1 f v",
         "SET t v PXAT 4102444800000", "INCRBY n 5", "SET gone v", "DEL gone",
         "ZADD z " + " ".join(f"{i} {i}" for i in range(900))]
READS = ["HPEXPIRETIME h FIELDS 2 f g", "BITPOS b 1", "XLEN s", "PEXPIRETIME t", "GET n", "GET gone", "ZRANGE z 0 -1"]


class ConvertTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start(size=3)

    def database(self, number):
        self.nodes.change_bucket(f"create db{number} --kind typed --redis-db {number}")
        client = self.connect()
        client("SELECT", number)
        for first in range(0, KEYS, 1000):
            self.assertIsNone(client("EVAL", FILL, 0, first, min(first + 1000, KEYS) - 1))
        return client

    def convert(self, name, *flags):
        return subprocess.run(self.nodes.henge_command("bucket", "convert", name, *flags), capture_output=True,
                              text=True, check=False)

    def count_up(self, number, node, stop):
        """Increments a counter until `stop` is set.

        Returns the number of acknowledged increments, the number with an unknown outcome, and the longest wait.
        """
        acknowledged = in_doubt = longest_s = 0
        with contextlib.closing(Client(self.nodes.resp_port(node))) as client:
            client("SELECT", number)
            while not stop.is_set():
                began = time.monotonic()
                reply = client("INCR", f"count:{node}")
                longest_s = max(longest_s, time.monotonic() - began)
                if isinstance(reply, int):
                    acknowledged += 1
                    self.assertIn(reply, range(acknowledged, acknowledged + in_doubt + 1))
                    self.assertEqual(client("SET", f"new:{node}:{acknowledged}", 1), "+OK")
                else:
                    in_doubt += 1
        return acknowledged, in_doubt, longest_s

    @contextlib.contextmanager
    def writers(self, number, nodes):
        stop, counts = threading.Event(), {}
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = {node: pool.submit(self.count_up, number, node, stop) for node in nodes}
            try:
                yield counts
            finally:
                stop.set()
        counts.update({node: one.result() for node, one in running.items()})
        print(f"acknowledged, in doubt, longest wait: {counts}", flush=True)

    def assert_spread_and_whole(self, number, counts):
        client = self.connect(1)
        client("SELECT", number)
        self.assertIn("CROSSSLOT", client("RENAME", "key:1", "key:2"))
        names = [f"key:{i}" for i in range(KEYS)]
        for first in range(0, KEYS, 1000):
            some = names[first:first + 1000]
            self.assertEqual(client("MGET", *some), [name[4:] for name in some])
        for node, (acknowledged, in_doubt, _) in counts.items():
            self.assertIn(int(client("GET", f"count:{node}")), range(acknowledged, acknowledged + in_doubt + 1))
            self.assertEqual(client("EXISTS", *(f"new:{node}:{i + 1}" for i in range(acknowledged))), acknowledged)
        return client

    def test_all_types_and_all_writes_arrive(self):
        client, waiting = self.database(1), self.connect(2)
        client.lines(*KINDS)
        before = client.lines(*READS)
        waiting("SELECT", 1)
        waiting.send(b"BLPOP queue 0\r\n")
        with self.writers(1, range(3)) as counts:
            done = self.convert("db1", "--placement", "spread")
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("bucket 'db1' is spread now", done.stdout)
        self.assertEqual([in_doubt for _, in_doubt, _ in counts.values()], [0, 0, 0])
        self.assertEqual(self.assert_spread_and_whole(1, counts).lines(*READS), before)
        self.assertEqual(client.lines("INCR n", "RPUSH queue job"), [6, 1])
        self.assertEqual(waiting.read(), ["queue", "job"])
        self.assertIn("spread already", self.convert("db1", "--placement", "spread").stdout)

    def test_it_goes_on_without_the_command_and_after_the_kill_of_each_node(self):
        self.database(2)
        self.nodes.kill(2)
        with self.writers(2, [0]) as counts:
            self.assertEqual(self.convert("db2", "--placement", "spread", "--no-wait").returncode, 0)
            self.nodes.bring_back(2)
            self.nodes.kill(1)
            self.nodes.bring_back(1)
        self.nodes.kill(0)
        self.nodes.bring_back(0)
        done = self.convert("db2", "--placement", "spread")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assert_spread_and_whole(2, counts)

    def test_the_dry_run_names_the_scripts_that_a_spread_bucket_would_refuse(self):
        client = self.new_database(9)

        def named():
            report = self.run_henge("bucket convert db9 --placement spread --dry-run")
            return [use["command"] for use in report["cross_slot"]]
        read_argument = "return redis.call('get', ARGV[1])"
        client("EVAL", read_argument, 1, "{a}named", "{a}other")
        client.lines("MULTI", "EVAL return 0", "EXEC", "KEYS *", "DBSIZE", "FLUSHDB")
        self.assertEqual(named(), [])
        client("EVAL", read_argument, 0, "a")
        client("EVAL_RO", "return redis.call('keys', '*')", 0)
        client.lines("MULTI", f'EVAL "{read_argument}" 1 b a', "EXEC")
        self.assertEqual(named(), ["eval", "eval_ro", "exec"])
        self.assertIn("overtake", self.convert("db9", "--placement", "spread", "--dry-run").stderr)

    def test_the_dry_run_names_what_crosses_slots_and_mistakes_change_nothing(self):
        client = self.database(3)
        client.lines("MSET a 1 b 2", "RENAME a b", "SUNIONSTORE {x}a {x}b", "SET '' v")
        report = self.convert("db3", "--placement", "spread", "--dry-run").stdout
        self.assertEqual([line.split()[0] for line in report.splitlines()[1:-1]], ["EVAL", "RENAME"], report)
        for flags, error in [(["db3"], "say what the bucket is to become"),
                             (["db3", "--cancel"], "nothing to cancel"), (["none", "--placement", "spread"], "none")]:
            done = self.convert(*flags)
            self.assertNotEqual(done.returncode, 0, flags)
            self.assertIn(error, done.stderr)
        with subprocess.Popen(self.nodes.henge_command("bucket", "convert", "db3", "--placement", "spread"),
                              stderr=subprocess.PIPE, text=True) as waiting:
            self.assertTrue(any("empty name" in line for line in waiting.stderr))
            self.assertEqual(self.convert("db3", "--cancel").returncode, 0)
            self.assertIn("cancelled", waiting.communicate(timeout=TIMEOUT_S)[1])
        self.assertEqual(client.lines("RENAME key:1 key:2", "GET ''"), ["+OK", "v"])


if __name__ == "__main__":
    unittest.main()
