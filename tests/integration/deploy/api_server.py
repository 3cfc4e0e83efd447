"""A real API server with its etcd, and Helm. It takes fixed ports, so it needs a network namespace of its own."""

import base64
import contextlib
import json
import os
import ssl
import subprocess
import sys
import urllib.request
from pathlib import Path

from series import TOP

sys.path.insert(0, os.path.join(TOP, "scripts"))
from perf import processes, redis_clusters

BUILD = os.environ.get("BUILD_FOLDER", os.path.join(TOP, "build"))
WAIT_S = 300
PACKAGES = {"helm": "kubernetes-helm", "kube-apiserver": "kubernetes-server", "etcd": "etcd"}
GROUPS = {
    "statefulsets": "apps",
    "deployments": "apps",
    "jobs": "batch",
    "cronjobs": "batch",
    "poddisruptionbudgets": "policy",
}
# Both addresses lie in ranges that are reserved for documentation, so no real network uses them.
MACHINE = "192.0.2.1"
SERVICES = "203.0.113.0/24"


def find_programs():
    return {name: redis_clusters.peer_program(name, BUILD, package) for name, package in PACKAGES.items()}


def bracketed(address: str) -> str:
    return f"[{address}]" if ":" in address else address


class ApiServer:
    def __init__(self, folder, namespace="shop", *, index: int = 0, host: str = "127.0.0.1"):
        """Clusters that run at the same time need different values of `index`."""
        self._index, self._api_host, self._api_port = index, host, 6443 + index
        self._server = f"https://{bracketed(self._api_host)}:{self._api_port}"
        self.folder, self.namespace, self.programs = Path(folder), namespace, find_programs()
        self._servers = processes.Processes()

    def start_api(self, *flags):
        """Starts the API server. Returns once the namespace exists, with the pod security level `restricted`."""
        folder = self.folder
        (folder / "tokens").write_text("secret,admin,1,system:masters\n")
        subprocess.run(["openssl", "genrsa", "-out", folder / "accounts.key"], check=True, capture_output=True)
        (folder / "kubeconfig").write_text(
            json.dumps(
                {
                    "clusters": [{"name": "c", "cluster": {"server": self._server, "insecure-skip-tls-verify": True}}],
                    "users": [{"name": "u", "user": {"token": "secret"}}],
                    "current-context": "x",
                    "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u", "namespace": self.namespace}}],
                }
            )
        )
        etcd, peers = (f"http://127.0.0.1:{port + 2 * self._index}" for port in (2379, 2380))
        urls = [f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}", f"--listen-peer-urls={peers}"]
        self._servers.start([self.programs["etcd"], "--unsafe-no-fsync", *urls], folder / "etcd.log", cwd=folder)
        self._servers.start(
            [
                self.programs["kube-apiserver"],
                f"--etcd-servers={etcd}",
                "--cert-dir=.",
                f"--bind-address={self._api_host}",
                f"--secure-port={self._api_port}",
                "--authorization-mode=RBAC",
                f"--advertise-address={MACHINE}",
                "--token-auth-file=tokens",
                "--service-account-issuer=test",
                "--service-account-key-file=accounts.key",
                "--service-account-signing-key-file=accounts.key",
                f"--service-cluster-ip-range={SERVICES}",
                *flags,
            ],
            folder / "api.log",
            cwd=folder,
        )
        labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}

        def has_namespace():
            with contextlib.suppress(OSError):
                return self.call("/api/v1/namespaces", "POST", {"metadata": {"name": self.namespace, "labels": labels}})

        processes.wait_until(has_namespace, self._servers, "the API server", WAIT_S, 0.5)

    def token(self, account: str) -> str:
        return self.call(f"{self.path('serviceaccounts')}/{account}/token", "POST", {"spec": {}})["status"]["token"]

    def call(self, path, method="GET", body=None, kind="application/json", token="secret"):
        text = body if isinstance(body, str) else json.dumps(body)
        request = urllib.request.Request(
            self._server + path,
            body and text.encode(),
            method=method,
            headers={"Authorization": f"Bearer {token}", "Content-Type": kind},
        )
        with urllib.request.urlopen(request, timeout=WAIT_S, context=ssl._create_unverified_context()) as reply:
            return json.load(reply)

    def path(self, kind):
        group = f"apis/{GROUPS[kind]}" if kind in GROUPS else "api"
        return f"/{group}/v1/namespaces/{self.namespace}/{kind}"

    def secret(self, name):
        return {
            key: base64.b64decode(value) for key, value in self.call(f"{self.path('secrets')}/{name}")["data"].items()
        }

    def helm(self, *arguments):
        return subprocess.run(
            [self.programs["helm"], *arguments],
            check=False,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env={"KUBECONFIG": self.folder / "kubeconfig", "HOME": self.folder},
        )
