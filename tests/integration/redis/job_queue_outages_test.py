"""RQ, Celery, BullMQ and Sidekiq through a rolling restart, a restart of all nodes, and 30 s without a majority.

Each node has a worker, and a producer adds jobs all the time. No worker may exit, each must come back, and each job
that was acknowledged must run.
"""

import re
import tempfile
import time
import unittest
from pathlib import Path

import job_queues_test
from redis_nodes import Connection, FixedPortNodes, processes

PROGRAMS = {**job_queues_test.PROGRAMS, "sidekiq": ["ruby", str(job_queues_test.FOLDER / "with_sidekiq.rb")]}
OUTAGE_S = 30
RETURN_S = 150  # The time for a worker to come back. RQ pauses for up to a minute between two attempts.
JOBS_BETWEEN = 20


def setUpModule():
    processes.need_program("sidekiq", "ruby-sidekiq")
    job_queues_test.setUpModule()


class OutagesTest(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="henge-redis-"))
        self.nodes = self.enterContext(FixedPortNodes(folder))
        self.clients = processes.Processes()
        self.addCleanup(self.clients.stop, 0)

    def start(self, library, role, node):
        return self.clients.start([*PROGRAMS[library], role, str(self.nodes.resp_port(node))],
                                  Path(self.nodes.folder, f"{role}{node}.log"), cwd=self.nodes.folder)

    def numbers(self, name):
        path = Path(self.nodes.folder, name)
        return set(path.read_text().split()) if path.exists() else set()

    def until(self, what, ready):
        processes.wait_until(ready, self.clients, what, RETURN_S)

    def await_jobs(self):
        wanted = len(self.numbers("ran")) + JOBS_BETWEEN
        self.until("further jobs", lambda: len(self.numbers("ran")) >= wanted)

    def await_workers(self):
        for node in range(3):
            with Connection(self.nodes.resp_port(node)) as connection:
                line = re.compile(rb" laddr=\S+:%d .* cmd=b" % self.nodes.resp_port(node))
                self.until(f"the worker of node {node}",
                           lambda connection=connection, line=line: line.search(connection.call("CLIENT", "LIST")))

    def check(self, library):
        for node in range(3):
            self.start(library, "work", node)
        self.await_workers()
        producer = self.start(library, "feed", 0)
        for stopped, away_s in (([0], 0), ([1], 0), ([2], 0), ([0, 1, 2], 0), ([1, 2], OUTAGE_S)):
            self.await_jobs()
            self.nodes.stop(*stopped)
            time.sleep(away_s)
            self.nodes.bring_back(*stopped)
            self.await_workers()
        self.await_jobs()
        Path(self.nodes.folder, "enough").touch()
        self.assertEqual(producer.wait(RETURN_S), 0)
        self.clients.forget(producer)
        self.until("all acknowledged jobs", lambda: self.numbers("acknowledged") <= self.numbers("ran"))
        self.clients.check()

    def test_rq(self):
        self.check("rq")

    def test_celery(self):
        self.check("celery")

    def test_bullmq(self):
        self.check("bullmq")

    def test_sidekiq(self):
        self.check("sidekiq")


if __name__ == "__main__":
    unittest.main()
