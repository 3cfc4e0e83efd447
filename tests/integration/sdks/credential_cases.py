"""Tokens and certificates that change under a running client, in the steps of docs/guide/security.md."""

import hashlib
import itertools
import json
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from callers import CALL_MS, FAILOVER_MS, connected, started
from fixture import TIMEOUT_S, run
from wire import HENGE, Nodes

FOREVER_MS = 1_000_000  # A call that waited for this timeout would outlast the test.
CLIENT = '[{}]\nbuckets = {{ "*" = "admin" }}\n'


def replace(file, text):
    """Replaces the file in one step, as Kubernetes does with a secret."""
    draft = file.with_suffix(".draft")
    draft.write_text(text)
    draft.chmod(0o600)
    draft.replace(file)


class CredentialCases(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="henge-sdk-")))

    def until(self, what, ready):
        self.nodes.await_that(what, ready, TIMEOUT_S, 0.02)

    def is_admitted(self, *flags, at=None):
        command = [HENGE, "--endpoint", at or self.nodes.endpoints, "--direct", "--timeout=2s", *flags,
                   "get", "present"]
        return subprocess.run(command, check=False, capture_output=True, timeout=TIMEOUT_S).returncode == 0

    def prepare(self, *flags):
        for line in "bucket create typed --kind typed", "bucket create locks --kind linearizable", "put present 1":
            run(HENGE, "--endpoint", self.nodes.endpoints, *flags, *line.split())

    def check_that_clients_outlast(self, change, *settings):
        """Each client makes only one kind of call, so that no other kind can renew its connection for it."""
        watcher, ranger, commander, holder = (
            self.enterContext(connected(self.nodes.endpoints, FAILOVER_MS, *settings)) for _ in range(4))
        watcher.result("watch", "default", "watched=0")
        ranger.result("range", "default", "{k}")
        commander.result("command", "typed", "INCR=count")
        holder.result("lock", "locks", "held=60000=a")
        change()
        ranger.result("range", "default", "{k}")
        commander.result("command", "typed", "INCR=count")
        holder.result("unlock", "locks", "held")
        self.assertEqual(holder.result("get", "typed", "count"), ["2"])
        holder.result("write", "default", "watched=1")
        self.check_watched(watcher)

    def check_watched(self, watcher):
        self.until("the change", lambda: watcher.result("watched", "-", "watched")["state"]
                   or watcher.result("watched", "-", "watched")["ended"])
        self.assertEqual(watcher.result("watched", "-", "watched"),
                         {"state": {"watched": "1"}, "changes": 1, "ended": None})


class TokenCases(CredentialCases):
    Nodes = Nodes
    SIZE = 1

    def setUp(self):
        super().setUp()
        self.access, self.token = self.folder / "access.toml", self.folder / "app.token"
        self.write_rules({"app": (["old"], "admin")})
        replace(self.token, "old\n")
        self.nodes = self.enterContext(
            self.Nodes(self.folder / "nodes", ("--access-file", str(self.access)), size=self.SIZE))
        self.prepare("--token-file", self.token)
        self.setting = f"token_file={self.token}"

    def write_rules(self, clients):
        def hashes(tokens):
            return json.dumps([f"sha256:{hashlib.sha256(token.encode()).hexdigest()}" for token in tokens])

        replace(self.access, "".join(f'[{name}]\ntokens = {hashes(tokens)}\nbuckets = {{ "*" = "{role}" }}\n'
                                     for name, (tokens, role) in clients.items()))

    def set_rules(self, clients, token, admitted):
        """Changes the access file, and waits until the node admits this token or refuses it."""
        self.write_rules(clients)
        self.nodes.nodes[0].send_signal(signal.SIGHUP)
        replace(probe := self.folder / "probe.token", token)
        self.until("the new rules", lambda: self.is_admitted("--token-file", probe) == admitted)

    def replace_token(self):
        self.set_rules({"app": (["old", "new"], "admin")}, "new", True)
        replace(self.token, "new\n")
        self.set_rules({"app": (["new"], "admin")}, "old", False)


class TokenTest(TokenCases):
    def test_a_token_is_replaced(self):
        self.check_that_clients_outlast(self.replace_token, self.setting)

    def test_a_token_from_a_function_is_replaced_by_one_of_another_client(self):
        def change():
            replace(self.token, "new\n")
            self.set_rules({"app": (["old"], "none"), "next": (["new"], "admin")}, "old", False)

        self.check_that_clients_outlast(change, self.setting, "in_memory=1")

    def test_a_client_that_is_locked_out_says_so_and_recovers_with_a_new_token(self):
        call = self.enterContext(connected(self.nodes.endpoints, FAILOVER_MS, self.setting))
        call.result("watch", "default", "watched=0")
        call.result("put", "default", "k")
        self.token.unlink()
        self.nodes.kill(0)
        self.nodes.start(0)
        call.result("put", "default", "k", 3 * CALL_MS)
        self.set_rules({"app": (["new"], "admin")}, "old", False)
        self.until("the end of the watch", lambda: call.result("watched", "-", "watched")["ended"] == "UNAUTHENTICATED")
        for name, bucket, word in ("get", "default", "k"), ("range", "default", "{k}"), ("command", "typed", "GET=k"):
            self.assertEqual(call(name, bucket, word, FOREVER_MS), "not-applied UNAUTHENTICATED", name)
            self.assertIn(str(self.token), call.message())
        replace(self.token, "new\n")
        self.until("the new token", lambda: call("put", "default", "k", CALL_MS) == "ok")
        call.result("range", "default", "{k}")

    def test_a_lazy_client_is_made_while_its_token_function_fails(self):
        self.token.unlink()
        call = self.enterContext(connected(self.nodes.endpoints, FAILOVER_MS, self.setting, "in_memory=1", "lazy=1"))
        self.assertRegex(call("put", "default", "k", 500), "^not-applied ")
        self.assertIn(self.token.name, call.message())
        replace(self.token, "old")
        self.until("the token", lambda: call("put", "default", "k", CALL_MS) == "ok")

    def test_a_watch_outlasts_a_failure_of_the_token_function_at_a_replacement(self):
        call = self.enterContext(connected(self.nodes.endpoints, FAILOVER_MS, self.setting, "in_memory=1"))
        call.result("watch", "default", "watched=0")
        self.token.unlink()
        self.set_rules({"app": (["new"], "admin")}, "old", False)
        self.until("the denial of the watch", lambda: self.nodes.figure(0, "henge_watchers") == 0)
        time.sleep(1)  # The function fails for so long.
        replace(self.token, "new")
        self.until("the token", lambda: call("write", "default", "watched=1", CALL_MS) == "ok")
        self.check_watched(call)

    def test_a_missing_role_is_final(self):
        call = self.enterContext(connected(self.nodes.endpoints, FAILOVER_MS, self.setting))
        self.set_rules({"app": (["old"], "none")}, "old", False)
        for name, word in ("put", "k"), ("range", "{k}"), ("watch", "k=0"):
            self.assertEqual(call(name, "default", word, FOREVER_MS), "not-applied PERMISSION_DENIED", name)

    def test_transactions_and_deletes_of_ranges_need_the_role_to_write(self):
        self.set_rules({"app": (["old"], "write"), "reader": (["reads"], "read")}, "reads", True)
        writer = self.enterContext(connected(self.nodes.endpoints, FAILOVER_MS, self.setting))
        reader = self.enterContext(connected(self.nodes.endpoints, FAILOVER_MS, "token=reads"))
        writer.result("transact", "typed", "put,{k}a,1,,")
        writer.result("write-absent", "default", "{k}a=1")
        self.assertEqual(reader("transact", "typed", "delete,{k}a,,,", FOREVER_MS), "not-applied PERMISSION_DENIED")
        self.assertEqual(reader.result("get-many", "typed", "{k}a={k}b"), [["1"], []])
        for bucket in "default", "typed":
            for name, word in ("delete-range", "{k}==="), ("write-absent", "{k}b=1"):
                self.assertEqual(reader(name, bucket, word, FOREVER_MS), "not-applied PERMISSION_DENIED", name)
            self.assertEqual(reader.result("count-range", bucket, "{k}===")["count"], 1)
            self.assertEqual(writer.result("delete-range", bucket, "{k}===")["count"], 1)

    def test_a_wrong_token_is_named(self):
        replace(self.token, "wrong")
        with started(self.nodes.endpoints, FAILOVER_MS, self.setting) as call:
            self.assertRegex(call.greeting, "^UNAUTHENTICATED .*token")
        with connected(self.nodes.endpoints, FAILOVER_MS, "token=wrong", "lazy=1") as call:
            self.assertEqual(call("get", "default", "k", FOREVER_MS), "not-applied UNAUTHENTICATED")
        with connected(self.nodes.endpoints, FAILOVER_MS, "token=old") as call:
            call.result("put", "default", "k")


class LaggingNodeTest(TokenCases):
    """Each node has an access file of its own, and the first one still has only the old token."""

    SIZE = 3

    class Nodes(Nodes):
        def _command(self, i):
            command = super()._command(i)
            if i == 0:
                place = command.index("--access-file") + 1
                command[place] = shutil.copy(command[place], f"{command[place]}.first")
            return command

    def test_the_other_nodes_serve_the_new_token(self):
        call = self.enterContext(connected(self.nodes.endpoints, FAILOVER_MS, self.setting))
        prefixes = [f"{{{i}}}" for i in range(12)]
        for prefix in prefixes:
            call.result("watch", "default", f"{prefix}=0")
        replace(self.token, "new")
        self.write_rules({"app": (["new"], "admin")})
        for node in 1, 2:
            self.nodes.nodes[node].send_signal(signal.SIGHUP)
            endpoint = self.nodes.endpoints.split(",")[node]
            self.until("the new rules", lambda at=endpoint: self.is_admitted("--token-file", self.token, at=at))
        # The first node still serves the old connection of `call`, but denies all calls of a new client.
        late = self.enterContext(connected(self.nodes.endpoints, FAILOVER_MS, self.setting))
        for prefix, one in itertools.product(prefixes, (call, late)):
            one.result("write", "default", f"{prefix}=1")
            one.result("range", "default", prefix)
            one.result("command", "typed", f"INCR={prefix}")
        for prefix in prefixes:
            self.assertEqual(late.result("watch", "default", f"{prefix}=0"), 1)
            self.until(prefix, lambda key=prefix: call.result("watched", "-", key)["state"] == {key: "1"})


class CertificateTest(CredentialCases):
    def issue(self, authority, *arguments):
        """Returns the files of a new certificate, by the flags that take them."""
        if not (directory := self.folder / authority).exists():
            run(HENGE, "pki", "init", "--dir", directory)
        return {flag: Path(path) for flag, path in
                json.loads(run(HENGE, "pki", "issue", *arguments, "--dir", directory, "-o", "json")).items()}

    def copy(self, files, name):
        return {flag: Path(shutil.copy(path, self.folder / f"{name}{flag}")) for flag, path in files.items()}

    def setUp(self):
        super().setUp()
        self.old = self.issue("old", "app", "--client")
        self.ours, self.theirs = self.copy(self.old, "app"), self.copy(self.issue("old", "n1"), "n1")
        self.access = self.folder / "access.toml"
        replace(self.access, CLIENT.format("app") + CLIENT.format("next"))
        settings = [*self.flags(self.theirs), f"--access-file={self.access}"]
        self.nodes = self.enterContext(Nodes(self.folder / "nodes", settings, size=1))
        self.prepare(*self.flags(self.old))
        self.settings = [f"{flag.removeprefix('--tls-')}={path}" for flag, path in self.ours.items()]

    @staticmethod
    def flags(files):
        return [f"{flag}={path}" for flag, path in files.items()]

    def test_the_authority_is_replaced(self):
        new, new_of_node = self.issue("new", "app", "--client"), self.issue("new", "n1")

        def step(changes, admitted, refused=None):
            for file, sources in changes.items():
                replace(file, "".join(source.read_text() for source in sources))
            self.nodes.nodes[0].send_signal(signal.SIGHUP)
            self.until("the new files", lambda: self.is_admitted(*self.flags(admitted))
                       and not (refused and self.is_admitted(*self.flags(refused))))

        def change():
            authorities = self.ours["--tls-ca"], self.theirs["--tls-ca"]
            step(dict.fromkeys(authorities, (self.old["--tls-ca"], new["--tls-ca"])),
                 {**new, "--tls-ca": self.old["--tls-ca"]})
            step({mine[flag]: [next_ones[flag]] for mine, next_ones in ((self.ours, new), (self.theirs, new_of_node))
                  for flag in ("--tls-cert", "--tls-key")}, new)
            step(dict.fromkeys(authorities, (new["--tls-ca"],)), new, {**self.old, "--tls-ca": new["--tls-ca"]})
            self.until("the end of the old connections", lambda: "CertificateLapsed" in self.nodes.log(0))

        self.check_that_clients_outlast(change, *self.settings)

    def test_a_certificate_is_replaced_by_one_with_another_name(self):
        def change():
            for flag, file in self.issue("old", "next", "--client").items():
                replace(self.ours[flag], file.read_text())
            replace(self.access, CLIENT.format("next"))
            self.nodes.nodes[0].send_signal(signal.SIGHUP)
            self.until("the new rules", lambda: not self.is_admitted(*self.flags(self.old)))

        self.check_that_clients_outlast(change, *self.settings)

    def test_damaged_files_leave_the_last_ones_in_use(self):
        call = self.enterContext(connected(self.nodes.endpoints, FAILOVER_MS, *self.settings))
        self.ours["--tls-key"].unlink()
        replace(self.ours["--tls-cert"], self.old["--tls-cert"].read_text()[:100])
        self.nodes.kill(0)
        self.nodes.start(0)
        call.result("put", "default", "k")

    def test_certificates_that_arent_files(self):
        with connected(self.nodes.endpoints, FAILOVER_MS, *self.settings, "in_memory=1") as call:
            call.result("put", "default", "k")

    def test_errors_name_tls(self):
        other = f"ca={self.issue('other', 'app', '--client')['--tls-ca']}"
        for settings in (), (other, *(one for one in self.settings if not one.startswith("ca="))):
            with self.subTest(settings), started(self.nodes.endpoints, FAILOVER_MS, *settings) as call:
                self.assertRegex(call.greeting, "(?i)TLS|certificate")
