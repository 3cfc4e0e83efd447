"""What Redis clients see at two sites: through failovers, and when the link between the sites is broken or slow."""

import concurrent.futures
import contextlib
import os
import random
import time
import unittest

from wire import Client

from two_sites import JOBS, WAIT_S, WEB, TwoSites  # isort: skip

ROUNDS = int(os.environ.get("ROUNDS", "2"))
MEGABIT = 125_000


def noise(size):
    return os.urandom(size).decode("latin-1")


class SitesCase(unittest.TestCase):
    def clients(self, sites, database):
        clients = [self.enterContext(contextlib.closing(Client(site.resp_port(0))))
                   for site in (sites.east, sites.west)]
        for client in clients:
            client.socket.settimeout(WAIT_S)
            self.assertEqual(client("SELECT", database), "+OK")
        return clients


class MergeTest(SitesCase):
    def test_both_sites_end_with_what_the_manual_says(self):
        sites = self.enterContext(TwoSites(sizes=(1, 1)))
        (east, west), (home, standby) = self.clients(sites, WEB), self.clients(sites, JOBS)
        east("HSET", "session", "gone", "old", "changed", "old")
        home.lines("HINCRBY q f 10", "HEXPIRE q 6 FIELDS 1 f")
        self.assertEqual(home("WAITSITES", 1, 0), 1)
        sites.set_cut(True)
        self.assertEqual(home("HPERSIST", "q", "FIELDS", 1, "f"), [1])
        east.lines("INCRBY limit 100", "PEXPIRE limit 1", "ZADD best GT 900 m",
                   "HDEL session gone", "HSET session changed new")
        sites.west.await_that("the expiry", lambda: standby("HGET", "q", "f") is None, WAIT_S)
        west.lines("INCR limit", "EXPIRE limit 600", "ZADD best GT 20 m", "HGETEX session EX 600 FIELDS 2 gone changed")
        for client in east, west:
            client.lines(*["INCRBYFLOAT s 0.5", "HINCRBYFLOAT h f 0.5", "ZINCRBY z 0.5 m"] * 50)
        sites.settle()
        reads = "GET limit", "ZSCORE best m", "HGETALL session", "GET s", "HGET h f", "ZSCORE z m"
        for jobs, web in (home, east), (standby, west):
            self.assertEqual([jobs("HGET", "q", "f"), *web.lines(*reads)],
                             ["10", "1", "900", ["changed", "new"], "50", "50", "50"])


class FailoverTest(SitesCase):
    ACCOUNTS, JOBS, STEPS, NOTE_BYTES = 2000, 20, 40, 100
    STEP = """
        for i = 1, 200 do
          local n = redis.call('INCR', 'transfers')
          redis.call('DECRBY', 'account' .. n * 7 % ARGV[1], n)
          redis.call('INCRBY', 'account' .. n * 13 % ARGV[1], n)
          redis.call('SET', 'note' .. n, ARGV[2]:sub(i * 100 - 99, i * 100))
        end"""

    def fail_over(self, journal, share):
        with TwoSites(f"--sites-journal-size={journal}") as sites:
            east, west = self.clients(sites, JOBS)
            east("RPUSH", "jobs", *range(self.JOBS))
            self.assertEqual(east("WAITSITES", 1, 0), 1)
            sites.set_cut(True)
            for step in range(self.STEPS):
                self.assertIsNone(east("EVAL", self.STEP, 0, self.ACCOUNTS, noise(200 * self.NOTE_BYTES)))
                if step % 4 == 0:
                    east("LMOVE", "jobs", f"working{step}", "LEFT", "RIGHT")
            sites.to_west.narrow(8 * MEGABIT)
            sites.lose_east_after(share * self.STEPS * 200 * self.NOTE_BYTES)
            jobs = sum(west.lines("LLEN jobs", *(f"LLEN working{step}" for step in range(self.STEPS))))
            total = sum(int(one or 0) for one in west("MGET", *(f"account{i}" for i in range(self.ACCOUNTS))))
            notes = west("EXISTS", *(f"note{n + 1}" for n in range(200 * self.STEPS)))
            print(f"journal {journal}, lost at {share:.2f}: {jobs} jobs, sum {total}, {notes} transfers", flush=True)
            self.assertEqual((jobs, total, notes), (self.JOBS, 0, int(west("GET", "transfers") or 0)))

    def test_the_bank_and_the_queue_are_whole_whenever_the_home_is_lost(self):
        for journal in ["64MiB", "64KiB"] * ROUNDS:
            with self.subTest(journal=journal):
                self.fail_over(journal, random.uniform(0.1, 2.2))


class LinkTest(SitesCase):
    def test_a_reader_of_a_stream_gets_each_entry_through_cuts(self):
        sites = self.enterContext(TwoSites())
        (east, west), entries = self.clients(sites, WEB), 4500

        def read():
            ids = ["0-0"]
            while ids[-1] != f"{entries}-0":
                ids += [entry[0] for entry in west("XREAD", "BLOCK", 0, "STREAMS", "feed", ids[-1])[0][1]]
            return len(ids) - 1

        with concurrent.futures.ThreadPoolExecutor() as pool:
            reader = pool.submit(read)
            for number in range(1, entries + 1):
                sites.set_cut(number % 1500 > 300)
                east("XADD", "feed", number, "v", noise(2000))
            self.assertEqual(reader.result(), entries)

    def test_a_large_value_crosses_a_narrow_link_once(self):
        sites = self.enterContext(TwoSites())
        (east, west), value = self.clients(sites, WEB), noise(2_000_000)
        sites.to_west.narrow(MEGABIT)
        passed, began = sites.to_west.passed_bytes(), time.monotonic()
        self.assertEqual(east("SET", "large", value), "+OK")
        self.assertEqual(east("WAITSITES", 1, 60_000), 1)
        passed = sites.to_west.passed_bytes() - passed
        print(f"{len(value) / MEGABIT / (time.monotonic() - began):.0%} of the link's rate, {passed} bytes", flush=True)
        self.assertTrue(west("GET", "large") == value)
        self.assertLess(passed, 1.2 * len(value))

    def test_large_values_of_both_sites_cross_once(self):
        sites = self.enterContext(TwoSites(sizes=(1, 1)))
        clients, size = self.clients(sites, WEB), 8 << 20
        sites.set_cut(True)
        for client in clients:
            self.assertEqual(client("SET", "string", noise(size)), "+OK")
            for _ in range(3):
                self.assertEqual(client("HSET", "hash", noise(8), noise(size)), 1)
        sites.settle()
        sites.settle()
        self.assertEqual([client("HLEN", "hash") for client in clients], [6, 6])
        self.assertTrue(clients[0]("GET", "string") == clients[1]("GET", "string"))
        self.assertLess(max(sites.to_east.passed_bytes(), sites.to_west.passed_bytes()), 1.2 * 4 * size)

    def test_senders_leave_a_node_that_has_left_its_cluster(self):
        sites = self.enterContext(TwoSites(sizes=(1, 4), direct=True))
        east, _ = self.clients(sites, WEB)
        # Each restart makes east's replication fail over to the next node of west, so that it ends up at west's first
        # node.
        for node in 1, 2, 3:
            sites.west.stop(node)
            self.assertEqual(east.lines("SET key value", "WAITSITES 1 30000"), ["+OK", 1])
            sites.west.bring_back(node)
        sites.west.order("wait-converged")
        sites.west.order("cluster leave n1")
        plan = sites.west.order("cluster plan")
        sites.west.order(f"cluster commit {plan['plan']}")
        left = sites.west.addresses.split(",")[0]

        def is_named():
            self.assertEqual(east.lines("SET key value", "WAITSITES 1 30000"), ["+OK", 1])
            problems = sites.east.order("site status")["problems"]
            return any(left in problem and "has left" in problem for problem in problems)

        sites.east.await_that("the name of the node", is_named, WAIT_S, 0.5)


if __name__ == "__main__":
    unittest.main()
