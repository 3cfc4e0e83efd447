"""Spread buckets with tablets, on three nodes with two shards each (T55, T56)."""

import collections
import concurrent.futures
import subprocess
import threading
import unittest

from wire import TIMEOUT_S, Client, PortTest

KEYS = [f"key:{number}" for number in range(300)]


def count_up(client: Client, key: str, stop: threading.Event) -> list[object]:
    replies = []
    while not stop.is_set():
        replies.append(client("INCR", key))
    return replies


class TabletsTest(PortTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start("--backup-dir", str(cls.new_folder()), size=3)
        for number in 0, 1:
            cls.nodes.change_bucket(f"create db{number} --kind typed --placement spread --redis-db {number}")

    def attempt(self, line: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.nodes.henge_command(*line.split()), capture_output=True, text=True, check=False,
                              timeout=TIMEOUT_S)

    def filled(self, number: int, flags: str) -> Client:
        client = self.new_database(number, flags)
        self.assertEqual(set(client.lines(*(f"SET {key} {key}" for key in KEYS))), {"+OK"})
        return client

    def test_mistakes_are_refused(self) -> None:
        for line, error in (*((f"create x --kind typed --tablets={bad}", "1 to 1024") for bad in (0, -1, 1025, "2x")),
                            ("create x --tablets 4", "only a spread typed"),
                            ("create x --kind typed --placement together --tablets 4", "only a spread typed"),
                            ("convert db0 --placement together --tablets 4", "one partition"),
                            ("convert default --tablets 4", "only a typed")):
            done = self.attempt(f"bucket {line}")
            self.assertTrue(done.returncode != 0 and error in done.stderr, done)

    def test_cluster_slots_lists_the_tablets(self) -> None:
        tablets, client = self.run_henge("-b db0 ring")["tablets"], self.connect()
        self.assertEqual(collections.Counter(one["owners"][0] for one in tablets), {"n1": 4, "n2": 4, "n3": 4})
        ports = {f"n{node + 1}": self.nodes.resp_port(node) for node in range(3)}
        self.until("all nodes", lambda: len({master[1] for *_, master in client("CLUSTER", "SLOTS")}) == 3)
        self.assertCountEqual([(first, last, master[1]) for first, last, master in client("CLUSTER", "SLOTS")],
                              [(one["first_slot"], one["last_slot"], ports[one["owners"][0]]) for one in tablets])

    def test_slots_count_even_within_one_tablet(self) -> None:
        client, script = self.new_database(2, "--tablets 1"), "return redis.call('incr', ARGV[1])"
        self.assertEqual(client.lines("MSET a 1 b 2", "RENAME a {a}new"), ["+OK", "+OK"])
        self.assertIn("CROSSSLOT", client("RENAME", "b", "c"))
        self.assertIn("CROSSSLOT", client("EVAL", script, 1, "a", "b"))
        self.assertEqual([client("EVAL", script, 1, "a", "{a}new"), client("GET", "b")], [2, "2"])
        advice = self.attempt("doctor").stdout
        self.assertIn("bucket convert db2 --tablets auto", advice)
        self.assertNotIn("bucket db0", advice)

    def test_the_longest_key_moves_between_databases(self) -> None:
        client, key = self.connect(), "k" * 4096
        self.assertEqual([client("SADD", key, *range(900)), client("MOVE", key, 1)], [900, 1])
        self.assertEqual([self.select(1, node)("SCARD", key) for node in range(3)], [900] * 3)
        self.assertEqual([client("EXISTS", key), self.select(1)("KEYS", "*")], [0, [key]])
        self.assertIn("the limit is 4096", client("SET", key + "k", 1))
        self.assertIn("the database 'db1'", self.attempt("bucket convert db0 --tablets 3 --dry-run").stderr)

    def test_a_new_database_names_those_that_move_cannot_reach(self) -> None:
        self.new_database(9, "--tablets per-slot")
        self.assertIn("'db9'", self.attempt("bucket create db10 --kind typed --placement spread --redis-db 10").stderr)

    def test_the_limits_of_a_job_hold_for_each_slot(self) -> None:
        self.nodes.change_bucket("create pages --kind cache --max-memory 32MiB --tablets 1 --redis-db 6")
        client, value = self.select(6), "v" * 900_000
        self.assertEqual(client("MSET", "a", value, "b", value), "+OK")
        self.assertEqual(client("MGET", *["a", "b"] * 10).count(value), 20)

    def test_conversions_lose_no_write_and_a_scan_misses_no_key(self) -> None:
        client, stop = self.filled(3, "--tablets auto"), threading.Event()
        counters = [f"count:{node}" for node in range(3)]
        cursor, seen = client("SCAN", 0, "COUNT", 100)
        self.assertNotEqual(cursor, "0")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            try:
                writers = [pool.submit(count_up, self.select(3, node), key, stop) for node, key in enumerate(counters)]
                self.until("the writers", lambda: client("EXISTS", *counters) == 3)
                self.assertEqual(self.run_henge("bucket convert db3 --tablets 5")["tablets"], "5")
                self.nodes.await_state()
                while cursor != "0":
                    cursor, page = client("SCAN", cursor, "COUNT", 100)
                    seen += page
                self.assertEqual(self.run_henge("bucket convert db3 --placement together")["phase"], "together")
                self.nodes.await_state()
            finally:
                stop.set()
        self.assertEqual(set(KEYS) - set(seen), set())
        for key, writer in zip(counters, writers, strict=True):
            self.assertEqual(writer.result(), list(range(1, int(client("GET", key)) + 1)))
        self.assertEqual([client("MGET", *KEYS), client("RENAME", *KEYS[:2])], [KEYS, "+OK"])

    def test_a_restore_keeps_the_tablets_or_takes_another_placement(self) -> None:
        self.filled(4, "--tablets 7")
        together = self.new_database(5)
        self.run_henge("backup create one")
        for name in "db5", "anew":
            self.run_henge(f"backup restore one --into db4={name}")
        self.assertEqual(together("MGET", *KEYS), KEYS)
        self.assertEqual(self.run_henge("bucket show anew")["tablets"], "7")

    def test_a_merge_follows_a_conversion_of_tablets(self) -> None:
        client = self.filled(7, "--tablets 3")
        self.run_henge("backup create two")
        client("SET", KEYS[0], "later")
        self.run_henge("bucket convert db7 --tablets 2")
        self.assertEqual(self.run_henge("backup restore two --merge --into db7")["records"], len(KEYS))
        self.assertEqual(client("MGET", *KEYS), ["later", *KEYS[1:]])

    def test_a_cache_keeps_its_items_in_each_placement(self) -> None:
        self.nodes.change_bucket("create items --kind cache --max-memory 8MiB --tablets per-slot --redis-db 8")
        client, stop = self.select(8), threading.Event()
        client.lines(*(f"SET {key} {key} EX 900" for key in KEYS))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            try:
                writer = pool.submit(count_up, self.select(8, 1), "count", stop)
                for goal in "--tablets 5", "--placement together", "--tablets per-slot":
                    self.run_henge(f"bucket convert items {goal}")
                    self.nodes.await_state()
            finally:
                stop.set()
        self.assertEqual(writer.result(), list(range(1, int(client("GET", "count")) + 1)))
        self.assertEqual([client("MGET", *KEYS), client("TTL", KEYS[0]) > 0], [KEYS, True])

    def test_a_dry_run_names_the_commands_that_cross_slots_in_a_cache(self) -> None:
        self.nodes.change_bucket("create near --kind cache --max-memory 1MiB --placement together --redis-db 13")
        self.select(13).lines("MSET a 1 b 2", "RENAME a b")
        crossed = self.run_henge("bucket convert near --placement spread --dry-run")["cross_slot"]
        self.assertEqual([use["command"] for use in crossed], ["rename"])

    def test_a_conversion_waits_for_room_in_a_cache_that_evicts_nothing(self) -> None:
        self.nodes.change_bucket("create kept --kind cache --max-memory 16MiB --eviction noeviction --redis-db 14")
        client = self.select(14)
        self.assertEqual(set(client.lines(*(f"SETRANGE {key} 19999 v" for key in KEYS))), {20_000})
        self.assertEqual(client("SADD", "paged", *(key * 200 for key in KEYS)), len(KEYS))
        self.nodes.change_bucket("set kept --max-memory 1MiB")
        command = self.nodes.henge_command("bucket", "convert", "kept", "--placement", "together")
        with subprocess.Popen(["timeout", str(TIMEOUT_S), *command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True) as converting:
            self.assertTrue(any("has no room" in line for line in converting.stdout or ()))
            self.run_henge("bucket set kept --max-memory 16MiB")
            self.assertEqual(converting.wait(), 0)
        self.assertEqual([client("EXISTS", *KEYS), client("SCARD", "paged")], [len(KEYS)] * 2)


if __name__ == "__main__":
    unittest.main()
