"""The command on a machine where the members' own addresses are of no use, or where one name resolves slowly."""

import hashlib
import json
import signal
import socket
import subprocess
import sys
import tarfile
import unittest
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "resp"))
from named_nodes import HANGS, NamedNodes, balancer, host_of
from wire import HENGE, TIMEOUT_S, PortTest

PATIENT = f"--timeout {TIMEOUT_S}s"


class ReachTest(PortTest):
    @classmethod
    def start_named(cls, *settings, **options):
        cls.folder = cls.new_folder()
        settings = ("--shards=1", f"--backup-dir={cls.folder}/backups", *settings)
        (cls.folder / "backups").mkdir()
        cls.nodes = cls.enterClassContext(NamedNodes(cls.folder, settings, size=3, **options))
        cls.nodes.await_mesh()
        cls.at = cls.nodes.endpoint(0)

    def henge(self, line, at=None, flags=None):
        done = self.nodes.ask(at or self.at, line, flags)
        self.assertEqual(done.returncode, 0, done)
        return done

    def members(self, flags=None):
        return json.loads(self.henge(f"status -o json {PATIENT}", flags=flags).stdout)["members"]

    def findings(self, at=None):
        """What `henge doctor` finds about members and quorums that it misses. This machine may have other faults."""
        report = json.loads(self.nodes.ask(at or self.at, "doctor -o json").stdout)
        words = ("answer", "unchecked", "members serve", "member serves")
        return [one for one in report["findings"] if any(word in one["problem"] for word in words)]


class BalancerTest(ReachTest):
    """With TLS, behind a balancer. The commands know no member's name."""

    @classmethod
    def setUpClass(cls):
        cls.start_named(tls=True)
        cls.at = cls.enterClassContext(balancer(cls.nodes.client_ports))

    def test_status_top_and_doctor_see_all_members(self):
        members = self.members()
        self.assertEqual([one["asked_through"] for one in members], [self.at] * 3)
        self.assertEqual(len({one["status"]["store"] for one in members}), 3)
        self.until("top", lambda: "3 of 3 members serve" in self.henge("top --interval 100ms").stdout)
        self.assertEqual(self.findings(), [])

    def test_a_balancer_may_list_dead_nodes(self):
        with socket.socket() as dead:
            dead.bind(("127.0.0.1", 0))
            with balancer([*self.nodes.client_ports[:2], dead.getsockname()[1]]) as at:
                for _ in range(5):
                    self.assertIn("3 of 3 members serve", self.nodes.ask(at, "status").stdout)

    def test_a_bundle_has_the_log_of_each_member(self):
        self.henge(f"debug bundle {self.folder}/bundle.tar.gz {PATIENT}")
        with tarfile.open(self.folder / "bundle.tar.gz") as bundle:
            logs = "".join(bundle.extractfile(one).read().decode() for one in bundle if "log" in one.name)
        for name in "n1", "n2", "n3":
            self.assertIn(f'"node":"{name}"', logs)

    def test_a_backup_is_made_checked_and_restored(self):
        created = json.loads(self.henge(f"bucket create carts -o json {PATIENT}").stdout)
        self.until("the bucket", lambda: all(one["status"]["state_version"] >= created["state_version"]
                                             for one in self.members()))
        self.henge("put -b carts ada tea")
        self.henge(f"wait-converged {PATIENT}")
        self.henge("backup create first")
        self.henge("backup verify first")
        self.henge("backup restore first --into carts=copy")
        self.assertEqual(self.henge("get -b copy ada").stdout, "tea")
        # The member knows its client by the certificate that another node has seen.
        audits = [line for i in range(3) for line in self.nodes.log(i).splitlines() if "BACKUP_ACTION_TAKE" in line]
        self.assertTrue(audits)
        self.assertEqual({json.loads(line)["principal"] for line in audits}, {"bench"})

    def test_a_member_refuses_a_certificate_that_only_the_others_trust(self):
        def restart(*flags):
            self.nodes.own[2] = flags
            self.nodes.kill(2)
            self.nodes.bring_back(2)

        subprocess.run([HENGE, "pki", "init", "--dir", self.folder / "other"], check=True, capture_output=True)
        self.addCleanup(self.nodes.await_mesh)
        self.addCleanup(restart)
        restart(f"--tls-ca={self.folder}/other/clients-ca.crt")
        self.until("the refusal", lambda: any(
            one["subject"] == "n3" and "the certificate of this connection is refused" in one["problem"]
            for one in self.findings(self.nodes.endpoint(0))))


class OneNodeTest(ReachTest):
    """Without TLS, through n1."""

    @classmethod
    def setUpClass(cls):
        cls.start_named()

    def setUp(self):
        for i in range(3):
            self.nodes.outside.lead(host_of(i), None)

    def restore(self, *nodes):
        for i in nodes:
            self.nodes.inside.lead(host_of(i))
        self.nodes.bring_back(*nodes)
        self.nodes.await_mesh()

    def test_a_dead_member_is_unreachable_and_only_a_lost_majority_brings_the_advice_to_recover(self):
        self.nodes.kill(2)
        self.addCleanup(self.restore, 1, 2)
        self.until("the end of n3", lambda: "n1 has no connection to n3" in self.members()[2].get("error", ""))
        self.assertIn("2 of 3 members serve", self.henge("status").stdout)
        self.assertEqual([one["subject"] for one in self.findings()], ["n3"])
        self.assertNotIn("cluster recover", self.nodes.ask(self.at, "doctor").stdout)
        self.nodes.kill(1)
        advice = f"henge -e {self.at} cluster recover"
        self.until("the advice", lambda: advice in self.nodes.ask(self.at, "doctor").stdout)

    def test_a_member_that_only_the_command_reaches_is_asked_directly(self):
        self.nodes.inside.lead(host_of(2), None)
        self.nodes.kill(2)
        self.nodes.start(2)
        self.addCleanup(lambda: (self.nodes.inside.lead(host_of(2)), self.nodes.await_mesh()))
        self.nodes.outside.lead(host_of(2))

        def shows_the_cut():
            report = json.loads(self.nodes.ask(self.at, "status -o json").stdout)
            third = report["members"][2]
            return (third["reachable"] and "asked_through" not in third
                    and any("n3" in side["cannot_reach"] for side in report["sides"]))
        self.until("n3 and its broken links", shows_the_cut)

    def test_doctor_names_the_one_member_whose_address_does_not_work(self):
        self.nodes.outside.lead(host_of(0))
        self.nodes.outside.lead(host_of(1))
        self.until("the finding", lambda: [(one["subject"], "not known" in one["problem"])
                                           for one in self.findings()] == [("n3", True)])

    def test_a_name_that_hangs_holds_up_no_other_member_and_no_export(self):
        self.nodes.change_bucket("create typed --kind typed")
        self.nodes.outside.lead(host_of(0), HANGS)
        self.nodes.outside.lead(host_of(1))
        self.nodes.outside.lead(host_of(2))
        at = f"{host_of(0)}:{self.nodes.client_ports[0]},{host_of(1)}:{self.nodes.client_ports[1]}"
        self.henge("put slow name", at)
        self.assertIn("3 of 3 members serve", self.henge("status", at).stdout)
        self.assertIn('"slow"', self.henge("export --all-buckets", at).stdout)
        alone = self.nodes.ask(at.split(",")[0], "get slow --timeout 200ms")
        self.assertIn("the name of the host was not looked up in time", alone.stderr)

    def test_a_name_that_hangs_hides_no_other_member_from_the_console(self):
        def reporting():
            with urllib.request.urlopen(f"http://{self.nodes.admin_address(0)}/api/v1/cluster") as page:
                return [one["name"] for one in json.load(page)["members"] if one.get("report")]

        self.nodes.inside.lead(host_of(1), HANGS)
        self.addCleanup(self.nodes.await_mesh)
        self.addCleanup(self.nodes.inside.lead, host_of(1))
        self.nodes.kill(0)
        self.nodes.bring_back(0)
        self.until("the report of n3", lambda: reporting() == ["n1", "n3"])

    def test_a_client_follows_a_name_that_leads_elsewhere(self):
        self.nodes.outside.lead(host_of(0), "127.0.0.2")  # Nobody listens there.
        command = self.nodes.command_at(f"{host_of(0)}:{self.nodes.client_ports[0]}", "put moved name --direct")
        found = self.nodes.outside.folder / f"{host_of(0)}.found"
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as put:
            self.until("the first look-up", lambda: found.exists() and found.read_text() == "127.0.0.2")
            self.nodes.outside.lead(host_of(0))
            output = put.communicate(timeout=TIMEOUT_S)[0]
        self.assertEqual(put.returncode, 0, output)

    def test_a_node_ends_while_it_waits_for_a_member_that_hangs(self):
        def orders():
            return self.nodes.log(0).count("for n3: BACKUP_ACTION_HOLD")
        self.nodes.freeze(2)
        command = self.nodes.command_at(self.at, "backup create hung --timeout 1s")
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as backup:
            try:
                self.until("the order for n3", orders)
                self.nodes.stop(0)
            finally:
                backup.kill()
                self.nodes.nodes[2].send_signal(signal.SIGCONT)
        self.assertNotIn("CloseTimedOut", self.nodes.log(0))
        self.restore(0)


class AccessTest(ReachTest):
    """n1 and n2 have access files that differ, and n3 has none yet."""

    @classmethod
    def setUpClass(cls):
        cls.secrets = cls.new_folder()
        roles = {"ops": '"*" = "admin"', "tenant": 'default = "read"', "half": '"*" = "admin"'}
        for name in roles:
            (cls.secrets / name).write_text(f"secret-{name}")
            (cls.secrets / name).chmod(0o600)
        for i, own in enumerate((roles, {**roles, "half": 'default = "read"'})):
            (cls.secrets / f"{i}.toml").write_text("".join(
                f'[{name}]\ntokens = ["sha256:{hashlib.sha256(f"secret-{name}".encode()).hexdigest()}"]\n'
                f"buckets = {{ {text} }}\n" for name, text in own.items()))
        cls.start_named(token_file=cls.secrets / "ops",
                        own={i: [f"--access-file={cls.secrets}/{i}.toml"] for i in range(2)})

    def flags_of(self, name):
        return [f"--token-file={self.secrets / name}"]

    def audits(self, i, principal):
        lines = (json.loads(line) for line in self.nodes.log(i).splitlines() if '"Audit"' in line)
        return [one for one in lines if one["request"] == "Diagnose" and one["principal"] == principal]

    def test_the_member_judges_the_client_by_its_own_file_and_logs_it(self):
        report = self.nodes.ask(self.at, "doctor", self.flags_of("half")).stdout
        self.assertIn("half lacks the role admin", report)
        self.until("the audit", lambda: self.audits(1, "half"))
        denial = self.audits(1, "half")[0]
        self.assertEqual(denial["decision"], "denied")
        self.assertRegex(denial["address"], r"127\.0\.0\.1:\d+ through n1$")
        self.until("the audit of n1", lambda: "for n2" in {one["about"] for one in self.audits(0, "half")})

    def test_a_member_without_an_access_file_gives_no_further_right(self):
        self.nodes.change_bucket("create hidden --kind cache --max-memory 8MiB")
        self.assertIn("hidden", json.dumps(self.members()[2]))
        seen = self.members(self.flags_of("tenant"))
        self.assertEqual([one["reachable"] for one in seen], [True] * 3)
        self.assertNotIn("hidden", json.dumps(seen))
        report = json.loads(self.nodes.ask(self.at, "doctor -o json", self.flags_of("tenant")).stdout)
        self.assertIn("n1, n2, n3", [one["subject"] for one in report["findings"] if "unchecked" in one["problem"]])


if __name__ == "__main__":
    unittest.main()
