"""The files of deploy/ fit each other."""

import json
import os
import re
import sys
import unittest

import series

sys.path.insert(0, os.path.join(series.TOP, "scripts"))
from deployment import END_S  # noqa: E402


def read(name):
    with open(os.path.join(series.TOP, "deploy", name), encoding="utf-8") as file:
        return file.read()


def find(name, pattern):
    """What `pattern` finds at its only place in a file of deploy/."""
    found, = re.findall(pattern, read(name))
    return found


class PatienceTest(unittest.TestCase):
    def assert_waits(self, name, pattern, least_s=END_S):
        self.assertGreater(int(find(name, pattern)), least_s, name)

    def test_nobody_kills_a_node_before_it_has_ended(self):
        self.assert_waits("systemd/henged.service", r"(?m)^TimeoutStopSec=(\d+)s$")
        self.assert_waits("docker-compose.yml", r"stop_grace_period: (\d+)s")
        self.assert_waits("docker-compose.sites.yml", r"stop_grace_period: (\d+)s")
        self.assert_waits("autoscale/scale-container", r"--stop-timeout (\d+)")

    def test_kubernetes_also_waits_for_the_hook(self):
        hook = find("kubernetes/henge.yaml", r'preStop: \{exec: \{command: \[sleep, "(\d+)"\]\}\}')
        self.assert_waits("kubernetes/henge.yaml", r"terminationGracePeriodSeconds: (\d+)", int(hook) + END_S)


class ListenTest(unittest.TestCase):
    def test_a_container_needs_no_name_of_its_own(self):
        """DNS knows a new pod late, and may lead to the address of the former one for a while."""
        self.assertEqual(re.findall(r"HENGE_(\w+)_LISTEN=0\.0\.0\.0:", read("Dockerfile")), ["CLIENT", "PEER", "ADMIN"])
        self.assertEqual(find("kubernetes/henge.yaml", r"HENGE_(\w+_LISTEN, .*)}"), 'RESP_LISTEN, value: "0.0.0.0:6379"')


class PackageTest(unittest.TestCase):
    def test_each_image_of_others_has_a_version(self):
        images = [image for name in ("docker-compose.yml", "autoscale/compose.yml", "kubernetes/henge.yaml")
                  for image in re.findall(r"image: (?:\$\{\w+:-)?([^}\s]+)", read(name)) if not image.startswith("henge:")]
        self.assertGreater(len(images), 2)
        self.assertEqual([image for image in images if not re.search(r":v?\d+\.\d+\.\d+", image)], [])

    def test_the_server_package_brings_the_program_that_reloads_it(self):
        self.assertEqual(find("systemd/henged.service", r"ExecReload=(\S+)"), "/bin/kill")
        self.assertRegex(read("../cmake/HengePackages.cmake"), r'henge_package\(henge-server[^)]*DEPENDS "[^"]*procps')

    def test_each_library_that_is_linked_statically_has_its_notice(self):
        """A build with a sanitizer links none."""
        build = os.environ.get("BUILD_FOLDER", os.path.join(series.TOP, "build"))
        links = re.findall(r"(?m)^build bin/henged?:.*\n(?:  .*\n)*", read(os.path.join(build, "build.ninja")))
        self.assertEqual(len(links), 2)
        archives = set(re.findall(r"/usr/lib/\S*/lib(\S+)\.a\b", "".join(links)))
        projects = {re.sub(r"^absl_.*", "abseil", re.sub(r"^(gpr|grpc.*)$", "grpc", name)) for name in archives}
        self.assertEqual(projects - set(re.findall(r"contained/(\S+)", read("debian/copyright"))), set())
        self.assertEqual([name for name in projects - {"protobuf"} if name not in read("../NOTICE").lower()], [])


class AlertTest(unittest.TestCase):
    def test_each_alert_fires_in_a_case(self):
        """`promtool test rules` runs the cases."""
        cases = re.findall(r"alertname: (\w+)\n +exp_alerts:\n", "".join(map(read, series.ALERT_CASES)))
        self.assertEqual(sorted(set(cases)), sorted(query.place.split()[1] for query in series.alert_queries()))

    def test_each_rate_has_two_samples_at_the_default_scrape_interval_of_a_minute(self):
        queries = [*series.alert_queries(), *series.dashboard_queries()]
        windows = [(query.place, int(number) * {"s": 1, "m": 60, "h": 3600}[unit]) for query in queries
                   for number, unit in re.findall(r"(?:rate|increase)\([^\[]*\[(\d+)([smh])\]", query.text)]
        self.assertGreater(len(windows), 15)
        self.assertEqual([place for place, seconds in windows if seconds < 180], [])


class RolloutTest(unittest.TestCase):
    def test_kubernetes_waits_for_readiness_that_lasts(self):
        find("kubernetes/henge.yaml", r"readinessProbe:\n +httpGet: \{path: /readyz,")
        self.assertGreaterEqual(int(find("kubernetes/henge.yaml", r"minReadySeconds: (\d+)")), 10)


class SecrecyTest(unittest.TestCase):
    def test_a_crash_leaves_no_dump_with_data(self):
        self.assertEqual(find("systemd/henged.service", r"(?m)^LimitCORE=(.*)$"), "0")
        self.assertEqual(find("docker-compose.yml", r"ulimits: \{core: (.*)\}"), "0")


class PortsTest(unittest.TestCase):
    def test_each_published_port_is_fixed_and_of_the_loopback_interface_and_its_own(self):
        """Of a range, the engine takes another port at each start."""
        text = "".join(read(f"docker-compose{kind}.yml") for kind in ("", ".outside", ".sites"))
        entries = re.findall(r"\S*:\d+(?=\"?\]?$)", "".join(re.findall(r"ports:.*\n(?: +- .*\n)*", text)), re.M)
        ports = [re.fullmatch(r'(?:\[")?127\.0\.0\.1:\$\{\w+:?-(\d+)\}:\d+', entry) for entry in entries]
        self.assertEqual([entry for entry, port in zip(entries, ports) if not port], [])
        # Three for each of eleven nodes, five for Redis Cluster, Prometheus and Grafana.
        self.assertEqual(len({port[1] for port in ports}), 40)


class MemoryTest(unittest.TestCase):
    def test_no_container_swaps(self):
        """Without a limit for both together, the engine lets a node swap out as much as its memory."""
        self.assertEqual(find("docker-compose.yml", r"memswap_limit: (.*)"), find("docker-compose.yml", r"mem_limit: (.*)"))
        self.assertEqual(find("autoscale/scale-container", r"--memory-swap (\S+)"),
                         find("autoscale/scale-container", r"--memory (\S+)"))


class GrafanaTest(unittest.TestCase):
    """Debian has no Grafana to try the files with."""

    SOURCE = "grafana/provisioning/datasources/prometheus.yml"

    def test_all_panels_read_from_the_data_source_that_the_user_picks(self):
        dashboard = json.loads(read("grafana/dashboards/henge.json"))
        variable, = dashboard["templating"]["list"]
        self.assertEqual((variable["type"], variable["query"]), ("datasource", find(self.SOURCE, r" type: (\S+)")))
        source = {"type": variable["query"], "uid": "${" + variable["name"] + "}"}
        for panel in dashboard["panels"]:
            self.assertEqual(panel["datasource"], source, panel["title"])

    def test_the_data_source_is_a_service_of_the_compose_project(self):
        service, port = find(self.SOURCE, r" url: http://([\w-]+):(\d+)\n")
        self.assertRegex(read("docker-compose.yml"), rf'(?m)^  {service}:\n(?:    .*\n)*?    ports: \[".*:{port}"\]$')

    def test_the_dashboards_are_where_grafana_looks_for_them(self):
        folder = find("grafana/provisioning/dashboards/henge.yml", r" path: (\S+)")
        volume = find("prepare", r"share (\S+) grafana/dashboards ")
        self.assertIn(f"- {volume}:/files/{volume}\n", read("docker-compose.yml"))
        self.assertIn(f"- {volume}:{folder}:ro\n", read("docker-compose.yml"))


if __name__ == "__main__":
    unittest.main()
