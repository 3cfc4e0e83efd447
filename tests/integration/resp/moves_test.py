"""Moves and rebuilds that transfer whole table files, while nodes are killed. KEYS is the size of each database."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from wire import TIMEOUT_S, PortTest, RedisNodes, encode

# isort: split
from redis_nodes import run

KEYS = int(os.environ.get("KEYS", "20000"))
STEP_S = 3 * TIMEOUT_S + KEYS // 1000
DATABASES = {0: "together", 1: "spread"}


def value(i):
    """Returns the value of key number `i`, or None for a deleted key. Some values are large enough for blob files."""
    return None if i % 7 == 0 else f"{i:010}" * (2000 if i % 500 == 1 else 30)


def chunks():
    return (range(first, min(first + 500, KEYS)) for first in range(0, KEYS, 500))


class SmallDiskNodes(RedisNodes):
    """The fourth node has a small file system in memory, which only its process sees."""

    UNSHARE = ("unshare", "--mount", *(["--map-root-user"] if os.geteuid() else []))

    def _command(self, i):
        if i < 3:
            return super()._command(i)
        os.makedirs(self._data(i))
        script = 'mount -t tmpfs -o size=256m none "$0"; exec setpriv --pdeathsig KILL "$@"'
        return [*self.UNSHARE, "sh", "-ec", script,
                self._data(i), *super()._command(i), "--store-write-buffer=1MiB", "--store-free-for-writes=16MiB",
                "--store-free-for-control=4MiB"]

    def small_disk(self):
        return Path(f"/proc/{self.pids[3]}/root{self._data(3)}")


class MovesTest(PortTest):
    def start_nodes(self, kind=RedisNodes, settings=()):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="henge-moves-"))
        self.nodes = self.enterContext(kind(folder, settings))
        for number, placement in DATABASES.items():
            self.nodes.change_bucket(f"create db{number} --kind typed --placement {placement} --redis-db {number}")

    def fill(self):
        client = self.connect()
        for number in DATABASES:
            client("SELECT", number)
            for chunk in chunks():
                client.send(encode("MSET", *(word for i in chunk for word in (f"{{{i // 100}}}{i}", value(i) or "old")))
                            + encode("DEL", *(f"{{{i // 100}}}{i}" for i in chunk if value(i) is None)))
                self.assertEqual(client.read(), "+OK")
                self.assertGreater(client.read(), 0)

    def assert_whole(self, node):
        client = self.connect(node)
        for number in DATABASES:
            client("SELECT", number)
            for chunk in chunks():
                self.assertTrue(client("MGET", *(f"{{{i // 100}}}{i}" for i in chunk)) == list(map(value, chunk)))
        self.assertEqual(list(Path(self.nodes.folder).glob("**/incoming-*")), [])

    def commit_plan(self):
        self.nodes.await_state()
        plan = self.nodes.run(["cluster", "plan"], TIMEOUT_S)
        self.nodes.run(["cluster", "commit", str(plan["plan"])], TIMEOUT_S)

    def await_figure(self, node, name):
        self.nodes.await_that(name, lambda: self.nodes.figure(node, name), STEP_S, 0.01)

    def await_end(self):
        def has_ended():
            moving = self.nodes.run(["cluster", "status"], TIMEOUT_S)["moving"]
            return moving["planned"] + moving["copying"] + moving["ending"] == 0
        self.nodes.await_that("the end of the moves", has_ended, STEP_S, 0.5)

    def kill_and_bring_back(self, *nodes):
        for node in nodes:
            self.nodes.kill(node)
        self.nodes.bring_back(*nodes)

    def test_partitions_go_and_return_and_a_lost_disk_is_rebuilt(self):
        self.start_nodes()
        self.fill()
        self.nodes.join()
        self.commit_plan()
        self.await_figure(3, "henge_storage_tables_ingested_total")
        self.kill_and_bring_back(3)
        self.kill_and_bring_back(0)
        self.await_figure(1, "henge_storage_partitions_dropped_total")
        self.kill_and_bring_back(0, 1, 2, 3)
        self.await_end()
        self.assert_whole(3)
        self.nodes.run(["cluster", "leave", "n4"], TIMEOUT_S)
        self.commit_plan()
        self.await_end()
        self.nodes.kill(3)
        self.nodes.replace_disk(2)
        self.nodes.await_copies(2, 1, STEP_S)
        ingested, copied = (self.nodes.figure(2, name)
                            for name in ("henge_storage_ingested_bytes_total", "henge_aae_bytes_total"))
        self.assertGreater(ingested, 0.95 * copied)
        self.nodes.kill(0)
        self.assert_whole(2)

    def test_a_plan_counts_a_together_database_by_its_size(self):
        self.start_nodes(settings=["--store-write-buffer=1MiB"])
        client = self.connect()
        for i in range(400):
            self.assertEqual(client("SET", i, os.urandom(25_000).hex()), "+OK")
        self.nodes.join()
        self.nodes.await_state()
        self.nodes.run(["cluster", "leave", "n1"], TIMEOUT_S)
        leaver, *_, joiner = self.nodes.run(["cluster", "plan"], TIMEOUT_S)["members"]
        self.assertGreater(joiner["gains_bytes"], 8 << 20)
        self.assertEqual(leaver["gives_bytes"], joiner["gains_bytes"])

    def test_an_aborted_move_leaves_nothing_and_a_paused_one_goes_on(self):
        self.start_nodes(settings=["--background-rate=1MiB"])
        self.fill()
        self.nodes.join()
        self.commit_plan()
        self.await_figure(3, "henge_aae_bytes_total")
        self.nodes.run(["cluster", "abort"], TIMEOUT_S)
        self.await_end()
        self.assert_whole(3)
        self.commit_plan()
        self.nodes.run(["cluster", "pause"], TIMEOUT_S)
        self.nodes.await_state()
        self.assertRegex(run(*self.nodes.henge_command("cluster", "status")), r"are paused since 20\d\d-")
        self.kill_and_bring_back(0, 1, 2, 3)
        self.assertIn("are paused at least since", run(*self.nodes.henge_command("cluster", "status")))
        self.assert_whole(3)
        self.nodes.run(["cluster", "resume"], TIMEOUT_S)
        self.await_end()
        self.nodes.kill(0)
        self.assert_whole(3)

    @unittest.skipIf(subprocess.run([*SmallDiskNodes.UNSHARE, "true"], capture_output=True, check=False).returncode,
                     "this system forbids this user a mount namespace (unshare --mount)")
    def test_a_move_outlasts_the_full_disk_of_its_receiver(self):
        self.start_nodes(SmallDiskNodes)
        self.fill()
        self.nodes.join()
        self.commit_plan()
        self.await_figure(3, "henge_aae_bytes_total")
        filler = self.nodes.small_disk() / "other"

        def is_full():
            # The node deletes a table that it can't finish, so the disk may have to be filled again.
            with self.assertRaisesRegex(OSError, "No space"), filler.open("ab", buffering=0) as file:
                while True:
                    file.write(bytes(1 << 20))
            free = self.nodes.figure(3, "henge_disk_free_bytes")
            return free is not None and free < 4 << 20
        self.nodes.await_that("the full disk", is_full, STEP_S)
        self.assertEqual(self.connect()("SET", "meanwhile", 1), "+OK")
        self.assert_whole(0)
        filler.unlink()
        self.await_end()
        self.assertEqual(list(self.nodes.small_disk().glob("**/incoming-*")), [])
        self.nodes.kill(0)
        self.assert_whole(3)
        self.assertEqual(self.connect(3)("GET", "meanwhile"), "1")


if __name__ == "__main__":
    unittest.main(verbosity=2)  # This verbosity names each skipped test and its reason.
