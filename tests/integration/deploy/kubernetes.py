"""A real API server, with a thread that replaces its controllers and kubelets and runs the pods as processes.

It needs mount and network namespaces of its own. Each pod has a loopback address and its own mounts.
"""

import contextlib
import itertools
import os
import re
import select
import shlex
import signal
import socket
import socketserver
import subprocess
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from api_server import BUILD, TOP, WAIT_S, ApiServer, bracketed

ASSIGNED_USER = 1000680000  # The user id of a pod that names no user.
PODS_MAX = 8
NOW = "2026-01-01T00:00:00Z"


def kill(pod):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(pod.pid, signal.SIGKILL)
    pod.wait()


class Kubernetes(ApiServer):
    def __init__(self, folder, namespace="shop", *, index: int = 0, ipv6: bool = False):
        super().__init__(folder, namespace, index=index, host="::1" if ipv6 else "127.0.0.1")
        self._ipv6 = ipv6
        self.pods = {}  # The process and template of each pod of the StatefulSet, by its number.
        self.starts = 0
        self.failure = None
        self.deployed = {}  # The process of each Deployment, by uid and generation.
        self._running = {}  # The running jobs and test pods, by uid.
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._reconcile)

    def __enter__(self):
        for number in range(PODS_MAX if self._ipv6 else 0):
            subprocess.run(["ip", "address", "replace", self.address_of(number), "dev", "lo", "nodad"], check=True)
        (self.folder / "hosts").write_text("127.0.0.1 localhost\n")
        # No controller makes the default service account here.
        self.start_api("--disable-admission-plugins=ServiceAccount")
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._stop.set()
        self._thread.join()
        for process in [
            *(process for process, _ in self.pods.values()),
            *self._running.values(),
            *self.deployed.values(),
        ]:
            kill(process)
        self._servers.stop()

    def address_of(self, number: int) -> str:
        return f"fd00:{self._index + 1}::{number + 1}" if self._ipv6 else f"127.0.{self._index + 1}.{number + 1}"

    @contextlib.contextmanager
    def load_balancer(self, service: str) -> Iterator[str]:
        """Yields an address that leads to the Service's first port. Each connection goes to the next pod."""
        port = self.call(f"{self.path('services')}/{service}")["spec"]["ports"][0]["targetPort"]
        addresses = itertools.cycle([self.address_of(number) for number in self.pods])

        def relay(client: socket.socket, *_: object) -> None:
            with contextlib.suppress(OSError), socket.create_connection((next(addresses), port)) as pod:
                while True:
                    for end in select.select([client, pod], [], [])[0]:
                        if not (data := end.recv(1 << 16)):
                            return
                        (pod if end is client else client).sendall(data)

        with socketserver.ThreadingTCPServer(("127.0.0.1", 0), relay) as server:
            server.daemon_threads = True
            threading.Thread(target=server.serve_forever).start()
            try:
                yield f"127.0.0.1:{server.server_address[1]}"
            finally:
                server.shutdown()

    def logs(self):
        return "\n".join(f"{log.name}:\n{log.read_text()[-1500:]}" for log in sorted(self.folder.glob("pod-*.log")))

    def probe(self, number, kind):
        (container,) = self.pods[number][1]["spec"]["containers"]
        get = container[kind]["httpGet"]
        (port,) = (port["containerPort"] for port in container["ports"] if port["name"] == get["port"])
        url = f"http://{bracketed(self.address_of(number))}:{port}{get['path']}"
        with contextlib.suppress(OSError), urllib.request.urlopen(url):
            return True
        return False

    def _volume(self, pod, name, spec):
        volume = next((volume for volume in spec["volumes"] if volume["name"] == name), {})
        claim = volume.get("persistentVolumeClaim", {}).get("claimName")
        folder = self.folder / (claim or f"{pod}-{name}")
        folder.mkdir(exist_ok=True)
        if secret := volume.get("secret"):
            try:
                files = self.secret(secret["secretName"])
            except urllib.error.HTTPError as refusal:
                refusal.close()
                assert secret.get("optional"), secret
                return folder
            for item in secret.get("items") or [{"key": key, "path": key} for key in files]:
                file = folder / item["path"]
                file.unlink(missing_ok=True)
                file.write_bytes(files[item["key"]])
                file.chmod(secret["defaultMode"])
        return folder

    def _account_volume(self, account: str) -> Path:
        folder = self.folder / f"account-{account}"
        folder.mkdir(exist_ok=True)
        (folder / "token").write_text(self.token(account))
        (folder / "namespace").write_text(self.namespace)
        (folder / "ca.crt").write_bytes((self.folder / "apiserver.crt").read_bytes())
        return folder

    def run_pod(self, name, spec, number=200):
        # The pods share one network, so a pod's wildcard address is replaced by its own address.
        narrowed = "[::]" if self._ipv6 else "0.0.0.0", bracketed(self.address_of(number))
        (container,) = spec["containers"]
        image = dict(
            re.findall(r"(HENGE_\w+)=(\S+)", Path(TOP, "deploy/Dockerfile").read_text().split("\nENV")[1])
        )
        fields = {"metadata.name": name, "metadata.labels['topology.kubernetes.io/zone']": f"zone-{number % 3}"}
        fields["status.podIPs"] = self.address_of(number)
        own = {
            one["name"]: fields[one["valueFrom"]["fieldRef"]["fieldPath"]]
            if "valueFrom" in one
            else one.get("value", "")
            for one in container["env"]
        }
        environment = {key: value.replace(*narrowed) for key, value in (image | own).items()}
        environment |= {"KUBERNETES_SERVICE_HOST": self._api_host, "KUBERNETES_SERVICE_PORT": str(self._api_port)}
        mounts = [
            f"mount --bind {self.folder}/hosts /etc/hosts",
            "mount -t tmpfs none /run",
            "mount -t tmpfs none /var/lib",
        ]
        for mount in container["volumeMounts"]:
            place = mount["mountPath"]
            mounts.append(f"mkdir -p {place}; mount --bind {self._volume(name, mount['name'], spec)} {place}")
        if spec["automountServiceAccountToken"]:
            place = "/run/secrets/kubernetes.io/serviceaccount"
            mounts.append(f"mkdir -p {place}; mount --bind {self._account_volume(spec['serviceAccountName'])} {place}")
        user = f"unshare --map-user={spec['securityContext'].get('runAsUser', ASSIGNED_USER)} --map-group=0"
        words = [word.replace(*narrowed) for word in container["command"] + container.get("args", [])]
        with open(self.folder / f"pod-{name}.log", "a") as log:
            return subprocess.Popen(
                [
                    "unshare",
                    "--mount",
                    "sh",
                    "-ec",
                    f"{'; '.join(mounts)}; exec {user} setpriv --pdeathsig KILL {shlex.join(words)}",
                ],
                env={"PATH": f"{BUILD}/bin:/usr/bin:/bin", **environment},
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def _end_pod(self, number):
        process, _ = self.pods.pop(number)
        process.terminate()
        assert process.wait(WAIT_S) == 0

    def _reconcile_set(self, nodes):
        name, spec = nodes["metadata"]["name"], nodes["spec"]
        domain, template = f"{spec['serviceName']}.{self.namespace}.svc", spec["template"]
        hosts = "127.0.0.1 localhost kubernetes.default.svc\n" + "".join(
            f"{self.address_of(i)} {name}-{i}.{domain}\n" for i in range(spec["replicas"])
        )
        with open(self.folder / "hosts", "r+") as file:  # Overwrite in place, so that no pod finds the file empty.
            file.write(hosts.ljust(4096))
        for number in [number for number in self.pods if number >= spec["replicas"]]:
            self._end_pod(number)
        old = [number for number, (_, of_pod) in self.pods.items() if of_pod != template]
        if old and all(self.probe(number, "readinessProbe") for number in self.pods):
            self._end_pod(max(old))
        for number in set(range(spec["replicas"])) - self.pods.keys():
            self.pods[number] = self.run_pod(f"{name}-{number}", template["spec"], number), template
            self.starts += 1
        assert all(process.poll() is None for process, _ in self.pods.values()), "a node has ended"

    def _reconcile_deployments(self, deployments: list[dict[str, Any]]) -> None:
        wanted = {(one["metadata"]["uid"], one["metadata"]["generation"]): one for one in deployments}
        for key in [key for key, process in self.deployed.items() if key not in wanted or process.poll() is not None]:
            kill(self.deployed.pop(key))
        for key in wanted.keys() - self.deployed.keys():
            self.deployed[key] = self.run_pod(wanted[key]["metadata"]["name"], wanted[key]["spec"]["template"]["spec"])

    def _reconcile_task(self, kind, task):
        name, uid = task["metadata"]["name"], task["metadata"]["uid"]
        if uid not in self._running:
            self._running[uid] = self.run_pod(
                name, task["spec"]["template"]["spec"] if kind == "jobs" else task["spec"]
            )
        code = self._running[uid].poll()
        if code is None or task["status"].get("conditions") or task["status"].get("phase") in ("Succeeded", "Failed"):
            return
        status = {"phase": "Failed" if code else "Succeeded"}
        if kind == "jobs":
            ends = ("FailureTarget", "Failed") if code else ("SuccessCriteriaMet", "Complete")
            status = {
                "startTime": NOW,
                "conditions": [{"type": end, "status": "True"} for end in ends],
                **({"failed": 1} if code else {"succeeded": 1, "completionTime": NOW}),
            }
        self.call(f"{self.path(kind)}/{name}/status", "PATCH", {"status": status}, "application/merge-patch+json")

    def _reconcile(self):
        try:
            while not self._stop.is_set():
                for nodes in self.call(self.path("statefulsets"))["items"]:
                    self._reconcile_set(nodes)
                self._reconcile_deployments(self.call(self.path("deployments"))["items"])
                tasks = [(kind, task) for kind in ("jobs", "pods") for task in self.call(self.path(kind))["items"]]
                for uid in self._running.keys() - {task["metadata"]["uid"] for _, task in tasks}:
                    kill(self._running.pop(uid))
                for kind, task in tasks:
                    self._reconcile_task(kind, task)
                time.sleep(0.2)
        except Exception as error:
            self.failure = error
            raise
