"""Buckets that meet another number of copies, and hash tags that make one partition far larger than the others."""

import base64
import hashlib
import json
import os
import subprocess
import sys
import unittest
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "resp"))
from wire import HENGE, TIMEOUT_S, Nodes, PortTest

MIB = 1 << 20
BUCKETS = ("sure --mode strict --read-quorum 2 --write-quorum 2", "usual --read-quorum 2 --write-quorum 2",
           "fast --read-quorum 1 --write-quorum 1", "wide --mode strict --read-quorum 3 --write-quorum 3")
ROLES = {"ops": '"*" = "admin"', "barred": '"*" = "admin", events = "none"', "tenant": 'default = "read"'}


def henge(nodes: Nodes, line: str, text: str = "") -> subprocess.CompletedProcess[str]:
    done = subprocess.run(nodes.henge_command(*line.split()), input=text, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done
    return done


def quorums(nodes: Nodes) -> dict[str, tuple[int, int]]:
    lines = map(json.loads, henge(nodes, "export --all-buckets").stdout.splitlines())
    return {line["bucket"]: (line["read_quorum"], line["write_quorum"]) for line in lines if "bucket" in line}


class QuorumTest(PortTest):
    settings: tuple[str, ...]
    exported: str

    @classmethod
    def setUpClass(cls) -> None:
        cls.settings = ("--backup-dir", str(cls.new_folder()), "--log-format=json")
        with Nodes(cls.new_folder(), cls.settings, size=3) as nodes:
            for line in BUCKETS:
                nodes.change_bucket(f"create {line}")
            henge(nodes, "backup create three")
            cls.exported = henge(nodes, "export --all-buckets").stdout

    def begin(self, replicas: int) -> None:
        settings = (*self.settings, f"--replicas={replicas}")
        self.nodes = self.enterContext(Nodes(self.new_folder(), settings, size=replicas))
        self.nodes.await_state()

    def test_quorums_keep_their_overlap_among_more_copies(self) -> None:
        self.begin(5)
        said = henge(self.nodes, "backup restore three").stderr
        self.assertRegex(said, "'sure' gets majorities .* read 2 and write 2 of 5")
        kept = {"default": (0, 0), "sure": (0, 0), "fast": (1, 1), "wide": (3, 3)}
        self.assertEqual(quorums(self.nodes), {**kept, "usual": (0, 0)})
        said = henge(self.nodes, "import", self.exported).stderr
        self.assertRegex(said, "(?s)'sure' gets majorities .* bucket 'usual' will read 2 and write 2 of 5")
        self.assertEqual(quorums(self.nodes), {**kept, "usual": (2, 2)})
        said = henge(self.nodes, "bucket set usual --mode strict").stderr
        self.assertIn("could miss an acknowledged write", said)
        self.assertIn("strict bucket usual don't overlap", henge(self.nodes, "status").stderr)

    def test_a_restore_into_fewer_copies_says_what_it_lowers(self) -> None:
        self.begin(1)
        self.assertIn("'wide' had a quorum of 3", henge(self.nodes, "backup restore three").stderr)

    def test_the_audit_log_has_the_numbers_of_an_order(self) -> None:
        self.begin(1)
        for line, about in (("cluster replicas 1", "SET_REPLICAS 1"), ("cluster weight n1 70", "SET n1 weight 70"),
                            ("cluster zone n1 b", "SET n1 zone b"), ("cluster commit 1 --force", "plan 1 with force"),
                            ("bucket set default --write-quorum 1 --mode strict", "SET w 1 mode strict")):
            subprocess.run(self.nodes.henge_command(*line.split()), capture_output=True, check=False)
            self.until(about, lambda about=about: f'{about}"' in self.nodes.log(0))


class LargeTagTest(PortTest):
    folder: Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = cls.new_folder()
        rules = ""
        for name, roles in ROLES.items():
            (cls.folder / name).touch(0o600)
            (cls.folder / name).write_text(f"secret-{name}")
            digest = hashlib.sha256(f"secret-{name}".encode()).hexdigest()
            rules += f'[{name}]\ntokens = ["sha256:{digest}"]\nbuckets = {{ {roles} }}\n'
        (cls.folder / "access.toml").write_text(rules)

    def setUp(self) -> None:
        settings = (f"--access-file={self.folder}/access.toml", "--replicas=1", "--limits-tablet-size=4MiB")
        self.nodes = self.enterContext(Nodes(self.new_folder(), settings, self.folder / "ops", size=1))

    def fill(self, bucket: str, keys: list[str], value_bytes: int, compresses: bool = False) -> None:
        def value() -> str:
            return "x" * value_bytes if compresses else base64.b64encode(os.urandom(value_bytes * 3 // 4)).decode()
        lines = "".join(json.dumps({"key": k, "value": value()}) + "\n" for k in keys)
        henge(self.nodes, f"import --bucket {bucket}", lines)

    def ask(self, name: str, *arguments: str) -> str:
        command = [HENGE, f"--endpoints={self.nodes.endpoints}", f"--token-file={self.folder / name}", *arguments]
        return subprocess.run(command, capture_output=True, text=True, check=False).stdout

    def plan_for_newcomer(self) -> Any:
        """Returns a new member's row in the plan that gives it all data."""
        self.nodes.join()
        self.until("n2 as a member", lambda: "joining" not in self.ask("ops", "cluster", "plan"))
        self.run_henge("cluster leave n1")
        return self.run_henge("cluster plan")["members"][1]

    def test_doctor_names_a_tag_of_each_kind_to_those_who_may_read_it(self) -> None:
        kinds = {"events": "", "locks": "--kind linearizable", "slots": "--kind typed --tablets per-slot"}
        for bucket, flags in {**kinds, "whole": "--kind typed"}.items():
            self.nodes.change_bucket(f"create {bucket} {flags}")
            self.fill(bucket, [f"{{of-{bucket}}}{i}" for i in range(24)], MIB // 4)
        for _ in range(2):
            found = self.ask("ops", "doctor")
            for bucket in kinds:
                self.assertRegex(found,
                                 rf"partition \d+ of bucket {bucket} has about 6\.\d MiB, .* tag {{of-{bucket}}}")
            self.assertNotIn("whole", found)
            self.nodes.stop(0)
            self.nodes.bring_back(0)
        found = self.ask("barred", "doctor")
        self.assertRegex(found, r"slot \d+ has about 6.0 MiB\. ")
        self.assertNotIn("events", found)
        self.assertNotIn("has about", self.ask("tenant", "doctor"))

    def test_a_plan_counts_a_tag_for_the_member_that_gets_it(self) -> None:
        self.fill("default", [f"{{one}}{i}" for i in range(48)], MIB // 4)
        self.plan_for_newcomer()
        self.run_henge("cluster stay n1")
        first, second = self.run_henge("cluster plan")["members"]
        self.assertEqual(first["gives_bytes"], second["gains_bytes"])
        self.run_henge(f"cluster commit {self.run_henge('cluster plan')['plan']} --wait")
        self.nodes.await_that("the keys", lambda: sum(self.nodes.figure(i, "henge_keys") for i in (0, 1)) == 48,
                              TIMEOUT_S)
        gained = 12 * MIB if self.nodes.figure(1, "henge_keys") else 0
        self.assertAlmostEqual(second["gains_bytes"], gained, delta=3 * MIB)

    def test_a_tag_that_compresses_well_hides_no_other_data_from_a_plan(self) -> None:
        self.fill("default", [f"{{one}}{i}" for i in range(48)], MIB // 4, compresses=True)
        self.fill("default", [f"key{i}" for i in range(2048)], 4096)
        self.nodes.stop(0)
        self.nodes.bring_back(0)
        self.assertAlmostEqual(self.plan_for_newcomer()["gains_bytes"], 20 * MIB, delta=3 * MIB)


if __name__ == "__main__":
    unittest.main()
