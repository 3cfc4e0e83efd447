"""Faults that a user injects into `henge demo`, and drills that are interrupted."""

import json
import signal
import socket
import struct
import unittest
from pathlib import Path

from fixture import BUILD, ChaosCase


def state_of(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rsplit(") ", 1)[1][0].replace("Z", "")
    except OSError:
        return ""


class DemoTest(ChaosCase):
    def demo(self, *options):
        process = self.start("demo", "-o", "json", *options)
        text = ""
        while not text.endswith("\n}\n"):
            text += process.stdout.readline() or self.fail(process.stderr.read())
        return json.loads(text)["nodes"]

    def writes(self, node, *options):
        done = self.henge("put", "k", "v", "--direct", "-e", node["address"], "-t", "1s", *options, status=None)
        return done.returncode == 0

    def column(self, name, *order):
        return [node[name] for node in self.document(*order)["nodes"]]

    def heal(self, node):
        self.assertEqual(self.column("state", "heal"), 3 * ["running"])
        self.await_that("a write to all replicas", lambda: self.writes(node, "-c", "all"))

    def test_each_fault_takes_effect_and_heals(self):
        first, second, third = self.demo()
        for order, words in (("partition n1 n9", "there is no node 'n9'"), ("partition n1 n1,n2", "named twice"),
                             ("partition n1,n2,n3", "all nodes are on one side"), ("kill n1,x", "no node 'x'"),
                             ("slow n1 --delay 2h", "60s at most")):
            self.assertIn(words, self.henge("chaos", *order.split(), status=2).stderr)
        self.assertEqual(self.henge("chaos", "status").stdout.count(" running\n"), 3)
        self.heal(first)

        self.assertEqual(self.column("blocked_to", "partition", "n2", "n1", "--one-way"), [[], ["n1"], []])
        self.assertEqual(self.column("blocked_to", "partition", "n1", "n2,n3"), [["n2", "n3"], ["n1"], ["n1"]])
        self.assertFalse(self.writes(first))
        self.await_that("a write of the majority", lambda: self.writes(second))
        self.heal(first)

        self.assertEqual(self.column("delay_ms_to", "slow", "n1", "--delay", "600ms")[1:], 2 * [{"n1": 600}])
        self.assertFalse(self.writes(first))
        self.assertEqual(self.column("state", "pause", "n3"), ["running", "running", "paused"])
        self.await_that("the pause", lambda: state_of(third["pid"]) == "T")
        self.heal(first)

        self.assertEqual(self.column("state", "kill", "n1,n2", "n3"), 3 * ["down"])
        with socket.create_server(("127.0.0.1", int(third["address"].split(":")[1]))):
            self.assertRegex(self.henge("chaos", "heal", status=4).stderr, "(?s)n3 serves no clients.* in use")
        self.heal(third)

    def test_a_node_outlasts_a_full_disk_although_a_request_waits_for_a_peer(self):
        faults, program = self.folder / "faults", self.folder / "henged"
        faults.write_bytes(struct.pack("ii", 0, 0))
        program.write_text(f"#!/bin/sh\nLD_PRELOAD={BUILD}/lib/henge/preload/libhenge-faults.so "
                           f'_HENGE_FAULTS={faults} exec {BUILD}/bin/henged --drain-timeout=30s "$@"\n')
        program.chmod(0o755)
        first = self.demo("--henged", program)[0]
        self.heal(first)
        self.henge("chaos", "slow", "n3", "--delay", "60s")
        at_first = ("--direct", "-e", first["address"])
        self.start("put", "waits", "v", "-c", "all", "-t", "5s", *at_first)
        self.await_that("the put", lambda: self.henge("get", "waits", *at_first, status=None).stdout == "v")
        with faults.open("r+b") as file:
            file.write(struct.pack("ii", 0, 1))
        self.assertFalse(self.writes(first))
        log = Path(first["log"])
        self.await_that("the drain", lambda: "StartingAgain" in log.read_text() or not state_of(first["pid"]))
        self.assertIn("StartingAgain", log.read_text())

    def test_it_strikes_only_the_demo_that_is_meant(self):
        self.assertIn("no demo runs", self.henge("chaos", "kill", "n1", status=4).stderr)
        (closed,), (one,) = self.demo("--nodes", "1", "--no-chaos"), self.demo("--nodes", "1")
        self.assertIn("no demo runs at", self.henge("chaos", "kill", "n1", "-e", closed["address"], status=4).stderr)
        (other,) = self.demo("--nodes", "1")
        self.assertIn("2 demos run", self.henge("chaos", "kill", "n1", status=2).stderr)
        self.henge("chaos", "kill", "n1", "-e", other["address"])
        self.assertEqual([bool(state_of(node["pid"])) for node in (closed, one, other)], [True, True, False])


class InterruptTest(ChaosCase):
    def interrupt(self, number):
        run = self.start("chaos", "run", "pause", "--nodes", "3", "--workload", "carts", "--rate", "20",
                         "--seconds", "10", "--history", "h.jsonl", "--report", "r.html")
        self.assertTrue(any("pause n1" in line for line in run.stderr))
        self.assertEqual(len(self.processes()), 4, "three nodes, and the shell that cleans up")
        run.send_signal(number)
        self.assertEqual((run.wait(), run.stdout.read()), (-number, ""))
        return run

    def processes(self):
        def is_ours(path):
            try:
                return bytes(self.scratch) in path.read_bytes()
            except OSError:
                return False
        return [path for path in Path("/proc").iterdir() if path.name.isdigit() and is_ours(path / "cmdline")]

    def test_ctrl_c_cleans_up_before_the_end(self):
        self.assertIn("interrupted", self.interrupt(signal.SIGINT).stderr.read())
        self.assertEqual((self.processes(), list(self.folder.rglob("*"))), ([], [self.scratch]))

    def test_even_kill_9_leaves_nothing(self):
        self.interrupt(signal.SIGKILL)
        self.await_that("the clean-up", lambda: not self.processes() and not any(self.scratch.iterdir()))
        self.assertEqual(list(self.folder.iterdir()), [self.scratch])


if __name__ == "__main__":
    unittest.main()
