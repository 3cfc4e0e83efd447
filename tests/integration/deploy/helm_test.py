"""The Helm chart on a real API server, with real nodes: installation, growth, an upgrade, shrinking and a rollback.

It also tests the chart's autoscaler, two sites, and pods with IPv6.
"""

import contextlib
import json
import os
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest
import urllib.error
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import series
from api_server import WAIT_S, find_programs, processes
from kubernetes import Kubernetes, kill

CHART = os.path.join(series.TOP, "deploy/helm")
KEYS = 300
# Helm sometimes warns of a watch that it has cancelled itself.
WARNING = "Warning(?!: watch ended)"
WIDE_BUCKET = "buckets[0].name=wide,buckets[0].kind=typed,buckets[0].placement=spread,buckets[0].redisDb=1"


class ValuesTest(unittest.TestCase):
    def render(self, *values, chart=CHART, flags=()):
        return subprocess.run(
            [find_programs()["helm"], "template", "henge", chart, *flags, *(f"--set={one}" for one in values)],
            check=False,
            capture_output=True,
            text=True,
        )

    def test_a_wrong_value_is_refused_by_its_name(self):
        for value, name in [
            ("node=5", "node"),
            ("nodes=many", "nodes"),
            ("nodes=2", "nodes is 2"),
            ("disk.size=20GB", "size"),
            ("backup.url=/mnt", "url"),
            ("backup.schedule=@daily", "backup.schedule"),
            ("buckets[0].name=a,buckets[0].kind=list", "kind"),
            ("settings.data_dir=/", "settings.data_dir"),
            ("buckets[0].name=a,buckets[0].kind=cache", "maxMemory"),
            ("autoscaling.enabled=true,autoscaling.minNodes=2", "minNodes is 2"),
            ("autoscaling.enabled=true,autoscaling.minNodes=5,autoscaling.maxNodes=4", "maxNodes is 4"),
            ("autoscaling.enabled=true,autoscaling.cpuPercent=0,autoscaling.diskPercent=0", "no target"),
            ("autoscaling.enabled=true,autoscaling.window=5s", "window is 5s"),
            ("autoscaling.enabled=true,autoscaling.window=3h", "interval is 10s"),
            ("autoscaling.enabled=true,autoscaling.interval=1m,autoscaling.timeout=59s", "timeout is 59s"),
            ("site.enabled=true", "site.name"),
            ("tls.extraHosts={10.0.0.1:6379}", "extraHosts"),
            ("backup.ca.secret=a,backup.ca.configMap=b", "backup.ca"),
        ]:
            with self.subTest(value):
                refused = self.render(value)
                self.assertNotEqual(refused.returncode, 0)
                self.assertIn(name, refused.stderr)

    def test_other_operators_get_their_objects(self):
        text = self.render("tls.certManager.enabled=true", "monitoring.enabled=true", "auth.existingSecret=own").stdout
        self.assertEqual(
            [text.count(f"\nkind: {kind}\n") for kind in ("Secret", "Certificate", "Issuer", "ServiceMonitor")],
            [0, 4, 3, 1],
        )
        self.assertEqual(text.count("- alert: "), len(series.alert_queries()))

    def test_cert_manager_gets_addresses_and_the_site(self) -> None:
        text = self.render(
            "tls.certManager.enabled=true,tls.extraHosts={10.0.0.1,::1},site.enabled=true,site.name=east"
        )
        self.assertIn('ipAddresses: ["10.0.0.1","::1"]', text.stdout)
        self.assertIn('dnsNames: ["east"]\n  usages: [digital signature, server auth, client auth]', text.stdout)

    def test_openshift_assigns_user_and_group(self) -> None:
        values, flags = "autoscaling.enabled=true", ["--api-versions=security.openshift.io/v1"]
        assigned = self.render(values, flags=flags).stdout
        self.assertIn("runAsNonRoot", assigned)
        self.assertNotRegex(assigned, r"\b(runAsUser|runAsGroup|fsGroup)\b")
        self.assertIn('"runAsUser":10001', self.render(values, "openshift=false", flags=flags).stdout)

    def test_it_is_a_subchart(self) -> None:
        parent = Path(self.enterContext(tempfile.TemporaryDirectory()))
        needs = [{"name": "henge", "version": "*", "condition": "henge.enabled"}]
        (parent / "Chart.yaml").write_text(
            json.dumps({"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": needs})
        )
        (parent / "charts").mkdir()
        (parent / "charts/henge").symlink_to(CHART)
        self.assertIn("kind: StatefulSet", self.render("henge.enabled=true", chart=parent).stdout)

    def test_a_mere_template_leaves_the_size_to_the_autoscaler(self) -> None:
        self.assertIn("henge-nodes\n  podManagementPolicy", self.render("autoscaling.enabled=true").stdout)


class ReleaseTest(unittest.TestCase):
    def start_cluster(self, *, index: int = 0, ipv6: bool = False) -> Kubernetes:
        """Starts a cluster and stores it in `self.cluster`, which the other methods use."""
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="henge-helm-"))
        self.cluster = self.enterContext(Kubernetes(folder, index=index, ipv6=ipv6))
        return self.cluster

    def helm(self, *arguments):
        done = self.cluster.helm(*arguments)
        self.assertEqual((done.returncode, self.cluster.failure), (0, None), done.stdout + self.cluster.logs())
        self.assertNotRegex(done.stdout, WARNING)

    def upgrade(self, *values):
        self.helm("upgrade", "henge", CHART, "--reuse-values", *(f"--set={value}" for value in values))

    def await_pods(self, count):
        def are_ready():
            self.assertIsNone(self.cluster.failure, self.cluster.logs())
            wanted = self.cluster.call(self.cluster.path("statefulsets"))["items"][0]["spec"]["template"]
            with contextlib.suppress(KeyError):  # A KeyError means that a pod is just being replaced.
                return [template for _, template in list(self.cluster.pods.values())] == [wanted] * count and all(
                    self.cluster.probe(i, probe) for i in range(count) for probe in ("livenessProbe", "readinessProbe")
                )

        processes.wait_until(are_ready, None, f"{count} pods", WAIT_S, 0.2)

    def henge(self, line):
        """Runs `henge` with a node's settings, as `kubectl exec` would, and returns its output."""
        spec = self.cluster.pods[0][1]["spec"]
        spec = {**spec, "containers": [{**spec["containers"][0], "command": ["sh", "-c", f"henge {line}"], "args": []}]}
        log = self.cluster.folder / "pod-exec.log"
        log.unlink(missing_ok=True)
        self.assertEqual(self.cluster.run_pod("exec", spec).wait(WAIT_S), 0, log.read_text())
        return log.read_text()

    def redis(self, number, *lines, tls=True, host="henge.shop.svc"):
        with socket.create_connection((self.cluster.address_of(number), 6379), WAIT_S) as plain:
            trust = tls and ssl.create_default_context(
                cadata=self.cluster.secret("henge-client-tls")["ca.crt"].decode()
            )
            with trust.wrap_socket(plain, server_hostname=host) if trust else plain as connection:
                connection.sendall("".join(f"{line}\r\n" for line in (*lines, "QUIT")).encode())
                return b"".join(iter(lambda: connection.recv(1 << 16), b"")).decode().split("\r\n")[:-2]

    def has_equal_shares(self, count):
        plan = json.loads(self.henge("cluster plan -o json"))
        return [round(member["partitions_before"] * count / 16384) for member in plan["members"]] == [3] * count

    def assert_whole(self, login):
        replies = self.redis(0, login, "SELECT 1", *(f"GET key{i}" for i in range(KEYS)))
        self.assertEqual(replies[3::2], list(map(str, range(KEYS))))

    def login(self) -> str:
        return "AUTH " + self.cluster.secret("henge-auth")["password"].decode()

    def fill(self) -> None:
        replies = self.redis(0, self.login(), "SELECT 1", *(f"SET key{i} {i}" for i in range(KEYS)))
        self.assertEqual(set(replies), {"+OK"})

    def size(self) -> int:
        return self.cluster.call(self.cluster.path("statefulsets") + "/henge")["spec"]["replicas"]

    def await_autoscaler(self, text: str, *, under_load: bool = False) -> None:
        """Waits for `text` in the autoscaler's log, and then empties the log."""
        log = self.cluster.folder / "pod-henge-autoscaler.log"

        def has_said_it() -> bool:
            if under_load:
                self.fill()
            self.assertNotIn("stopped", log.read_text())
            return text in log.read_text()

        processes.wait_until(has_said_it, None, f"the autoscaler's '{text}'", WAIT_S, 0.2)
        log.write_text("")

    def test_the_autoscaler_follows_the_load(self) -> None:
        cluster = self.start_cluster(ipv6=True)
        policy = "enabled=true maxNodes=5 cpuPercent=0 requestsPerSecond=1 interval=1s window=5s coolDown=1s"
        values = [WIDE_BUCKET, "nodes=4", "autoscaling.minNodes=4", *(f"autoscaling.{one}" for one in policy.split())]
        self.helm("install", "henge", CHART, "--set=openshift=true," + ",".join(values))
        self.await_pods(4)
        for path in cluster.path("secrets"), cluster.path("statefulsets") + "/henge":
            with self.assertRaisesRegex(urllib.error.HTTPError, "403") as refusal:
                cluster.call(path, token=cluster.token("henge-autoscaler"))
            refusal.exception.close()
        self.await_autoscaler("henge-4 has its data", under_load=True)
        self.upgrade("autoscaling.coolDown=1h")
        self.assertEqual((self.size(), cluster.starts), (5, 5))

        self.upgrade("autoscaling.coolDown=1s")
        self.await_autoscaler("henge-4 gives its data")
        self.assertEqual(self.size(), 5)
        kill(*cluster.deployed.values())
        self.await_autoscaler("henge-4 has left and ended")
        self.assertEqual(self.size(), 4)
        self.assert_whole(self.login())

        self.upgrade("autoscaling.minNodes=5")  # The new node starts on the disk of the former member.
        self.await_autoscaler("henge-4 has its data")
        self.upgrade("autoscaling.enabled=false")
        self.await_pods(4)
        self.assertTrue(self.has_equal_shares(4))
        self.assert_whole(self.login())

    def test_the_autoscaler_outlasts_others_who_set_the_size(self) -> None:
        cluster = self.start_cluster()
        policy = "enabled=true maxNodes=2 cpuPercent=0 requestsPerSecond=1 interval=1s window=5s coolDown=10s"
        values = [WIDE_BUCKET, "nodes=1", "replicas=1", *(f"autoscaling.{one}" for one in policy.split())]
        self.helm("install", "henge", CHART, "--set=" + ",".join(values))
        self.await_pods(1)
        self.await_autoscaler("henge-1 has its data", under_load=True)
        with ThreadPoolExecutor() as pool:
            back = pool.submit(self.helm, "rollback", "henge", "1")
            self.await_autoscaler("blocked by other-autoscaler", under_load=True)
            self.await_autoscaler("henge-1 has its data", under_load=True)
            back.result()

        self.upgrade("autoscaling.minNodes=2")
        scale = cluster.path("statefulsets") + "/henge/scale"
        cluster.call(scale, "PATCH", {"spec": {"replicas": 1}}, "application/merge-patch+json")
        self.await_autoscaler("henge-1 is a member, and gets its pod back")
        self.await_pods(2)
        self.assert_whole(self.login())

    def test_on_openshift_only_admitted_accounts_keep_their_user(self) -> None:
        cluster = self.start_cluster()
        version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
        names = {"plural": "marks", "kind": "Mark"}
        spec = {"group": "security.openshift.io", "scope": "Cluster", "names": names, "versions": [version]}
        definition = {"metadata": {"name": "marks.security.openshift.io"}, "spec": spec}
        cluster.call("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", "POST", definition)
        self.helm("install", "henge", CHART, "--set=nodes=1,replicas=1,openshift=false")
        status = cluster.path("statefulsets") + "/henge/status"
        cluster.call(status, "PATCH", {"status": {"replicas": 1}}, "application/merge-patch+json")
        self.upgrade("openshift=auto,autoscaling.enabled=true")
        for kind, user in ("statefulsets", 10001), ("deployments", None):
            (one,) = cluster.call(cluster.path(kind))["items"]
            self.assertEqual(one["spec"]["template"]["spec"]["securityContext"].get("runAsUser"), user)

    def test_two_sites_share_a_bucket(self) -> None:
        sites, links = {}, {}
        for index, name in enumerate(("east", "west")):
            sites[name] = self.start_cluster(index=index)
            self.helm(
                "install", "henge", CHART, f"--set=site.enabled=true,site.name={name},tls.extraHosts={{127.0.0.1}}"
            )
            links[name] = self.enterContext(self.cluster.load_balancer("henge-link"))
        east, west = sites.values()
        for cluster, other in (west, east), (east, west):
            self.cluster = cluster
            self.upgrade("site.otherAuthorities=" + other.secret("henge-site-tls")["ca.crt"].decode())
            self.await_pods(3)
        authority, token = east.folder / "west.crt", east.folder / "west.token"
        authority.write_bytes(west.secret("henge-client-tls")["ca.crt"])
        token.touch(0o600)
        token.write_bytes(west.secret("henge-auth")["admin-password"])
        at = f"--at {self.enterContext(west.load_balancer('henge'))} --at-tls-ca {authority} --at-token-file {token}"
        self.henge(f"site init east --address {links['east']}")
        self.henge(f"site add west --address {links['west']} {at}")
        self.henge("bucket create web --kind typed --redis-db 1 --shared")
        self.fill()
        self.henge("site wait")
        self.cluster = west
        self.assert_whole(self.login())

    def test_an_upgrade_from_the_former_chart_takes_new_values(self) -> None:
        cluster = self.start_cluster()
        commit = Path(series.TOP, "tests/golden/previous_release").read_text().split()[-1]
        archive = subprocess.check_output(["git", "-C", series.TOP, "archive", commit, "deploy"])
        subprocess.run(["tar", "-xC", cluster.folder], input=archive, check=True)
        self.helm("install", "henge", cluster.folder / "deploy/helm", f"--set={WIDE_BUCKET}")
        self.await_pods(3)
        self.fill()
        peers, authority = cluster.secret("henge-peer-tls"), cluster.secret("henge-client-tls")["ca.crt"]
        self.upgrade(
            "autoscaling.enabled=true,nodes=4",
            "resp.standalone=true,resp.sentinelPublic=true,tls.minVersion=1.2,tls.extraHosts={10.0.0.7,fd00::7}",
            "backup.url=s3://backups,backup.endpoint=https://127.0.0.1:9,backup.ca.secret=henge-client-tls",
        )
        self.await_pods(3)
        self.await_autoscaler("measures the load")
        self.assertEqual(cluster.secret("henge-peer-tls"), peers)
        self.assertEqual(cluster.secret("henge-client-tls")["ca.crt"], authority)
        self.assertEqual(Path(f"/proc/{cluster.pods[0][0].pid}/root/run/henge/s3-ca/ca.crt").read_bytes(), authority)
        for host in "10.0.0.7", "fd00::7", "henge-1.henge-nodes.shop.svc.cluster.local":
            self.assertEqual(self.redis(1, self.login(), host=host), ["+OK"])
        self.assertRegex(self.redis(0, self.login(), "CLUSTER SLOTS")[1], "^-ERR")
        self.assertEqual(self.redis(0, "SENTINEL get-master-addr-by-name mymaster")[0], "*2")
        self.assert_whole(self.login())

        self.upgrade(r"settings.store\.free_for_writes=1000000GiB")
        self.await_pods(3)
        self.upgrade()  # The upgrade's hook must finish although the setting above makes all disks count as full.
        self.assertEqual(self.redis(0, self.login(), "SELECT 1", "DEL key0")[-1], ":1")

    def test_the_life_of_a_release(self):
        self.start_cluster()
        self.helm("install", "henge", CHART)
        self.await_pods(3)
        secrets = [self.cluster.secret(f"henge-{name}") for name in ("auth", "client-tls", "peer-tls")]
        login = "AUTH " + secrets[0]["password"].decode()
        self.assertRegex(self.redis(1, "GET a")[0], "^-NOAUTH")
        self.assertEqual(self.redis(1, login, "SET a b", "FLUSHDB"), ["+OK"] * 3)
        self.helm("test", "henge")

        self.upgrade(WIDE_BUCKET)
        self.assertEqual(set(self.redis(2, login, "SELECT 1", *(f"SET key{i} {i}" for i in range(KEYS)))), {"+OK"})
        self.upgrade("nodes=5")
        processes.wait_until(lambda: self.has_equal_shares(5), None, "equal shares", WAIT_S, 1)
        self.assertEqual(self.cluster.starts, 5)

        self.upgrade(
            "memcached.enabled=true",
            "backup.existingClaim=backups",
            "backup.schedule=@daily",
            r"settings.background\.rate=200MiB",
            "tls.extraHosts={henge.example.org}",
        )
        self.await_pods(5)
        self.assertEqual([self.cluster.secret(f"henge-{name}") for name in ("auth", "peer-tls")], secrets[::2])
        self.assertEqual(self.cluster.secret("henge-client-tls")["ca.crt"], secrets[1]["ca.crt"])
        self.assertIn("memcached", self.henge("bucket list"))
        (backup,) = self.cluster.call(self.cluster.path("cronjobs"))["items"]
        job = self.cluster.run_pod("backup", backup["spec"]["jobTemplate"]["spec"]["template"]["spec"])
        self.assertEqual(job.wait(WAIT_S), 0, self.cluster.logs())
        self.assertIn("whole", self.henge("backup list"))

        self.assertIn("can't change", self.cluster.helm("upgrade", "henge", CHART, "--set=replicas=2").stdout)
        self.cluster.pods[2][0].send_signal(signal.SIGSTOP)
        stuck = self.cluster.helm("upgrade", "henge", CHART, "--reuse-values", "--set=nodes=3", "--timeout=40s")
        self.assertIn("pre-upgrade hooks failed", stuck.stdout)
        self.assertEqual(len(self.cluster.pods), 5)
        with ThreadPoolExecutor() as pool:
            back = pool.submit(self.upgrade, "nodes=5")
            processes.wait_until(lambda: "henge-4 stays" in self.cluster.logs(), None, "the hook", WAIT_S, 0.5)
            self.cluster.pods[2][0].send_signal(signal.SIGCONT)
            back.result()
        processes.wait_until(lambda: self.has_equal_shares(5), None, "equal shares", WAIT_S, 1)
        self.upgrade("nodes=3")
        self.await_pods(3)
        self.assertTrue(self.has_equal_shares(3))
        self.assert_whole(login)
        self.helm("rollback", "henge")  # Back to five nodes, two of them on the disks of former members.
        processes.wait_until(lambda: self.has_equal_shares(5), None, "equal shares", WAIT_S, 1)
        self.assert_whole(login)
        self.helm("test", "henge")

    def test_zones_an_own_password_and_plain_clients(self):
        self.start_cluster()
        self.cluster.call(
            self.cluster.path("secrets"),
            "POST",
            {"metadata": {"name": "own"}, "stringData": {"password": "sesame\n", "admin-password": "other"}},
        )
        self.helm("install", "db", CHART, "--set=nodes=4,zones.enabled=true,tls.clients=false,auth.existingSecret=own")
        self.assertEqual(self.redis(3, "AUTH sesame", "SET a b", tls=False), ["+OK"] * 2)
        self.henge("cluster wait")
        plan = self.henge("cluster plan")
        self.assertIn("nothing would move", plan)
        self.assertRegex(plan, r"zone-0 +16384 +16384\nzone-1 +16384 +16384\nzone-2 +16384 +16384")

        def drain_without_an_answer(nodes):
            hooks = self.cluster.helm("get", "hooks", "db").stdout.split("\n---\n")
            hook = next(hook for hook in hooks if "name: db-henge-drain" in hook)
            job = self.cluster.call(self.cluster.path("jobs") + "?dryRun=All", "POST", hook, "application/yaml")
            spec = job["spec"]["template"]["spec"]
            for name, value in ("NODES", nodes), ("HENGE_ENDPOINTS", "127.0.0.1:9"):
                spec["containers"][0]["env"].append({"name": name, "value": value})
            return self.cluster.run_pod("drain", spec).wait(WAIT_S)

        self.assertEqual([drain_without_an_answer(nodes) for nodes in "43"], [0, 1])


if __name__ == "__main__":
    if "IN_NAMESPACES" not in os.environ:
        find_programs()  # Fetch the programs before unshare takes the network away.
        os.execvpe(
            "unshare",
            [
                "unshare",
                "--net",
                "--map-root-user",
                "sh",
                "-ec",
                'ip link set lo up; exec "$@"',
                "sh",
                sys.executable,
                "-B",
                *sys.argv,
            ],
            {**os.environ, "IN_NAMESPACES": "yes"},
        )
    unittest.main()
