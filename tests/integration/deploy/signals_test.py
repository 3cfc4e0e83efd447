"""What supervisors and operators read of real nodes is true: /readyz, the margin, the console's first answer."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request

import series

sys.path.insert(0, os.path.join(series.TOP, "scripts"))
from perf import clusters, processes  # noqa: E402

BUILD = os.environ.get("BUILD_FOLDER", os.path.join(series.TOP, "build"))
TIMEOUT_S = 60
BACKUP_TIME = "henge_backup_last_success_timestamp_seconds"


class Nodes(clusters.HengeCluster):
    """Three nodes, each of which may get flags of its own."""

    def __init__(self, folder):
        super().__init__(folder, BUILD)
        self.flags = {}

    def _command(self, i):
        return [*super()._command(i), *self.flags.get(i, ())]

    def restart(self, i, *flags):
        self.kill(i)
        self.flags[i] = flags
        self.start(i)
        self.await_serving(i, TIMEOUT_S)

    def get(self, i, path):
        """(status, text); status 0 while the port is closed."""
        try:
            with urllib.request.urlopen(f"http://{self.admin_address(i)}{path}", timeout=10) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as refusal:
            with refusal:
                return refusal.code, refusal.read().decode()
        except OSError:
            return 0, ""

    def await_ready(self, *nodes):
        for i in nodes:
            self.await_that(f"readiness of n{i + 1}", lambda i=i: self.get(i, "/readyz")[0] == 200, TIMEOUT_S)

    def await_refusal(self, i, path, reason):
        def refused():
            status, text = self.get(i, path)
            return status == 503 and reason in text
        self.await_that(f"'{reason}' at {path}", refused, TIMEOUT_S)

    def henge(self, *arguments, node=None):
        """(exit status, all that the command prints)."""
        endpoints = self.endpoints if node is None else f"127.0.0.1:{self.client_ports[node]}"
        done = subprocess.run([self._henge, "--endpoints", endpoints, *arguments], stdout=subprocess.PIPE, text=True,
                              stderr=subprocess.STDOUT, env=processes.environment(), check=False)
        return done.returncode, done.stdout


class SignalsTest(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.nodes = self.enterContext(Nodes(self.folder))
        self.nodes.await_ready(0, 1, 2)

    def assert_says(self, arguments, status, text, node=None):
        got_status, got_text = self.nodes.henge(*arguments, node=node)
        self.assertIn(text, got_text)
        self.assertEqual(got_status, status, got_text)

    def test_a_wiped_node_is_ready_only_with_all_its_keys(self):
        nodes = self.nodes
        nodes.fill(3000, 4000)
        for i in range(3):
            nodes.restart(i, "--background-rate=64KiB")
        nodes.await_ready(0, 1, 2)
        nodes.replace_disk(2)
        nodes.await_serving(2, TIMEOUT_S)
        nodes.await_refusal(2, "/readyz", "rebuilding its data")
        self.assertEqual(nodes.get(2, "/readyz?serving")[0], 200)
        self.assertEqual(nodes.figure(2, "henge_ready"), 0)
        self.assert_says(["health", "--ready"], 4, "n3 is not ready: this node is rebuilding", node=2)
        self.assert_says(["health"], 0, "n3 serves clients", node=2)
        self.assert_says(["doctor"], 1, "n3: it is rebuilding its data")
        for i in range(3):
            nodes.restart(i)
        nodes.await_ready(2)
        self.assertGreaterEqual(nodes.figure(2, "henge_keys"), 3000)
        self.assert_says(["health", "--ready"], 0, "n3 is ready", node=2)

    def test_nodes_that_start_on_nearly_full_disks_are_ready(self) -> None:
        self.assert_says(["put", "job", "1"], 0, "")
        for i in range(3):
            self.nodes.restart(i, "--store-free-for-writes=1000000GiB")
        self.nodes.await_ready(0, 1, 2)
        self.assert_says(["put", "other", "2"], 4, "RESOURCE_EXHAUSTED")
        self.assert_says(["delete", "job"], 0, "")

    def test_a_node_that_a_peer_does_not_reach_is_not_ready_and_takes_the_margin(self):
        nodes = self.nodes
        nodes.restart(0, f"--peer-dial=n3=127.0.0.1:{processes.free_ports(1)[0]}")
        nodes.restart(2)
        nodes.await_refusal(2, "/readyz", "has not been reached by n1 since")
        self.assert_says(["status"], 0, "no other may fail")
        self.assert_says(["status"], 0, "can't reach n3")
        self.assert_says(["wait-converged", "--timeout", "1s"], 4, "")
        self.assertEqual(nodes.figure(0, "henge_members_may_fail"), 0)
        self.assertIn('henge_peer_connected{peer="n3"} 0', nodes.get(0, "/metrics")[1])
        nodes.restart(0)
        self.assert_says(["wait-converged", "--timeout", "60s"], 0, "")
        self.assertEqual(nodes.get(2, "/readyz")[0], 200)
        nodes.await_that("the margin", lambda: "1 more may fail" in nodes.henge("status")[1], TIMEOUT_S)

        nodes.kill(0)
        nodes.kill(1)
        nodes.await_refusal(2, "/readyz?serving", "reaches too few others")
        self.assertEqual(nodes.get(2, "/readyz")[0], 200, "the loss of its peers makes no node unready")

    def test_a_node_whose_disk_does_not_work_says_so_everywhere(self):
        nodes = self.nodes
        directory = os.path.join(nodes.folder, "n2")
        shutil.move(directory, directory + ".away")
        nodes.await_refusal(1, "/readyz", directory)
        nodes.await_refusal(1, "/readyz?serving", directory)
        self.assertEqual(nodes.figure(1, "henge_disk_stalled"), 1)
        self.assert_says(["status"], 0, "2 of 3 members serve. All keys can be read and written; no other may fail")
        self.assert_says(["doctor"], 2, f"n2: it serves no clients: the directory {directory}")
        self.assert_says(["health"], 4, directory, node=1)
        shutil.move(directory + ".away", directory)
        nodes.await_ready(1)

    def test_the_first_answer_of_the_console_is_about_now(self):
        cluster = json.loads(self.nodes.get(0, "/api/v1/cluster")[1])
        self.assertEqual(cluster["summary"], "3 of 3 members serve. All keys can be read and written; 1 more may fail")

    def test_the_time_of_the_last_backup_survives_a_restart_and_not_its_deletion(self):
        nodes = self.nodes
        backups = os.path.join(self.folder, "backups")
        os.mkdir(backups)
        for i in range(3):
            nodes.restart(i, f"--backup-dir={backups}")
        nodes.await_ready(0, 1, 2)
        self.assertEqual(nodes.figure(0, BACKUP_TIME), 0)
        begun = int(time.time())
        self.assert_says(["backup", "create", "first"], 0, "first")
        taken = nodes.figure(0, BACKUP_TIME)
        self.assertTrue(begun <= taken <= time.time(), taken)
        self.assert_says(["put", "--consistency", "all", "after", "the note"], 0, "")
        nodes.restart(0, f"--backup-dir={backups}")
        self.assertEqual(nodes.figure(0, BACKUP_TIME), taken)
        self.assert_says(["backup", "delete", "first", "--yes"], 0, "")
        self.assertEqual([nodes.figure(i, BACKUP_TIME) for i in range(3)], [0, 0, 0])


if __name__ == "__main__":
    unittest.main()
