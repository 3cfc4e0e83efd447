"""Tablets split on real nodes while clients work (T58 to T62)."""

import base64
import concurrent.futures
import json
import random
import subprocess
import threading
import unittest

from wire import TIMEOUT_S, Client, Nodes, PortTest, encode

# The values don't compress, and are too short for blob files. They fill several write buffers.
VALUES = {f"key:{i}": base64.b64encode(random.Random(i).randbytes(600)).decode() for i in range(4800)}
KEYS = list(VALUES)


def write_rounds(client: Client, name: str, stop: threading.Event) -> int:
    """Writes until `stop`, and returns the number of rounds.

    Each reply shows that all earlier writes have run exactly once.
    """
    rounds = 0
    while not stop.wait(0.005):
        rounds += 1
        replies = client.lines(f"INCR count:{name}", f"RPUSH list:{name} {rounds}", f"HINCRBY hash:{name} field 1",
                               f"ZADD set:{name} 1 {rounds}", f"ZCARD set:{name}")
        assert replies == [rounds, rounds, rounds, 1, rounds], (rounds, replies)
    return rounds


class SplitsTest(PortTest):
    def start_nodes(self, size: int, *settings: str) -> None:
        self.nodes = self.enterContext(Nodes(self.new_folder(), ("--shards=1", *settings), size=size))

    def said(self, line: str) -> str:
        return subprocess.run(self.nodes.henge_command(*line.split()), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, check=False, timeout=TIMEOUT_S).stdout

    def await_tablets(self, bucket: str, count: int) -> None:
        self.nodes.await_that(f"{count} tablets",
                              lambda: int(self.run_henge(f"bucket show {bucket}")["tablets"]) >= count,
                              2 * TIMEOUT_S, 0.1)

    def fill(self, client: Client, keys: list[str]) -> None:
        for first in range(0, len(keys), 100):
            replies = client.lines(*(f"SET {key} {VALUES[key]}" for key in keys[first:first + 100]))
            self.assertEqual(set(replies), {"+OK"})

    def assert_holds(self, client: Client, keys: list[str]) -> None:
        values = client("MGET", *keys)
        self.assertEqual([key for key, value in zip(keys, values, strict=True) if value != VALUES[key]], [])

    def assert_waits_for_a_member(self) -> None:
        # Stop the last owner, because the first owner must stay up to report the wait.
        name = self.run_henge("-b db0 ring")["tablets"][0]["owners"][-1]
        node = int(name[1:]) - 1
        self.nodes.stop(node)
        self.run_henge("cluster resume --splits")
        self.nodes.await_that("the message", lambda: f"waits: {name}" in self.said("status"), TIMEOUT_S, 0.1)
        self.run_henge("cluster pause --splits")
        self.nodes.bring_back(node)
        self.nodes.await_state()

    def split_under_writers(self, client: Client) -> None:
        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            try:
                writers = [pool.submit(write_rounds, self.connect(node), str(node), stop) for node in range(3)]
                self.until("the writers", lambda: client("EXISTS", "set:0", "set:1", "set:2") == 3)
                self.run_henge("cluster resume --splits")
                self.await_tablets("db0", 2)
                # The backup also flushes the split's copied records to table files, where they count towards the size
                # on disk.
                self.run_henge("backup create amid")
                self.await_tablets("db0", 3)
            finally:
                stop.set()
        for node, writer in enumerate(writers):
            self.assertEqual(client("LRANGE", f"list:{node}", 0, -1), [str(i + 1) for i in range(writer.result())])

    def test_a_large_hash_tag_is_copied_at_most_twice_and_then_named(self) -> None:
        self.start_nodes(1, "--limits-tablet-size=1MiB")
        client = self.new_database(0, "--tablets 1")
        self.run_henge("cluster pause --splits")
        self.fill(client, KEYS[:800])
        for key in KEYS[:2000]:
            client.send(encode("SET", f"{{big\x1b}}{key}", VALUES[key]))
        self.assertEqual({client.read() for _ in range(2000)}, {"+OK"})
        self.run_henge("cluster resume --splits")
        self.nodes.await_that("the tag", lambda: "hash tag {big\\x1b}" in self.said("doctor"), 2 * TIMEOUT_S, 0.2)
        self.assertIn(int(self.run_henge("bucket show db0")["tablets"]), (2, 3))
        self.assertEqual(client("DBSIZE"), 2800)

    def test_a_member_that_is_stopped_after_its_last_move_holds_no_split_up(self) -> None:
        self.start_nodes(4)
        self.new_database(0, "--tablets 1")
        self.run_henge("cluster pause --splits")
        self.run_henge("cluster leave n4")
        self.run_henge(f"cluster commit {self.run_henge('cluster plan')['plan']}")
        # The member itself must know that its moves are over.
        at_leaver = ["--endpoints", f"127.0.0.1:{self.nodes.client_ports[3]}", "-o", "json", "cluster", "status"]
        command = [self.nodes.henge_command()[0], *at_leaver]
        self.nodes.await_that("the moves", lambda: not any(
            json.loads(subprocess.check_output(command, timeout=TIMEOUT_S))["moving"].values()), TIMEOUT_S)
        self.nodes.stop(3)
        self.run_henge("cluster resume --splits")
        self.await_tablets("db0", 2)
        self.run_henge("cluster acknowledge-loss")

    def test_large_tablets_split_while_clients_work(self) -> None:
        folder = self.new_folder()
        self.start_nodes(3, "--limits-tablet-size=1MiB", "--limits-flush-deletes=0",
                         f"--backup-dir={self.new_folder()}")
        for number in 0, 1:
            self.new_database(number, "--tablets 1")
        self.run_henge("cluster pause --splits")
        self.fill(self.connect(), KEYS)
        self.assertIn("henge cluster resume --splits", self.said("doctor"))
        self.run_henge("backup create before")
        self.assert_waits_for_a_member()

        client, blocked = self.connect(), self.connect(1)
        blocked.send(encode("BLPOP", "queue", 0))
        self.until("the blocked client", lambda: self.nodes.figure(1, "henge_resp_blocked_clients") == 1)
        cursor, seen = client("SCAN", 0, "COUNT", 500)
        self.assertNotEqual(cursor, "0")
        export = f"-b db0 export {folder}/keys.jsonl --prefix key: --resume-file {folder}/position"
        self.run_henge(f"{export} --limit 2000")
        plan = self.run_henge("cluster plan")["plan"]
        self.split_under_writers(client)

        self.assertEqual([client("RPUSH", "queue", "job"), blocked.read()], [1, ["queue", "job"]])
        while cursor != "0":
            cursor, page = client("SCAN", cursor, "COUNT", 500)
            seen += page
        self.assertEqual(set(KEYS) - set(seen), set())
        self.run_henge(export)
        exported = (folder / "keys.jsonl").read_text().splitlines()
        self.assertEqual({json.loads(line)["key"] for line in exported}, set(KEYS))
        self.assertEqual(client("DBSIZE"), len(KEYS) + 12)
        self.assert_holds(client, KEYS)
        self.assertEqual([client("MOVE", KEYS[0], 1), self.select(1, 2)("GET", KEYS[0])], [1, VALUES[KEYS[0]]])

        self.run_henge("cluster pause --splits")
        self.assertRegex(self.said(f"cluster commit {plan}"), "nothing moves|the moves have begun")
        restored = self.new_database(2)
        self.run_henge("backup restore amid --into db0=db2")
        self.assert_holds(restored, KEYS)
        self.assertEqual(client("FLUSHDB"), "+OK")
        self.assertEqual(self.run_henge("backup restore before --merge")["buckets_left_out"], ["db0"])

    def test_a_cache_keeps_its_items_through_the_splits_after_a_join(self) -> None:
        self.start_nodes(3)
        self.nodes.change_bucket("create pages --kind cache --max-memory 32MiB --tablets 1 --redis-db 0")
        self.run_henge("cluster pause --splits")
        self.nodes.join()
        # A small weight gives n4 few partitions, which keeps the moves short.
        self.run_henge("cluster weight n4 1")
        self.run_henge(f"cluster commit {self.run_henge('cluster plan')['plan']} --wait")
        self.fill(self.connect(), KEYS[:500])
        self.run_henge("cluster resume --splits")
        self.await_tablets("pages", 3)
        self.assert_holds(self.connect(3), KEYS[:500])


if __name__ == "__main__":
    unittest.main()
