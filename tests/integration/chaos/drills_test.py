"""Runs each drill with all workloads, cross-checks linearizability, and tests servers that do lose writes."""

import json
import shutil
import subprocess
import unittest
from pathlib import Path

from fixture import BUILD, ChaosCase, processes

BANK = {"sums", "whole-transfers", "transfers"}
ORDERS = {"whole-pages", "fresh-pages", "transactions"}
PROMISES = {"no-loss", "no-return", "no-phantom", "siblings", "agreement", "expiry", "counters", "sets", "queues",
            "linearizable", "locks", "watches", "caches", *BANK, *ORDERS}


class DrillCase(ChaosCase):
    def drill(self, name, *options, status=0, seconds=10):
        """Runs a drill, and returns the verdict on each guarantee.

        Asserts that `henge chaos check` gives the same verdict from the recorded history.
        """
        verdict = self.document("run", name, "--seconds", str(seconds), "--rate", "300", "--history", "h.jsonl",
                                "--logs", "logs", *options, status=status)
        self.assertEqual(self.document("check", "h.jsonl", status=status), verdict)
        self.assertEqual(list(self.scratch.iterdir()), [])
        self.lines = [json.loads(line) for line in (self.folder / "h.jsonl").read_text().splitlines()]
        self.faults = [line["fault"] for line in self.lines if "fault" in line]
        return verdict["promises"]

    def events(self, node, name):
        return (self.folder / f"logs/{node}.log").read_text().count(f" {name} ")


class DrillTest(DrillCase):
    def holds(self, name, node, event, *options, times=1, without=frozenset()):
        """Asserts that the drill violates no guarantee, and that the node's own log shows the fault."""
        self.assertEqual(set(self.drill(name, *options)), PROMISES - without)
        self.assertGreaterEqual(self.events(node, event), times)

    def test_kill(self):
        self.holds("kill", "n2", "Listening", "--seed", "2", "--nodes", "3", times=2)

    def test_kill_all(self):
        self.holds("kill-all", "n5", "Listening", "--tls", times=2)

    def test_blackouts(self):
        promises = self.drill("blackouts", "--nodes", "3", "--workload", "bank,orders", "--clients", "12",
                              "--seed", "3", seconds=20)
        self.assertEqual(set(promises), {"agreement", *BANK, *ORDERS})
        orders = {(line["op"], line["outcome"]) for line in self.lines if line.get("model") == "shop"}
        self.assertLessEqual({("get", "ok"), ("put", "ok"), ("delete", "ok"), ("put", "declined")}, orders)
        self.assertNotIn(("get", "declined"), orders, "a page of a strict bucket is no snapshot")
        self.assertGreater(len(self.faults), 1)
        for node in "n1", "n2", "n3":
            self.assertEqual(self.events(node, "Listening"), len(self.faults) + 1)

    def test_everything(self):
        self.assertEqual(set(self.drill("everything", "--nodes", "4", seconds=40)), PROMISES)
        self.assertEqual(sum(line.get("detail", "").startswith("rounds: ") for line in self.lines), 5)
        self.assertTrue(any(line.get("disk") for line in self.lines))

    def test_pause(self):
        self.holds("pause", "n2", "PeerDisqualified peer=n1")

    def test_isolate(self):
        self.holds("isolate", "n1", "PeerDisqualified", times=4)

    def test_one_way(self):
        self.holds("one-way", "n1", "PeerDisqualified peer=n2")

    def test_flapping(self):
        self.holds("flapping", "n1", "PeerDisqualified")
        self.assertGreater(len(self.faults), 2)

    def test_slow_link(self):
        self.holds("slow-link", "n2", "PeerDisqualified peer=n1")

    def test_full_disk(self):
        self.holds("full-disk", "n1", "ALARM")

    def test_wiped_disk(self):
        self.holds("wiped-disk", "n1", "Listening", times=2)

    def test_old_disk(self):
        self.holds("old-disk", "n1", "Listening", times=3,
                   without={"queues", "linearizable", "locks", "watches", "caches", *BANK, *ORDERS})

    def test_clock_jump(self):
        self.holds("clock-jump", "n1", "ClockOff")

    def test_rolling_restart(self):
        self.holds("rolling-restart", "n5", "Stopped")

    def test_growth(self):
        self.holds("growth", "n6", "Listening")

    def test_random(self):
        self.assertEqual(set(self.drill("random", "--seed", "3")), PROMISES)
        self.assertTrue(self.faults)


class SiteDrillTest(DrillCase):
    SHARED = PROMISES - {"linearizable", "locks", "watches", "caches"} | {"sessions"}
    EQUAL, ERASED = "The sites hold equal records", "No deleted record is left"

    def observed(self):
        return {line["observed"]: line["detail"] for line in self.lines if "observed" in line}

    def test_wan(self):
        self.assertEqual(set(self.drill("wan", "--tls")), self.SHARED)
        self.assertIn(self.EQUAL, self.observed())
        for kind in "versioned", "typed":
            self.assertRegex(self.observed()[f"A {kind} write is readable at the other site"], r"^p50 \d+ ms, p99 ")
        self.assertGreaterEqual(int(self.observed()["The link is up"].split()[0]), 160)
        self.assertTrue(any(line.get("shipped") for line in self.lines))

    def test_site_split(self):
        self.assertEqual(set(self.drill("site-split", seconds=20)), self.SHARED)
        self.assertLessEqual({self.EQUAL, self.ERASED}, set(self.observed()))
        split, = (line for line in self.lines if "fault" in line)
        during = [line for line in self.lines if line.get("outcome") == "ok"
                  and split["start"] + 5e6 < line["start"] < split["end"] - 2e6]
        self.assertEqual({line["note"].split()[-1] for line in during if line["op"] == "add"}, {"east", "west"})
        self.assertFalse(any(line.get("shipped") for line in during), "the link was not cut")

    def test_site_triangle(self):
        self.assertEqual(set(self.drill("site-triangle", "--clients", "3", seconds=30)), self.SHARED)
        self.assertGreater(self.events("n1", "SiteAway site=north"), 0)
        self.assertLessEqual({self.EQUAL, self.ERASED, "A typed write is readable at west during the cut"},
                             set(self.observed()))

    def test_site_return(self):
        self.assertEqual(set(self.drill("site-return")), self.SHARED)
        self.assertLessEqual({self.EQUAL, self.ERASED, "The journal overflows, and keeps its limit"},
                             set(self.observed()))
        self.assertEqual([self.events(node, "Listening") for node in ("n1", "n3", "n4", "n7")], [1, 2, 2, 1])

    def test_site_loss(self):
        promises = self.drill("site-loss", seconds=20)
        self.assertLessEqual({"recovery-point", "shipped", "queues", "counters"}, set(promises))
        self.assertRegex(promises["recovery-point"]["remark"], r" [1-9]\d* (is|are) lost")
        loss, = (line for line in self.lines if "lost_site" in line)
        self.assertTrue(any(line.get("op") == "pop" and line.get("values") and line["start"] > loss["time"]
                            for line in self.lines), "west serves no queue")
        loss["recovery_point"] = loss["time"]
        boasted = self.document("check", "-", stdin="".join(json.dumps(line) + "\n" for line in self.lines), status=1)
        self.assertEqual(boasted["promises"]["recovery-point"]["result"], "violated")


class PorcupineTest(DrillCase):
    def verdicts(self):
        text = "".join(json.dumps(line) + "\n" for line in self.lines)
        ours = self.document("check", "-", "--edn", "h.edn", stdin=text, status=None)["promises"]["linearizable"]
        theirs, count = subprocess.check_output(self.folder / "go/judge", text=True,
                                                input=(self.folder / "h.edn").read_text()).split()
        self.assertGreater(int(count), 30)
        return ours["result"], theirs

    def test_both_accept_a_real_history_and_reject_a_stale_read_in_it(self):
        shutil.copytree(Path(__file__).with_name("porcupine"), self.folder / "go")
        subprocess.run([processes.need_toolchain("go", "Go 1.27"), "build", "-mod=mod", "-buildvcs=false"],
                       cwd=self.folder / "go", check=True)
        self.assertEqual(set(self.drill("split")), PROMISES)
        self.assertEqual(self.faults, ["partition n1,n2 | n3,n4,n5"])
        self.assertEqual(self.verdicts(), ("holds", "Ok"))
        done = [line for line in self.lines if line.get("model") == "register" and line["outcome"] == "ok"]

        def after(first, op):
            return (one for one in done if one["key"] == first["key"] and one["op"] == op
                    and one["start"] > first["end"])
        old, read = next((old, read) for old in done if old["op"] == "put"
                         for new in after(old, "put") for read in after(new, "get"))
        read["values"] = [old["value"]]
        self.assertEqual(self.verdicts(), ("violated", "Illegal"))


class RedisTest(ChaosCase):
    def test_a_primary_on_the_minoritys_side_loses_acknowledged_writes(self):
        verdict = self.document("run", "split", "--target", "redis", "--nodes", "3", "--seconds", "30", status=1)
        self.assertEqual({name: promise["result"] for name, promise in verdict["promises"].items()},
                         {"no-phantom": "holds", "agreement": "holds", "counters": "violated", "sets": "violated"})
        self.assertIn("appendfsync always", verdict["settings"]["redis.conf"])

    def test_a_slow_link_loses_nothing(self):
        self.henge("chaos", "run", "slow-link", "--target", "redis", "--nodes", "3", "--seconds", "3")

    def test_a_wrong_setting_is_named(self):
        done = self.henge("chaos", "run", "kill", "--target", "redis", "--redis-setting", "no-such 1", status=4)
        self.assertIn("no-such 1", done.stderr)


class ForgetfulNodesTest(DrillCase):
    def kill_all(self, first_start, second_start):
        """Runs the drill kill-all, with shell commands before each start of a node. $disk is its data directory."""
        program = self.folder / "henged"
        program.write_text(f'#!/bin/sh\ndisk=${{2#--data-dir=}}\nif [ -d "$disk" ]; then\n{second_start}\n'
                           f'else\n{first_start}\nfi\nexec {BUILD}/bin/henged "$@"\n')
        program.chmod(0o755)
        return self.drill("kill-all", "--nodes", "3", "--henged", program, status=1)

    def test_nodes_that_do_not_return_fail_the_drill(self):
        self.assertEqual(self.kill_all(":", "echo no disk; exit 1")["no-loss"]["result"], "undecided")
        self.assertTrue(any("no disk" in line.get("detail", "") for line in self.lines))

    def test_the_workloads_notice_when_all_disks_go_back_to_the_first_writes(self):
        promises = self.kill_all(
            '''(until grep -qrs cart: "$disk"; do kill -0 $$ || exit; sleep 0.05; done
                kill -STOP $$; cp -a "$disk" "$disk.copy"; kill -CONT $$) &''',
            'rm -r "$disk"; mv "$disk.copy" "$disk"')
        for name in "no-loss", "counters", "sets", "linearizable", "transfers", "fresh-pages":
            self.assertEqual(promises[name]["result"], "violated", name)


if __name__ == "__main__":
    unittest.main()
