"""Backups to SeaweedFS, which checks the signatures. It comes from conda-forge."""

import json
import signal
import subprocess
import tarfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from backup_case import BUILD, KEY_ID, SECRET, TIMEOUT_S, BackupCase
from perf import processes, redis_clusters

KEYS = [*(f"large{i}" for i in range(200)), *(f"small{i}" for i in range(500))]


class SeaweedTest(BackupCase):
    def setUp(self):
        self.folder, self.ports, self.children = self.new_folder(), processes.free_ports(8), processes.Processes()
        self.addCleanup(self.children.stop)
        self.endpoint = f"http://127.0.0.1:{self.ports[6]}"
        (self.folder / "s3.json").write_text(
            json.dumps(
                {
                    "identities": [
                        {
                            "name": "tests",
                            "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}],
                            "actions": ["Admin"],
                        }
                    ]
                }
            )
        )
        self.start_store()

    def request(self, *arguments):
        return subprocess.run(
            [
                "curl",
                "-sf",
                "--noproxy",
                "*",
                "--aws-sigv4",
                "aws:amz:us-east-1:s3",
                "-u",
                f"{KEY_ID}:{SECRET}",
                "-H",
                "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                *arguments[:-1],
                self.endpoint + arguments[-1],
            ],
            check=False,
            capture_output=True,
            text=True,
        )

    def start_store(self):
        names = (f"-{part}.port{kind}" for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc"))
        self.store = self.children.start(
            [
                redis_clusters.peer_program("weed", BUILD, "seaweedfs"),
                "server",
                "-dir=.",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-s3",
                "-s3.config=s3.json",
                "-s3.port.iceberg=0",
                "-master.volumeSizeLimitMB=256",
                "-volume.max=30",
                "-volume.preStopSeconds=0",
                *(f"{name}={port}" for name, port in zip(names, self.ports, strict=True)),
            ],
            self.folder / "log",
            cwd=self.folder,
        )

        def takes_objects():
            self.request("-XPUT", "/backups")
            return self.request("-XPUT", "-d", "x" * 5000, "/backups/probe").returncode == 0

        processes.wait_until(takes_objects, self.children, "SeaweedFS", 3 * TIMEOUT_S, 0.3)

    def has_uploads(self):
        listing = self.request("/backups?uploads=")
        self.assertEqual(listing.returncode, 0)
        return "<Upload>" in listing.stdout

    def test_a_cluster_is_restored_from_the_bucket_alone(self):
        nodes = self.start(self.endpoint, size=3)
        self.write(nodes, KEYS)
        self.henge(nodes, "backup create first")
        self.write(nodes, ["later"])
        self.henge(nodes, "backup create second --base first")
        self.henge(nodes, "backup verify second")
        self.henge(nodes, f"debug bundle {self.folder}/bundle.tar.gz")
        with tarfile.open(self.folder / "bundle.tar.gz") as bundle:
            self.assertNotIn(
                SECRET.encode(), b"".join(bundle.extractfile(one).read() for one in bundle if one.isfile())
            )
        self.assertNotIn(SECRET, Path(f"/proc/{nodes.pids[0]}/cmdline").read_text())
        nodes.__exit__()
        other = self.start(self.endpoint, size=2)
        self.henge(other, "backup restore second")
        self.assert_holds(other, [*KEYS, "later"])
        for name in "second", "first":
            self.henge(other, f"backup delete {name} --yes")
        self.assertEqual(self.names(other), {})

    def test_wrong_credentials_and_a_missing_bucket_are_named(self):
        for wanted, options in [
            ("create the bucket", {"bucket": "absent"}),
            ("secret key", {"variables": {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": "wrong"}}),
            ("credentials", {"variables": {"AWS_ACCESS_KEY_ID": "WRONG", "AWS_SECRET_ACCESS_KEY": SECRET}}),
        ]:
            with self.subTest(wanted):
                self.assertIn(
                    wanted, self.henge(self.start(self.endpoint, **options), "backup create first", fails=True)
                )

    def test_a_store_that_dies_or_stalls_in_an_upload(self):
        nodes = self.start(self.endpoint, "--background-rate=4MiB")
        self.write(nodes, KEYS)
        for fault in signal.SIGSTOP, signal.SIGKILL:
            with ThreadPoolExecutor() as pool:
                failing = pool.submit(self.henge, nodes, "backup create failed", fails=True)
                nodes.await_that("an upload", self.has_uploads, TIMEOUT_S)
                self.store.send_signal(fault)
                self.assertRegex(failing.result(), r" write s3://backups/.* attempts")
            if fault == signal.SIGSTOP:
                self.store.send_signal(signal.SIGCONT)
            else:
                self.store.wait()
                self.children.forget(self.store)
                self.start_store()
            self.assertNotEqual(self.names(nodes)["failed"], "")
            self.henge(nodes, "backup create next")
            self.assertEqual((self.names(nodes), self.has_uploads()), ({"next": ""}, False))
            self.henge(nodes, "backup delete next --yes")


if __name__ == "__main__":
    unittest.main()
