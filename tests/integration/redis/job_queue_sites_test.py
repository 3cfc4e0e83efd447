"""BullMQ runs at the home site, which takes the writes. That site is killed, and the other runs the remaining jobs.

The workers and producers of each site have a directory of their own, so their files tell where each job has run.
"""

import json
import random
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

import job_queues_test
from redis_nodes import BUILD, Connection, processes, run
from two_sites import TwoSites

HENGE = Path(BUILD, "bin/henge")
WAIT_S = 180  # BullMQ gives the job of a dead worker to another one after a minute
JOBS = 100


def setUpModule():
    job_queues_test.setUpModule()


class FailoverTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="henge-redis-")))
        self.environment = {**processes.environment(), "TMPDIR": str(self.folder)}
        demo = self.enterContext(subprocess.Popen([HENGE, "demo", "--sites", "2", "-o", "json"], text=True,
                                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                                  env=self.environment))
        self.addCleanup(demo.terminate)
        text = ""
        while not text.endswith("\n}\n"):
            text += demo.stdout.readline() or self.fail("the demo has ended")
        self.nodes = {node["site"]: node for node in json.loads(text)["nodes"]}
        self.clients = processes.Processes()
        self.addCleanup(self.clients.stop, 0)

    def port(self, site):
        return int(self.nodes[site]["resp_address"].split(":")[1])

    def henge(self, site, line):
        return subprocess.check_output([HENGE, "-e", self.nodes[site]["address"], *line.split()], text=True,
                                       env=self.environment, timeout=WAIT_S)

    def start(self, site, role):
        (self.folder / site).mkdir(exist_ok=True)
        return self.clients.start([*job_queues_test.PROGRAMS["bullmq"], role, str(self.port(site))],
                                  self.folder / site / f"{role}.log", cwd=self.folder / site)

    def numbers(self, site, name):
        path = self.folder / site / name
        return set(path.read_text().split()) if path.exists() else set()

    def until(self, what, ready):
        processes.wait_until(ready, self.clients, what, WAIT_S)

    def end(self, client):
        client.kill()
        self.clients.forget(client)

    def test_the_other_site_runs_each_job_that_the_recovery_point_covers(self):
        worker, producer = self.start("east", "work"), self.start("east", "feed")
        standby = self.start("west", "stand-by")
        self.until("jobs at the home", lambda: len(self.numbers("east", "ran")) >= JOBS)
        self.assertEqual(self.numbers("west", "ran"), set())
        self.assertIn("READONLY", (self.folder / "west/stand-by.log").read_text())
        self.end(worker)
        self.until("a backlog", lambda: len(self.numbers("east", "acknowledged") - self.numbers("east", "ran")) >= JOBS)
        with Connection(self.port("east")) as connection:
            confirmed = self.numbers("east", "acknowledged")
            self.assertEqual(connection.call("WAITSITES", 1, 30_000), b":1\r\n")
        seen_at_ms = {}

        def has_noted(count):
            for number in self.numbers("east", "acknowledged"):
                seen_at_ms.setdefault(number, time.time() * 1000)
            return len(seen_at_ms) >= count

        self.until("further jobs", lambda: has_noted(len(confirmed) + JOBS))
        self.henge("east", "chaos partition east west")
        before_cut = self.numbers("east", "acknowledged")
        self.until("jobs that are lost", lambda: has_noted(len(before_cut) + 10))
        self.henge("east", "chaos kill east")
        self.end(producer)

        status = json.loads(self.henge("west", "site status -o json"))
        point_ms, = (site["recovery_point_ms"] for site in status["sites"] if site["name"] == "east")
        covered = {number for number, time_ms in seen_at_ms.items() if time_ms <= point_ms}
        self.assertGreater(covered, confirmed)
        self.assertLessEqual(covered, before_cut)
        self.assertIn("west may lack the writes", self.henge("west", "bucket home web west --force"))
        self.until("the jobs", lambda: covered <= self.numbers("east", "ran") | self.numbers("west", "ran"))
        self.assertIsNone(standby.poll())
        # Only the jobs that the killed worker had begun may run again.
        self.assertLessEqual(len(self.numbers("east", "ran") & self.numbers("west", "ran")), 4)


class CatchUpTest(unittest.TestCase):
    MISPLACED = """
        local misplaced = 0
        for id = 1, redis.call('GET', 'bull:jobs:id') do
          local places = 0
          for _, list in ipairs{'wait', 'active'} do
            if redis.call('LPOS', 'bull:jobs:' .. list, id) then places = places + 1 end
          end
          for _, set in ipairs{'completed', 'delayed', 'prioritized'} do
            if redis.call('ZSCORE', 'bull:jobs:' .. set, id) then places = places + 1 end
          end
          if places ~= 1 or redis.call('EXISTS', 'bull:jobs:' .. id) == 0 then misplaced = misplaced + 1 end
        end
        return misplaced"""
    CONFIRMED = 3000

    def fail_over(self, journal, passed_bytes):
        program, workers = job_queues_test.PROGRAMS["bullmq"], processes.Processes()
        self.addCleanup(workers.stop, 0)

        def work_until(site, connection, jobs):
            workers.start([*program, "work", str(site.resp_port(0))], Path(site.folder, "work.log"), cwd=site.folder)
            site.await_that("the jobs", lambda: int(connection.call("ZCARD", "bull:jobs:completed")[1:]) >= jobs,
                            WAIT_S)
            workers.stop(0)

        with (TwoSites(f"--sites-journal-size={journal}") as sites, Connection(sites.east.resp_port(0)) as east,
              Connection(sites.west.resp_port(0)) as west):
            run(*program, "fill", sites.east.resp_port(0), self.CONFIRMED, timeout=WAIT_S)
            self.assertEqual(east.call("WAITSITES", 1, 0), b":1\r\n")
            sites.set_cut(True)
            work_until(sites.east, east, self.CONFIRMED * 2 // 3)
            sites.to_west.narrow(250_000)
            sites.lose_east_after(passed_bytes)
            self.assertEqual(west.call("EVAL", self.MISPLACED, 0), b":0\r\n")
            print(f"journal {journal}, lost after {passed_bytes} bytes:", west.call("ZCARD", "bull:jobs:completed"))
            # Don't wait for the jobs that the killed worker had begun, because BullMQ takes a minute to hand them out
            # again.
            work_until(sites.west, west, self.CONFIRMED - int(west.call("LLEN", "bull:jobs:active")[1:]))

    def test_each_confirmed_job_has_one_place_whenever_the_home_is_lost(self):
        for journal in ["64MiB", "64KiB"] * 2:
            with self.subTest(journal=journal):
                self.fail_over(journal, random.randrange(20_000, 400_000))


if __name__ == "__main__":
    unittest.main()
