"""BullMQ at the home of two sites. That site is killed, the home is forced, and the other site does the rest.

The workers and producers of each site have a folder of their own, so their files tell where each job has run.
"""

import json
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

import job_queues_test
from redis_nodes import BUILD, Connection, processes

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


if __name__ == "__main__":
    unittest.main()
