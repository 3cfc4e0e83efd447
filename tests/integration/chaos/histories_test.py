"""`henge chaos check` on the files that people may give it, and the options that `henge chaos run` refuses."""

import gzip
import re
import unittest

from fixture import TOP, ChaosCase, operation, text_of

PUT = operation(1, "put", value="a")
GOOD = text_of(PUT, operation(2, "get", values=["a"], final=True))


class CheckTest(ChaosCase):
    def check(self, text, *options, status):
        return self.henge("chaos", "check", "-", *options, stdin=text, status=status)

    def test_the_exit_status_is_the_verdict(self):
        self.assertIn("All promises hold: 2 operations", self.check(GOOD, status=0).stdout)
        self.assertIn("the key has no final get", self.check(text_of(PUT), status=7).stdout)
        lost = self.document("check", "-", stdin=GOOD.replace('["a"]', "[]"), status=1)
        self.assertEqual(lost["promises"]["no-loss"]["evidence"][0]["lines"], [2, 3])

    def test_the_manual_shows_what_is_printed(self):
        page = (TOP / "docs/reference/histories.md").read_text()
        history, printed, edn = re.findall(r"^```\n(.*?)^```", page, re.MULTILINE | re.DOTALL)
        self.assertEqual(self.check(history, "--edn", "h.edn", status=1).stdout, printed)
        self.assertIn(edn, (self.folder / "h.edn").read_text())

    def test_half_a_transfer_is_in_the_verdict_and_the_report(self):
        history = text_of(operation(1, "transfer", "bank", accounts=[0, 2], number=1),
                          operation(2, "get", "bank", values=["-5 0 0 1", "", "5 1 0 0"], final=True))
        self.check(history, "--edn", "h.edn", status=0)
        self.assertIn(':f :transfer, :value ["k" ["0" "2"]], :model :bank, :number 1',
                      (self.folder / "h.edn").read_text())
        said = self.check(history.replace("5 1 0 0", ""), "--report", "r.html", status=1).stdout
        for words in ("add up to -5", "with account 2, which counts 0",
                      "transfer 1 between the accounts 0 and 2 is missing"):
            self.assertIn(words, said)
            self.assertIn(words, (self.folder / "r.html").read_text())

    def test_an_order_without_its_index_entry_is_in_the_verdict(self):
        history = text_of(operation(1, "put", "shop", value="a", number=1),
                          operation(2, "put", "shop", value="b", replaces=["a"], number=2),
                          operation(3, "get", "shop", values=["count:1=2", "index:7=b", "order:7=b"], final=True))
        self.check(history, "--edn", "h.edn", status=0)
        self.assertIn(':f :write, :value ["k" "b"], :model :shop, :replaces ["a"], :number 2',
                      (self.folder / "h.edn").read_text())
        said = self.check(history.replace('"index:7=b", ', ""), status=1).stdout
        self.assertIn('"b" lacks its index entry', said)
        self.assertIn('put "b" in place of "a" as number 2: ok', said)

    def test_it_reads_what_other_tools_save(self):
        windows = GOOD.replace("\n", "\r\n\r\n")
        for data in gzip.compress(GOOD.encode()), windows.encode("utf-8-sig"), windows.encode("utf-16"):
            (self.folder / "h").write_bytes(data)
            self.assertEqual(self.document("check", "h")["operations"], 2)
        self.check(text_of({**PUT, "start": 1e6, "ttl": None}, operation(2, "get", values=None, final=True)), status=1)

    def test_a_broken_history_gets_no_verdict(self):
        for text, words in (
                ("", "the file is empty"),
                ("key,value\n", "line 1: this is no history"),
                (GOOD[:-30], "line 3: cannot parse it as a JSON object in UTF-8: is the file cut off here?"),
                (GOOD[:GOOD.rindex("{")], "the history is cut off after line 3"),
                (GOOD + GOOD, "line 5: it comes after"),
                (text_of(), "no operation"),
                (text_of(PUT, henge_history=2), "use a newer henge"),
                (text_of({**PUT, "end": 5}), "line 2: the times are out of order: the operation ends before"),
                (text_of(PUT, operation(0, "put", value="b")), "line 3: the times are out of order: client 1"),
                (text_of({**PUT, "start": 1.5}), '"start" must be a whole number'),
                (text_of({**PUT, "replace": []}), '"replace" is no field'),
                (text_of({**PUT, "outcome": "fine"}), "must be one of ok, declined, failed, unknown"),
                (text_of(operation(1, "pop")), '"pop" is no operation of the model values'),
                (text_of(operation(1, "transfer", "bank", accounts=[0, 1])), '"number" is missing'),
                (text_of(operation(1, "transfer", "bank", accounts=[0, 16], number=1)), "two different numbers"),
                (text_of(operation(1, "get", "bank", values=[""] * 17)), "16 accounts at most"),
                (text_of(operation(1, "put", "shop", value="a")), '"number" is missing'),
                (text_of(operation(1, "get", "counter")), '"number" is missing')):
            with self.subTest(words):
                done = self.check(text, "--report", "r.html", status=2)
                self.assertIn(words, done.stderr)
                self.assertEqual((done.stdout, list(self.folder.iterdir())), ("", [self.scratch]))

    def test_no_output_replaces_the_history_and_no_failure_looks_like_a_violation(self):
        (self.folder / "h").write_text(GOOD)
        self.assertIn("two files", self.henge("chaos", "check", "h", "--edn", "./h", status=2).stderr)
        self.assertEqual((self.folder / "h").read_text(), GOOD)
        self.assertIn("No such file", self.henge("chaos", "check", "none", status=2).stderr)
        self.assertIn("No space", self.check(GOOD, "--report", "/dev/full", status=4).stderr)

    def test_keys_and_values_cannot_command_the_terminal(self):
        said = self.check(text_of(operation(1, "get", key="\x1b[2J", values=["\x9b\n"]), title="\a"), status=1).stdout
        self.assertIn(r'key "\x1b[2J": "\xc2\x9b\n" was never written', said)
        self.assertTrue(said.replace("\n", "").isprintable())

    def test_a_client_is_a_new_process_of_jepsen_after_an_unknown_outcome(self):
        puts = [operation(i, "put", "register", value='"', outcome=outcome)
                for i, outcome in enumerate(("failed", "unknown", "ok"))]
        self.check(text_of(*puts), "--edn", "h.edn", status=0)
        ends = re.findall(r':process (\d), :type :(ok|fail|info), .*\["k" "\\""\]', (self.folder / "h.edn").read_text())
        self.assertEqual(ends, [("0", "fail"), ("0", "info"), ("1", "ok")])


class RefusalTest(ChaosCase):
    def test_a_run_that_cannot_work_starts_nothing(self):
        for line, words in (("splt", "did you mean split?"),
                            ("kill --workload sets,lock", "did you mean locks?"),
                            ("kill --workload watches --protocol resp", "doesn't run with --protocol resp"),
                            ("old-disk --workload locks", "no promise after an old disk"),
                            ("wiped-disk --compose any", "needs a local cluster"),
                            ("moves --nodes 3", "--nodes 4 or more"),
                            ("kill --nodes 2", "--nodes"),
                            ("kill --endpoint 127.0.0.1:1", "--endpoint means nothing"),
                            ("kill --report none/r.html", "none/r.html"),
                            ("kill --henged none", "not an executable program")):
            with self.subTest(line):
                self.assertIn(words, self.henge("chaos", "run", *line.split(), status=2).stderr)
        self.assertIn("n1 serves no", self.henge("chaos", "run", "kill", "--henged", "/bin/false", status=4).stderr)
        self.assertEqual(list(self.scratch.iterdir()), [])

    def test_a_compose_project_that_was_not_started_for_faults_is_only_listed(self):
        docker = self.folder / "docker"
        self.settings["env"]["PATH"] = f"{self.folder}:{self.settings['env']['PATH']}"
        for containers, words in (("", "no cluster runs"),
                                  ("certificates c0\nn1 a1 yes\nn2 a2 no\nn3 a3 yes", "was not started for faults")):
            docker.write_text(f"#!/bin/sh\necho $1 >>calls\necho '{containers}'\n")
            docker.chmod(0o755)
            self.assertIn(words, self.henge("chaos", "run", "kill", "--compose", "shop", status=4).stderr)
        self.assertEqual((self.folder / "calls").read_text(), "ps\nps\n")

    def test_the_manual_names_each_drill_and_workload(self):
        listed = self.document("list")
        for row in listed["drills"] + listed["workloads"]:
            self.assertIn(f"`{row['name']}`", (TOP / "docs/reference/chaos.md").read_text())


if __name__ == "__main__":
    unittest.main()
