"""Backups to MinIO from conda-forge, which checks the signatures, in a bucket with Object Lock."""

import string
import subprocess
import unittest

from backup_case import BUILD, KEY_ID, SECRET, TIMEOUT_S, BackupCase, KeyedNodes
from perf import processes, redis_clusters

KEYS = [*(f"large{i}" for i in range(120)), "small"]
EMPTY = "-d", "", "-H", "content-md5: 1B2M2Y8AsgTpgAmY7PhCfg=="
RETENTION = (
    "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>"
    "<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>"
)


class MinioTest(BackupCase):
    variables = {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET}

    def setUp(self) -> None:
        folder, children = self.new_folder(), processes.Processes()
        self.addCleanup(children.stop)
        self.address = f"127.0.0.1:{processes.free_ports(1)[0]}"
        settings = f"ROOT_USER={KEY_ID}", f"ROOT_PASSWORD={SECRET}", "UPDATE=off", "BROWSER=off"
        environment = "env", f"HOME={folder}", *(f"MINIO_{one}" for one in settings)
        program = redis_clusters.peer_program("minio", BUILD, "minio-server")
        children.start([*environment, program, "server", "--address", self.address, f"{folder}/data"], folder / "log")
        processes.wait_until(
            lambda: self.put("", "-H", "x-amz-bucket-object-lock-enabled: true"), children, "MinIO", TIMEOUT_S, 0.3
        )
        self.assertTrue(self.put("?object-lock=", "-d", RETENTION))

    def put(self, path: str, *arguments: str) -> bool:
        signing = "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"{KEY_ID}:{SECRET}"
        command = ["curl", "-sfXPUT", "--noproxy", "*", *signing, "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]
        return subprocess.call([*command, *arguments, f"http://{self.address}/backups{path}"]) == 0

    def start_at(self, prefix: str) -> KeyedNodes:
        settings = f"--backup-dir=s3://backups/{prefix}", f"--s3-endpoint=http://{self.address}"
        nodes = KeyedNodes(self.new_folder(), settings, size=1)
        nodes.variables = self.variables
        return self.enterContext(nodes)

    def test_a_prefix_may_have_any_character(self) -> None:
        prefix = f"a{string.punctuation}  \t%2B%20ä€😀"
        nodes, other = self.start_at(prefix), self.start_at(prefix)
        self.write(nodes, KEYS)
        self.henge(nodes, "backup create first")
        self.henge(other, "backup restore first")
        self.assert_holds(other, KEYS)
        self.henge(other, "backup delete first --yes")
        self.assertEqual(self.names(nodes), {})

    def test_a_listing_goes_on_after_a_thousand_objects(self) -> None:
        # A paging token has the last key in Base64, where these tildes make a '+'.
        self.assertTrue(self.put("/p/a~~~[1000-2001]", *EMPTY))
        nodes = self.start_at("p")
        self.henge(nodes, "backup create first")
        self.assertEqual(self.names(nodes), {"first": ""})

    def test_an_empty_object_is_uploaded(self) -> None:
        # Deleting a backup first copies its manifest, so this tests the upload of an empty object.
        self.assertTrue(self.put("/p/cut/n1/manifest", *EMPTY))
        nodes = self.start_at("p")
        self.henge(nodes, "backup delete cut --yes")
        self.assertEqual(self.names(nodes), {})


if __name__ == "__main__":
    unittest.main()
