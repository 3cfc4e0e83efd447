"""Backups to a store that pages, throttles, hides errors in 200 replies, loses replies, and lies in another region."""

import itertools
import ssl
import subprocess
import unittest

from backup_case import BUILD, KEY_ID, PREFIX, SECRET, BackupCase
from fake_s3 import AGENT, FakeS3, error

LARGE = [f"large{i}" for i in range(120)]


class BackupsTest(BackupCase):
    def setUp(self):
        self.store = self.enterContext(FakeS3())

    def test_each_passing_fault_is_outlasted(self):
        faults = itertools.cycle([error(503, "SlowDown"), "drop", error(500, "InternalError"), "lose", (429, "")])
        requests, ends = itertools.count(), iter([error(200, "InternalError"), (200, " "), "lose"])

        def fault(method, key, query):
            if method == "POST" and "uploadId" in query:
                return next(ends, None)
            return next(faults) if next(requests) % 9 == 0 else None

        self.store.fault, self.store.region = fault, "eu-central-1"
        nodes = self.start(self.store.endpoint)
        self.write(nodes, LARGE)
        self.henge(nodes, "backup create first")
        self.assertIsNone(next(ends, None))
        self.write(nodes, ["later"])
        self.henge(nodes, "backup create second --base first")
        self.assertEqual(self.store.uploads, {})
        self.assertIn("needs files", self.henge(nodes, "backup delete first --yes", fails=True))
        self.assertEqual(
            self.henge(nodes, "backup prune --keep-last 1")["kept"], {"first": "a base of second", "second": "recent"}
        )
        other = self.start(self.store.endpoint)
        self.henge(other, "backup restore second")
        self.assert_holds(other, [*LARGE, "later"])
        self.assertEqual(self.henge(other, "backup prune --keep-last 1")["deleted"], [])
        self.henge(nodes, "backup create third")
        self.assertEqual(self.henge(nodes, "backup prune --keep-daily 1")["deleted"], ["second", "first"])
        self.assertEqual({key.removeprefix(PREFIX).split("/")[1] for key in self.store.objects}, {"third"})

    def test_the_next_backup_deletes_what_a_failed_one_has_left(self):
        nodes = self.start(self.store.endpoint)
        self.write(nodes, LARGE)
        self.store.fault = lambda *_: error(403, "AccessDenied") if self.store.uploads else None
        self.assertIn("AccessDenied", self.henge(nodes, "backup create first", fails=True))
        self.store.fault = lambda *_: None
        self.assertEqual(len(self.store.uploads), 1)
        self.assertIn("being written", self.names(nodes)["first"])
        self.assertIn("no node has a finished part", self.henge(nodes, "backup restore first", fails=True))
        self.henge(nodes, "backup create second")
        self.assertEqual((self.names(nodes), self.store.uploads), ({"second": ""}, {}))

    def test_damage_is_found_and_foreign_objects_stay(self):
        nodes = self.start(self.store.endpoint)
        self.write(nodes, ["small"])
        self.henge(nodes, "backup create first")
        table = next(key for key in self.store.objects if key.endswith(".sst"))
        self.store.objects[table] = self.store.objects[table][::-1]
        self.assertIn(f"{table.removeprefix(PREFIX)} is damaged", self.henge(nodes, "backup verify first", fails=True))
        self.store.objects[f"{PREFIX}/photos/summer/1.jpg"] = b"photo"
        self.assertIn("may be no backup", self.henge(nodes, "backup delete photos --yes", fails=True))
        refusal = 200, f"<DeleteResult>{error(0, 'AccessDenied')[1]}</DeleteResult>"
        self.store.fault = lambda method, key, query: refusal if "delete" in query else None
        self.assertIn("AccessDenied", self.henge(nodes, "backup delete first --yes", fails=True))
        self.store.fault = lambda *_: None
        # Deleting a backup first copies its manifest. With an empty manifest, that copy tests an empty upload.
        self.store.objects[f"{PREFIX}/first/n1/manifest"] = b""
        self.henge(nodes, "backup delete first --yes")
        self.assertEqual(list(self.store.objects.values()), [b"photo"])

    def test_a_part_that_another_cluster_takes_over_is_left_to_it(self):
        nodes = self.start(self.store.endpoint)
        self.write(nodes, LARGE)
        theirs = {f"{PREFIX}/first/n1~partial/store": b"7", f"{PREFIX}/first/n1/data/CURRENT": b"theirs"}
        self.store.fault = lambda *_: self.store.objects.update(theirs) if self.store.uploads else None
        self.assertIn("another cluster", self.henge(nodes, "backup create first", fails=True))
        self.assertLessEqual(theirs.items(), self.store.objects.items())

    def test_prune_waits_for_a_backup_that_was_renamed(self):
        nodes = self.start(self.store.endpoint)
        for name in "first", "second --base first", "third":
            self.henge(nodes, f"backup create {name}")
        self.store.objects = {key.replace("/second/", "/other/"): data for key, data in self.store.objects.items()}
        self.assertIn("nothing was deleted", self.henge(nodes, "backup prune --keep-last 1", fails=True))

    def test_each_source_of_credentials(self):
        file = self.new_folder() / "file"
        nodes = self.start(self.store.endpoint, variables={})
        self.assertIn("no credentials for S3", self.henge(nodes, "backup list", fails=True))
        file.write_bytes(
            f"\ufeff[default]\r\naws_access_key_id=OTHER\r\n[own]\r\n# a comment\r\naws_access_key_id = {KEY_ID}\r\n"
            f"aws_secret_access_key = {SECRET}\r\n".encode()
        )
        self.names(self.start(self.store.endpoint, f"--s3-credentials-file={file}", variables={"AWS_PROFILE": "own"}))
        self.assertEqual(self.store.key_id, KEY_ID)
        file.write_text("a+token\n")
        nodes = self.start(
            self.store.endpoint,
            variables={
                "AWS_WEB_IDENTITY_TOKEN_FILE": file,
                "AWS_ROLE_ARN": "arn:role/a",
                "AWS_ENDPOINT_URL_STS": self.store.endpoint,
            },
        )
        self.henge(nodes, "backup create first")
        file.write_text("another")
        self.store.token = "expired"
        self.assertEqual(self.names(nodes), {"first": ""})
        self.assertEqual([role["WebIdentityToken"] for role in self.store.roles], ["a+token", "another"])

    def test_the_credentials_of_a_container_are_kept_and_renewed(self) -> None:
        file = self.new_folder() / "token"
        variables = {
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{self.store.endpoint}/v1/{AGENT}",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN": "Basic a+b",
        }
        self.names(self.start(self.store.endpoint, variables=variables))
        nodes = self.start(self.store.endpoint, variables={**variables, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": file})
        file.write_text("two\nlines")
        self.assertIn("not one line", self.henge(nodes, "backup list", fails=True))
        file.write_text("first\n")
        faults = iter([(403, SECRET), (200, '{"AccessKeyId": 1}'), (500, ""), (200, '{"Access')])
        self.store.fault = lambda *_: next(faults, None)
        self.assertIn("the agent answers HTTP 403", self.henge(nodes, "backup list", fails=True))
        self.assertIn("agent lacks", self.henge(nodes, "backup list", fails=True))
        self.names(nodes)
        file.write_text("second")
        self.names(nodes)
        self.store.token, self.store.expiration = "expired", "2000-01-01T00:00:00Z"
        self.names(nodes)
        file.write_text("third")
        self.names(nodes)
        self.assertEqual((self.store.key_id, self.store.roles), ("OFPOD", ["Basic a+b", "first", "second", "third"]))

    def test_tls_with_the_bucket_in_the_host(self):
        pki = self.new_folder()
        for words in ["init"], ["issue", "s3", "--host=backups.localhost"]:
            subprocess.run([f"{BUILD}/bin/henge", "pki", *words, f"--dir={pki}"], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(pki / "s3.crt", pki / "s3.key")
        store = self.enterContext(FakeS3(tls))
        settings = f"https://localhost:{store.server_port}", "--s3-addressing=host"
        self.assertIn("s3.ca", self.henge(self.start(*settings), "backup list", fails=True))
        self.henge(self.start(*settings, f"--s3-ca={pki}/clients-ca.crt"), "backup create first")
        self.assertIn(f"{PREFIX}/first/n1/manifest", store.objects)

    def test_a_wrong_setting_is_refused_without_its_secret(self):
        for flags, wanted in [
            (["--backup-dir=s3://key:hush@bucket"], "keys in the environment"),
            (["--backup-dir=gs://bucket"], "s3://BUCKET/PREFIX"),
            (["--backup-dir=s3://bucket/a/../b"], "prefix"),
            (["--backup-dir=s3://bucket", "--s3-endpoint=https://key:hush@host"], "s3.endpoint"),
            (["--backup-dir=s3://bucket", "--s3-addressing=both"], "auto, path or host"),
        ]:
            done = subprocess.run(
                [f"{BUILD}/bin/henged", "--check-config", *flags], check=False, capture_output=True, text=True
            )
            self.assertEqual(done.returncode, 2)
            self.assertIn(wanted, done.stderr)
            self.assertNotIn("hush", done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()
