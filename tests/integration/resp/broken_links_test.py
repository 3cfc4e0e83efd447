"""Conversions, backups, restores and consumer groups, while one node misses what the others get."""

import concurrent.futures
import itertools
import os
import threading
import time
import unittest

from links import LinkTest

KEYS = [f"key{number}" for number in range(400)]
BREAK_S = 2
BACKUPS = int(os.environ.get("BACKUPS", "12"))


def fill(client):
    return set(client.lines(*(f"SET {key} 1000" for key in KEYS)))


class MissedCopyTest(LinkTest):
    """An owner that has missed the records that a conversion or restore has copied must not serve without them (T49).

    Another bucket uses the same partitions, so that their sequencers' terms don't end during the test.
    """

    @classmethod
    def setUpClass(cls):
        cls.start_linked(4)

    def test_after_a_conversion(self):
        self.assertEqual(fill(self.new_database(1, "--mode strict")), {"+OK"})
        self.assertEqual(fill(self.new_database(2, "--mode strict --placement spread")), {"+OK"})
        (other, *_), (outsider,) = self.owners_and_others("db1")
        reader = self.select(1, outsider)
        order = ["bucket", "convert", "db1", "--placement=spread"]
        with self.nodes.isolated(outsider):
            self.nodes.run_at(other, [*order, "--no-wait"])
            time.sleep(BREAK_S)
        self.nodes.run_at(other, order)
        self.assertEqual(reader("MGET", *KEYS).count("1000"), len(KEYS))

    def test_after_a_restore(self):
        self.assertEqual(fill(self.new_database(3, "--mode strict --placement spread")), {"+OK"})
        self.run_henge("backup create missed")
        self.nodes.change_bucket("drop db3 --yes")
        with self.nodes.isolated(3):
            self.nodes.orders.set_broken(True)
            self.nodes.run_at(0, ["backup", "restore", "missed", "--into=db3"])
            self.nodes.orders.set_broken(False)
        self.nodes.await_state()
        self.assertEqual(self.select(3, 3)("MGET", *KEYS).count("1000"), len(KEYS))


class SplitStreamTest(LinkTest):
    @classmethod
    def setUpClass(cls):
        cls.start_linked(5)

    def test_a_group_gets_the_entries_of_both_sides(self):
        self.new_database(0)
        owners, others = self.owners_and_others("db0")
        majority, minority, delivered = self.connect(owners[0]), self.connect(owners[2]), set()

        def add(client, count):
            return {client("XADD", "jobs", "*", "field", "value") for _ in range(count)}

        def take(group="workers"):
            for _, entries in majority("XREADGROUP", "GROUP", group, "one", "STREAMS", "jobs", ">") or ():
                delivered.update(entry[0] for entry in entries)
            return delivered

        self.assertEqual(majority("XGROUP", "CREATE", "jobs", "workers", "0", "MKSTREAM"), "+OK")
        added = add(minority, 10)
        with self.nodes.isolated(owners[2], others[0]):
            self.until("both sides", lambda: [side("SET", "probe", 1) for side in (minority, majority)] == ["+OK"] * 2)
            added |= add(minority, 50) | add(majority, 50)
            self.assertEqual([entry for entry in added if entry.startswith("-")], [])
            self.assertLess(take(), added)
            for side in majority, minority:
                self.assertEqual(side("XGROUP", "CREATE", "jobs", "late", "$"), "+OK")
                self.assertIsNone(side("XREADGROUP", "GROUP", "late", "one", "STREAMS", "jobs", ">"))
                if side is majority:
                    last = add(majority, 5) | add(minority, 5)
            added |= last
        self.until("the merge", lambda: majority("XLEN", "jobs") == len(added))
        self.until("all jobs", lambda: take() == added)
        self.until("no lag", lambda: take() and majority("XINFO", "GROUPS", "jobs")[1][-2:] == ["lag", 0])
        delivered.clear()
        self.assertLessEqual(last, take("late"))


class CutTest(LinkTest):
    """A backup must show a state that has existed, although the nodes make their copies at different times (T52).

    The last node has a bad link, and gets the operator's requests late.
    """

    @classmethod
    def setUpClass(cls):
        cls.start_linked(3)

    def transfer(self, client, stop):
        for pair in itertools.takewhile(lambda _: not stop.is_set(), itertools.cycle(itertools.pairwise(KEYS))):
            client("EVAL", "redis.call('decr', KEYS[1]) redis.call('incr', KEYS[2])", 2, *pair)
            stop.wait(0.003)

    def spoil_links(self, stop):
        while not stop.wait(0.25):
            with self.nodes.isolated(2):
                stop.wait(0.05)

    def test_each_restored_bank_has_its_sum(self):
        teller, stop = self.new_database(1, "--mode strict"), threading.Event()
        self.assertEqual(fill(teller), {"+OK"})
        with concurrent.futures.ThreadPoolExecutor() as pool:
            beside = [pool.submit(self.transfer, teller, stop), pool.submit(self.spoil_links, stop)]
            try:
                self.nodes.orders.delay_s = 0.3
                for number in range(BACKUPS):
                    self.nodes.run_at(0, ["backup", "create", f"bank{number}"])
            finally:
                self.nodes.orders.delay_s = 0
                stop.set()
        for thread in beside:
            thread.result()
        surpluses = []
        for number in range(BACKUPS):
            auditor = self.new_database(2, "--mode strict")
            self.run_henge(f"backup restore bank{number} --into db1=db2")
            surpluses.append(sum(int(balance) - 1000 for balance in auditor("MGET", *KEYS)))
            self.nodes.change_bucket("drop db2 --yes")
        self.assertEqual(surpluses, [0] * BACKUPS)


if __name__ == "__main__":
    unittest.main()
