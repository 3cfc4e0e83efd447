"""Debian's Prometheus scrapes a real cluster: every query has a result, and a killed node raises its alert."""

import os
import subprocess
import sys
import tempfile
import unittest

import series
from equipped_cluster import equipped_cluster

sys.path.insert(0, os.path.join(series.TOP, "scripts"))
from deployment.prometheus import Prometheus  # noqa: E402
from perf import processes  # noqa: E402

BUILD = os.environ.get("BUILD_FOLDER", os.path.join(series.TOP, "build"))
VICTIM = 2


class PrometheusTest(unittest.TestCase):
    def test_promtool_accepts_the_rules_and_the_configuration(self):
        promtool = processes.need_program("promtool", "prometheus")
        for arguments in (["check", "rules", "deploy/prometheus/alerts.yml"],
                          ["check", "config", "deploy/prometheus/prometheus.yml"],
                          ["test", "rules", *series.ALERT_CASES]):
            done = subprocess.run([promtool, *arguments], cwd=series.TOP, capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_a_killed_node_raises_its_alert(self):
        with tempfile.TemporaryDirectory() as folder, equipped_cluster(folder, BUILD) as cluster:
            nodes = cluster.admin_addresses()
            with Prometheus(folder, nodes) as prometheus:
                prometheus.await_scrapes(len(nodes))
                cluster.bench(["--seconds", "3", "--warm-up", "0", "--clients", "4", "--keys", "100"], 60)
                for query in series.dashboard_queries():
                    prometheus.await_true(lambda text=query.text: prometheus.query(text), f"a result of {query}")
                self.assertGreater(prometheus.query("sum(henge_requests_total)")[0][1], 0)
                prometheus.await_true(lambda: not prometheus.firing(), "the end of all alerts of a cluster that is well")
                cluster.nodes[VICTIM].kill()
                prometheus.await_true(lambda: prometheus.firing().get("HengeNodeDown") == {list(nodes)[VICTIM]},
                                      "the alert for the killed node")
                prometheus.await_true(lambda: "HengeMemberDead" in prometheus.firing(), "the alert that needs no target")


if __name__ == "__main__":
    unittest.main()
