"""The Helm chart on a real API server, with real nodes: installation, growth, an upgrade, shrinking and a rollback."""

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
from concurrent.futures import ThreadPoolExecutor

import series
from kubernetes import WAIT_S, Kubernetes, address_of, find_programs, processes

CHART = os.path.join(series.TOP, "deploy/helm")
KEYS = 300


class ValuesTest(unittest.TestCase):
    def render(self, *values):
        return subprocess.run(
            [find_programs()["helm"], "template", "henge", CHART, *(f"--set={one}" for one in values)],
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


class ReleaseTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(
            Kubernetes(self.enterContext(tempfile.TemporaryDirectory(prefix="henge-helm-")))
        )

    def helm(self, *arguments):
        done = self.cluster.helm(*arguments)
        self.assertEqual((done.returncode, self.cluster.failure), (0, None), done.stdout + self.cluster.logs())
        self.assertNotIn("Warning", done.stdout)

    def upgrade(self, *values):
        self.helm("upgrade", "henge", CHART, "--reuse-values", *(f"--set={value}" for value in values))

    def await_pods(self, count):
        def are_ready():
            self.assertIsNone(self.cluster.failure, self.cluster.logs())
            wanted = self.cluster.call(self.cluster.path("statefulsets"))["items"][0]["spec"]["template"]
            with contextlib.suppress(KeyError):  # a pod is just being replaced
                return [template for _, template in list(self.cluster.pods.values())] == [wanted] * count and all(
                    self.cluster.probe(i, probe) for i in range(count) for probe in ("livenessProbe", "readinessProbe")
                )

        processes.wait_until(are_ready, None, f"{count} pods", WAIT_S, 0.2)

    def henge(self, line):
        """As `kubectl exec` in a node."""
        spec = self.cluster.pods[0][1]["spec"]
        spec = {**spec, "containers": [{**spec["containers"][0], "command": ["sh", "-c", f"henge {line}"], "args": []}]}
        log = self.cluster.folder / "pod-exec.log"
        log.unlink(missing_ok=True)
        self.assertEqual(self.cluster.run_pod("exec", spec).wait(WAIT_S), 0, log.read_text())
        return log.read_text()

    def redis(self, number, *lines, tls=True):
        with socket.create_connection((address_of(number), 6379), WAIT_S) as plain:
            trust = tls and ssl.create_default_context(
                cadata=self.cluster.secret("henge-client-tls")["ca.crt"].decode()
            )
            with trust.wrap_socket(plain, server_hostname="henge.shop.svc") if trust else plain as connection:
                connection.sendall("".join(f"{line}\r\n" for line in (*lines, "QUIT")).encode())
                return b"".join(iter(lambda: connection.recv(1 << 16), b"")).decode().split("\r\n")[:-2]

    def has_equal_shares(self, count):
        plan = json.loads(self.henge("cluster plan -o json"))
        return [round(member["partitions_before"] * count / 16384) for member in plan["members"]] == [3] * count

    def assert_whole(self, login):
        replies = self.redis(0, login, "SELECT 1", *(f"GET key{i}" for i in range(KEYS)))
        self.assertEqual(replies[3::2], list(map(str, range(KEYS))))

    def test_the_life_of_a_release(self):
        self.helm("install", "henge", CHART)
        self.await_pods(3)
        secrets = [self.cluster.secret(f"henge-{name}") for name in ("auth", "client-tls", "peer-tls")]
        login = "AUTH " + secrets[0]["password"].decode()
        self.assertRegex(self.redis(1, "GET a")[0], "^-NOAUTH")
        self.assertEqual(self.redis(1, login, "SET a b", "FLUSHDB"), ["+OK"] * 3)
        self.helm("test", "henge")

        self.upgrade("buckets[0].name=wide,buckets[0].kind=typed,buckets[0].placement=spread,buckets[0].redisDb=1")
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
        self.helm("rollback", "henge")  # to five nodes, two of them on the disks of former members
        processes.wait_until(lambda: self.has_equal_shares(5), None, "equal shares", WAIT_S, 1)
        self.assert_whole(login)
        self.helm("test", "henge")

    def test_zones_an_own_password_and_plain_clients(self):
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
        find_programs()  # while there is a network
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
