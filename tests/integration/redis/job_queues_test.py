"""RQ, Celery and BullMQ, unchanged, run 1,000 jobs each: undisturbed, and while the sequencer's node is killed.

Each program in job_queues/ is a worker or a producer. A job appends its number to the file `ran`. The producer adds the
jobs, and ends once the library has given it all their results. The libraries are kept in the folder of the build.
"""

import shutil
import signal
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from redis_nodes import BUILD, INSTALL_S, TIMEOUT_S, Connection, processes, run, sequencer_of, three_nodes

FOLDER = Path(BUILD, "redis-job-queues")
PYTHON = str(FOLDER / "venv/bin/python")
PROGRAMS = {"rq": [PYTHON, str(FOLDER / "with_rq.py")], "celery": [PYTHON, str(FOLDER / "with_celery.py")],
            "bullmq": ["node", str(FOLDER / "with_bullmq.mjs")]}
JOBS = 1000
RUN_S = 480


def setUpModule():
    processes.need_toolchain("npm", "Node.js 26")
    shutil.copytree(Path(__file__).with_name("job_queues"), FOLDER, dirs_exist_ok=True)
    for step in ([sys.executable, "-m", "venv", "venv"],
                 [PYTHON, "-m", "pip", "install", "--quiet", "--no-compile", "-r", "requirements.txt"],
                 ["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts"]):
        run(*step, cwd=FOLDER, timeout=INSTALL_S)


class UndisturbedTest(unittest.TestCase):
    def disturb(self, nodes, sequencer):
        pass

    def check(self, library):
        pool, nodes = self.enterContext(ThreadPoolExecutor(1)), self.enterContext(three_nodes())
        self.enterContext(Connection(nodes.resp_port(0))).call("SET", "first", 1)
        sequencer, ran = sequencer_of(nodes), Path(nodes.folder, "ran")
        others = [i for i in range(nodes.size) if i != sequencer]
        ran.touch()
        workers = processes.Processes()
        self.addCleanup(workers.stop, 0)
        for i in others:
            workers.start([*PROGRAMS[library], "work", str(nodes.resp_port(i))], f"{ran}.{i}.log", cwd=nodes.folder)
        processes.wait_until(lambda: all(nodes.figure(i, "henge_resp_blocked_clients") for i in others), workers,
                             "the workers", TIMEOUT_S)
        producer = pool.submit(run, *PROGRAMS[library], "add", nodes.resp_port(others[0]), JOBS, timeout=RUN_S)
        nodes.await_that("the first jobs", lambda: producer.done() or len(ran.read_text().split()) >= JOBS // 5,
                         RUN_S, 0.01)
        self.disturb(nodes, sequencer)
        ran_before = len(ran.read_text().split())
        producer.result()
        workers.check()
        self.assertLess(ran_before, JOBS)
        self.assertEqual(sorted(map(int, ran.read_text().split())), list(range(JOBS)))

    def test_rq(self):
        self.check("rq")

    def test_celery(self):
        self.check("celery")

    def test_bullmq(self):
        self.check("bullmq")


class KilledSequencerTest(UndisturbedTest):
    def disturb(self, nodes, sequencer):
        nodes.kill(sequencer)


class CeleryResultsTest(unittest.TestCase):
    def test_each_get_returns_through_pauses_and_kills_of_nodes_that_no_client_uses(self):
        pool, nodes = self.enterContext(ThreadPoolExecutor(1)), self.enterContext(three_nodes())
        self.enterContext(Connection(nodes.resp_port(0))).call("SET", "first", 1)
        sequencer, ran = sequencer_of(nodes), Path(nodes.folder, "ran")
        used, follower = (i for i in range(nodes.size) if i != sequencer)
        ran.touch()
        workers = processes.Processes()
        self.addCleanup(workers.stop, 0)
        workers.start([*PROGRAMS["celery"], "work", str(nodes.resp_port(used))], f"{ran}.log", cwd=nodes.folder)
        caller = pool.submit(run, *PROGRAMS["celery"], "call", nodes.resp_port(used), JOBS, timeout=RUN_S)
        for turn, node in enumerate([follower] * 4 + [sequencer, follower, sequencer, follower, sequencer]):
            wanted = len(ran.read_text().split()) + 10
            nodes.await_that("further jobs", lambda n=wanted: caller.done() or len(ran.read_text().split()) >= n,
                             RUN_S, 0.01)
            if caller.done():
                self.fail(f"the caller has ended before the faults: {caller.result()}")
            if turn < 6:
                nodes.freeze(node)
                time.sleep(0.2 * (1 + turn))
                nodes.nodes[node].send_signal(signal.SIGCONT)
            else:
                nodes.kill(node)
                nodes.bring_back(node)
        caller.result()


if __name__ == "__main__":
    unittest.main()
