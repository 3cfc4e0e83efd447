"""Alerts and dashboard read only what nodes export, from the first scrape on."""

import os
import re
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

import series
from equipped_cluster import equipped_cluster

sys.path.insert(0, os.path.join(series.TOP, "scripts"))
from perf import clusters  # noqa: E402

BUILD = os.environ.get("BUILD_FOLDER", os.path.join(series.TOP, "build"))

PAGE = """\
# HELP henge_members Members.
henge_members{state="dead"} 0
henge_wait_seconds_bucket{le="0.1"} 0
henge_hints_pending{peer="n2"} 0
"""


# Each mechanism has its series before it has done anything.
MECHANISMS = """\
henge_build_info henge_requests_total henge_request_errors_total henge_request_duration_seconds_bucket
henge_replica_request_duration_seconds_bucket henge_coordinator_quorum_failures_total henge_hedges_total
henge_hints_pending henge_hints_bytes henge_hints_delivered_total henge_hints_dropped_total henge_read_repairs_total
henge_aae_rounds_total henge_aae_keys_repaired_total henge_aae_last_success_timestamp_seconds
henge_siblings_per_read_bucket henge_conflicts_total henge_clock_skew_seconds henge_members henge_gossip_rounds_total
henge_ring_version henge_partitions_moving henge_reaped_records_total henge_keys henge_memory_used_bytes
henge_memory_limit_bytes henge_storage_commits_total henge_storage_stall_duration_seconds_bucket
henge_client_connections process_cpu_seconds_total process_open_fds process_max_fds process_virtual_memory_bytes
process_resident_memory_bytes process_start_time_seconds""".split()


class QueryTest(unittest.TestCase):
    def assert_faults(self, text, *wanted, shown=()):
        found = series.faults(series.Query("here", text, set(shown)), series.parse_page(PAGE))
        self.assertEqual(found, [f"here: {fault}" for fault in wanted])

    def test_right_queries_have_no_fault(self):
        self.assert_faults('max(henge_members{state="dead"}) > 0')
        self.assert_faults('henge_members{state=~"dead|de.*"}')
        self.assert_faults('absent(up{job="henge"})')
        self.assert_faults("histogram_quantile(0.5, sum by (le) (rate(henge_wait_seconds_bucket[1m])))")
        self.assert_faults("sum by (peer, instance) (henge_hints_pending)", shown=["peer"])
        self.assert_faults("henge_hints_pending > 0", shown=["peer", "instance"])
        self.assert_faults("up == 1 unless on (instance) henge_hints_pending")
        self.assert_faults("min(henge_hints_pending) < max(henge_hints_pending offset 5m)")

    def test_each_wrong_name_is_found(self):
        self.assert_faults("rate(henge_typo_total[5m]) > 0", "no node exports henge_typo_total")
        self.assert_faults("henge_typo_total offset 5m > 0", "no node exports henge_typo_total")
        self.assert_faults('henge_members{state="gone"}', 'henge_members has no series with state="gone"')
        self.assert_faults('henge_members{state=~"dead|gone"}', 'henge_members has no series with state=~"dead|gone"')
        self.assert_faults('henge_members{stat="dead"}', 'henge_members has no series with stat="dead"')
        self.assert_faults('up{job="other"} == 0', 'up has no series with job="other"')
        self.assert_faults("sum by (per) (henge_hints_pending)", "henge_hints_pending: no label per")
        self.assert_faults("sum(henge_hints_pending)", "the result has no label peer to show", shown=["peer"])


class DeployedQueriesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with tempfile.TemporaryDirectory() as folder, equipped_cluster(folder, BUILD) as cluster:
            with urllib.request.urlopen(f"http://{cluster.admin_address(0)}/metrics", timeout=10) as page:
                cls.series = series.parse_page(page.read().decode())

    def test_alerts_read_series_that_exist_from_the_start(self):
        queries = series.alert_queries()
        self.assertGreater(len(queries), 5)
        self.assertEqual([fault for query in queries for fault in series.faults(query, self.series)], [])

    def test_each_mechanism_has_its_series_from_the_start(self):
        self.assertEqual([name for name in MECHANISMS if name not in self.series], [])

    def test_the_dashboard_reads_series_that_exist(self):
        queries = series.dashboard_queries()
        self.assertGreater(len(queries), 10)
        self.assertEqual([fault for query in queries for fault in series.faults(query, self.series)], [])

    def test_each_alert_has_its_runbook(self):
        with open(series.ALERTS, encoding="utf-8") as file:
            linked = re.findall(r"- alert: (\w+)|runbook: docs/reference/runbooks.md#(\w+)", file.read())
        alerts = [query.place.split()[1] for query in series.alert_queries()]
        self.assertEqual([alert or anchor for alert, anchor in linked],
                         [word for alert in alerts for word in (alert, alert.lower())])
        with open(os.path.join(series.TOP, "docs/reference/runbooks.md"), encoding="utf-8") as file:
            sections = dict(re.findall(r"^## (Henge\w+)\n(.*?)(?=^## |\Z)", file.read(), re.MULTILINE | re.DOTALL))
        self.assertEqual(sorted(sections), sorted(alerts))
        for alert, text in sections.items():
            with self.subTest(alert):
                self.assertRegex(text, r"(?ms)^\n\*\*Meaning\.\*\* .*^\*\*Look\.\*\* .*^\*\*Type\.\*\* ")


class EndTest(unittest.TestCase):
    def test_a_scrape_while_a_node_ends_gets_all_series_or_the_reason(self):
        with tempfile.TemporaryDirectory() as folder, clusters.HengeCluster(folder, BUILD) as cluster:
            node, answers = cluster.nodes[0], 0
            node.terminate()
            while node.poll() is None:
                try:
                    with urllib.request.urlopen(f"http://{cluster.admin_address(0)}/metrics", timeout=10) as page:
                        self.assertIn("henge_serving", series.parse_page(page.read().decode()))
                except urllib.error.HTTPError as refusal:
                    with refusal:
                        self.assertRegex(refusal.read().decode(), "^the node is stopping")
                except OSError:  # the port is closed
                    continue
                answers += 1
            self.assertEqual(node.returncode, 0)
            self.assertGreater(answers, 0)


if __name__ == "__main__":
    unittest.main()
