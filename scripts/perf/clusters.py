"""Nodes of Henge or of etcd on loopback, and how to load them."""

import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import urllib.request
from typing import Any

from . import proc, processes

NODES = 3
FILL_PREFIX = "key"  # of the keys of HengeCluster.fill()
FILL_RATE_MIN = 100  # keys a second
HOT_KEYS = 100_000  # of those keys, for HengeCluster.mixed_load()
REST_CORE_SHARE = 0.2  # of all nodes together, once the compactions after a load have ended
REST_BYTES = 1 << 20  # by so much the files of all nodes may grow or shrink in one look
REST_LOOK_S = 3
REST_MAX_S = 300
METRICS_PAUSE_S = 0.25  # the nodes need some time for each answer


def _bytes_in(folder):
    total = 0
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):  # a node has just deleted it
                total += os.path.getsize(os.path.join(parent, name))
    return total


class Cluster:
    """A context manager: running nodes with fresh data directories under `folder`."""

    name = ""
    size = NODES
    start_s = 30.0

    def __init__(self, folder, build, tls=False):
        self.folder = os.path.join(folder, self.name)
        self._henge = processes.need_binary("henge", build)
        self._tls = tls
        self._client_flags = []
        self._processes = processes.Processes()
        self.nodes = []
        self.launcher = []  # the command that runs each node's program, if any

    def __enter__(self):
        shutil.rmtree(self.folder, ignore_errors=True)
        os.makedirs(self.folder)
        ports = processes.free_ports(3 * self.size)
        self.client_ports, self.peer_ports, self.admin_ports = ports[0::3], ports[1::3], ports[2::3]
        if self._tls:
            self._pki("init")
            self._client_flags = [f"{flag}={path}" for flag, path in self._pki("issue", "bench", "--client").items()]
        try:
            for i in range(self.size):
                self.start(i)
            processes.wait_until(self._ready, self._processes, f"the {self.name} cluster", self.start_s)
        except BaseException:
            self.__exit__(None, None, None)
            raise
        return self

    def __exit__(self, *_):
        self._processes.stop()
        shutil.rmtree(self.folder, ignore_errors=True)

    def start(self, i):
        """Starts a node, on the data that it may have left."""
        node = self._processes.start([*self.launcher, *self._command(i)], self._log(i), cwd=self.folder)
        self.nodes[i:i + 1] = [node]

    def kill(self, i):
        """Ends a node at once. start() brings it back."""
        self.nodes[i].kill()
        self._processes.forget(self.nodes[i])

    @property
    def endpoints(self):
        return ",".join(f"127.0.0.1:{port}" for port in self.client_ports)

    @property
    def pids(self):
        return [node.pid for node in self.nodes]

    def check(self):
        self._processes.check()

    def disk_bytes(self, i: int) -> int:
        return _bytes_in(self._data(i))

    def bench_command(self, *arguments):
        return [*self._bench_command(), "--json", "--watch-pid", ",".join(map(str, self.pids)), *arguments]

    def bench(self, arguments, timeout_s):
        """The figures of a benchmark on this cluster; every request must have succeeded."""
        return self.judged(processes.run_to_end(self.bench_command(*arguments), self._processes, timeout_s))

    def judged(self, output):
        figures = json.loads(output)
        for stage in figures["stages"]:
            for kind in ("put", "get"):
                ops = stage[kind]
                if ops and (ops["errors"] or ops["misses"]):
                    raise processes.Failure(
                        f"{self.name}, {kind}, {stage['clients']} clients: {ops['errors']} requests failed and "
                        f"{ops['misses']} found nothing, of {ops['ops']}: {ops.get('first_error', 'no error text')}")
        return figures

    def _pki(self, *arguments):
        """The files that `henge pki` has made, by the flags that take them."""
        command = [self._henge, "pki", *arguments, "--dir", os.path.join(self.folder, "pki"), "-o", "json"]
        return json.loads(subprocess.run(command, check=True, capture_output=True, text=True,
                                         env=processes.environment()).stdout)

    def _log(self, i):
        return os.path.join(self.folder, f"n{i + 1}.log")

    def _data(self, i):
        return os.path.join(self.folder, f"n{i + 1}")


class EtcdCluster(Cluster):
    """The etcd in PATH with its defaults: fsync before ack. Only the quota is higher, so that a long run fits."""

    name = "etcd"

    def __init__(self, folder, build, tls=False):
        super().__init__(folder, build, tls)
        self._etcd = processes.need_program("etcd", "etcd-server")
        self._etcdctl = processes.need_program("etcdctl", "etcd-client")
        self._bench = processes.need_binary("henge-etcd-bench", build)

    def version(self) -> str:
        return subprocess.check_output([self._etcd, "--version"], text=True).split()[2]

    def _command(self, i):
        scheme = "https" if self._tls else "http"
        peers = ",".join(f"n{j + 1}={scheme}://127.0.0.1:{port}" for j, port in enumerate(self.peer_ports))
        client, peer = (f"{scheme}://127.0.0.1:{ports[i]}" for ports in (self.client_ports, self.peer_ports))
        return [self._etcd, "--name", f"n{i + 1}", "--data-dir", self._data(i), "--listen-client-urls", client,
                "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--initial-cluster", peers, "--initial-cluster-state", "new", "--initial-cluster-token", "compare",
                "--logger", "zap", "--quota-backend-bytes", str(8 << 30), *self._tls_flags(i)]

    def _tls_flags(self, i):
        if not self._tls:
            return []
        files = self._pki("issue", f"n{i + 1}")
        return [f"--{port}{flag}={files[ours]}" for port in ("", "peer-")
                for flag, ours in (("cert-file", "--tls-cert"), ("key-file", "--tls-key"), ("trusted-ca-file", "--tls-ca"))
                ] + ["--client-cert-auth", "--peer-client-cert-auth"]

    def _ready(self):
        flags = [flag.replace("--tls-ca", "--cacert").replace("--tls-", "--") for flag in self._client_flags]
        health = subprocess.run([self._etcdctl, *flags, "--endpoints", self.endpoints, "endpoint", "health"], check=False,
                                env={**processes.environment(), "ETCDCTL_API": "3"}, capture_output=True)
        return health.returncode == 0

    def _bench_command(self):
        return [self._bench, "--endpoints", self.endpoints, *self._client_flags]

    def compare_and_set_flags(self) -> list[str]:
        """With them, each put of a benchmark is a compare-and-set."""
        return ["--compare-and-set"]


class HengeCluster(Cluster):
    """henged with its defaults: three replicas, fsync before ack, two of three for reads and writes."""

    name = "henge"

    def __init__(self, folder, build, tls=False, size=None, settings=()):
        """`settings` are further arguments of every henged."""
        super().__init__(folder, build, tls)
        self._henged = processes.need_binary("henged", build)
        self.size = size or self.size
        self._first_members = self.size
        self._settings = settings

    def version(self) -> str:
        return subprocess.check_output([self._henged, "--version"], text=True).split()[1]

    def join(self):
        """Starts one more node, which becomes a member without data. It is the last one from then on."""
        for ports, port in zip((self.client_ports, self.peer_ports, self.admin_ports), processes.free_ports(3)):
            ports.append(port)
        self.size += 1
        self.start(self.size - 1)
        self.await_serving(self.size - 1, self.start_s)

    def _membership(self, i):
        """The flags by which a node finds its cluster."""
        if i >= self._first_members:
            return ["--join", f"127.0.0.1:{self.peer_ports[0]}", "--client-listen", f"127.0.0.1:{self.client_ports[i]}",
                    "--peer-listen", f"127.0.0.1:{self.peer_ports[i]}"]
        ports = list(zip(self.client_ports, self.peer_ports))[:self._first_members]
        return ["--initial-cluster", ",".join(f"n{j + 1}=127.0.0.1:{client}/127.0.0.1:{peer}"
                                              for j, (client, peer) in enumerate(ports))]

    def _command(self, i):
        return [self._henged, "--name", f"n{i + 1}", "--data-dir", self._data(i), *self._membership(i),
                "--admin-listen", self.admin_address(i), "--ready-file", self._ready_file(i), *self._settings,
                *(f"{flag}={path}" for flag, path in (self._pki("issue", f"n{i + 1}") if self._tls else {}).items())]

    def _ready_file(self, i):
        return os.path.join(self.folder, f"n{i + 1}.ready")

    def admin_address(self, i):
        """HOST:PORT of a node's metrics and health."""
        return f"127.0.0.1:{self.admin_ports[i]}"

    def address_of(self, i: int, protocol: str) -> str:
        """HOST:PORT of a port that the node has chosen, such as "site". It changes when the node starts again."""
        with open(self._ready_file(i), encoding="utf-8") as file:
            return dict(line.split("=", 1) for line in file.read().split())[protocol]

    def admin_addresses(self):
        """The same of all nodes, by their names."""
        return {f"n{i + 1}": self.admin_address(i) for i in range(self.size)}

    def kill(self, i):
        """Ends a node at once. start() brings it back."""
        super().kill(i)
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self._ready_file(i))

    def replace_disk(self, i):
        """Kills a node, deletes its data and starts it again."""
        self.kill(i)
        shutil.rmtree(self._data(i))
        self.start(i)

    def fill(self, keys, value_size):
        """Writes the keys. Their values don't compress."""
        self.bench(["--in-place", f"--key-prefix={FILL_PREFIX}", f"--keys={keys}", f"--value-size={value_size}",
                    "--prefill-clients=1024", "--timeout=60s", "--read-share=1", "--ops=1", "--warm-up=0"],
                   60 + keys / FILL_RATE_MIN)

    def mixed_load(self, seconds: float, keys: int, value_size: int, *pace: str) -> Any:
        """The figures of half puts and half gets, for some of the keys of fill().

        The first put of a key begins with a read.
        """
        return self.bench(["--in-place", "--no-prefill", "--key-prefix", FILL_PREFIX, "--keys", str(min(keys, HOT_KEYS)),
                           "--value-size", str(value_size), *pace, "--read-share", "0.5",
                           "--warm-up", "1", "--seconds", str(seconds)], 60 + seconds)["stages"][0]

    def capacity(self, seconds: float, keys: int, value_size: int) -> float:
        """The requests a second of that load, if each of 64 clients waits for its answers."""
        return float(self.mixed_load(seconds, keys, value_size, "--clients=64")["ops_per_s"])

    def latencies_us(self, rate, seconds, keys, value_size=256):
        """The latencies of puts and of gets in that load, at `rate` requests a second."""
        stage = self.mixed_load(seconds, keys, value_size, f"--rate={rate}")
        return {kind: stage[kind]["latency_us"] for kind in ("put", "get")}

    def await_that(self, what, ready, timeout_s, pause_s=0.05):
        """Waits until `ready()`, while all nodes run."""
        processes.wait_until(ready, self._processes, what, timeout_s, pause_s)

    def await_rest(self):
        """Waits until the nodes have little left to do after a load, but not for ever.

        After its compactions a node deletes the old tables slowly. That keeps the disk busy, but no processor.
        """
        for _ in range(REST_MAX_S // REST_LOOK_S):
            had = _bytes_in(self.folder)
            cores = sum(proc.cpu_shares(self.pids, REST_LOOK_S))
            if cores <= REST_CORE_SHARE and abs(_bytes_in(self.folder) - had) <= REST_BYTES:
                return
            self.check()
        print(f"  the nodes are still busy after {REST_MAX_S} s: the figures may suffer", file=sys.stderr, flush=True)

    def await_serving(self, i, timeout_s):
        self.await_that(f"node n{i + 1}", lambda: os.path.exists(self._ready_file(i)), timeout_s)

    def await_copies(self, i, keys, timeout_s):
        """Waits until a node holds so many keys, and its reads count."""
        self.await_that(f"the data of n{i + 1}", lambda: (self.figure(i, "henge_records") or 0) >= keys
                        and self.figure(i, "henge_aae_recovering_partitions") == 0, timeout_s, METRICS_PAUSE_S)

    def figure(self, i, name):
        """The sum of a figure over its labels; None while the node does not answer."""
        try:
            with urllib.request.urlopen(f"http://{self.admin_address(i)}/metrics", timeout=5) as page:
                text = page.read().decode()
        except OSError:
            return None
        values = re.findall(rf"^{name}(?:{{[^}}]*}})? (\S+)$", text, re.MULTILINE)
        return sum(map(float, values)) if values else None

    def henge_command(self, *arguments):
        return [self._henge, "--endpoints", self.endpoints, *self._client_flags, *arguments]

    def run(self, arguments, timeout_s):
        """What a command of henge prints, as JSON."""
        return json.loads(processes.run_to_end(self.henge_command("-o", "json", *arguments), self._processes, timeout_s))

    def _ready(self):
        """Whether all nodes serve and are connected: writes through the SDK, spread over all nodes, succeed."""
        if not all(os.path.exists(self._ready_file(i)) for i in range(self.size)):
            return False
        probe = subprocess.run([*self._bench_command(), "--key-prefix", "ready:", "--keys", "64", "--ops", "1",
                                "--warm-up", "0"], check=False, capture_output=True, env=processes.environment())
        return probe.returncode == 0

    def _bench_command(self):
        return [self._henge, "bench", "--endpoints", self.endpoints, *self._client_flags]

    def compare_and_set_flags(self) -> list[str]:
        """With them, each put of a benchmark is a compare-and-set, and each get is linearizable."""
        self.run(["bucket", "create", "linearizable", "--kind", "linearizable"], self.start_s)
        return ["--bucket", "linearizable"]

    def memory_bound_bytes(self, i):
        """The most that the node's settings allow in caches, buffers and queues; the program itself comes on top."""
        lines = subprocess.run([*self._command(i), "--check-config"], check=True, capture_output=True, text=True,
                               env=processes.environment()).stdout
        settings = dict(_SETTING.match(line).groups() for line in lines.splitlines() if _SETTING.match(line))
        size = {name: _bytes(value) for name, value in settings.items()}
        shards = size["shards"] or max(1, min(8, os.cpu_count() // 2))
        return (size["store.block_cache"] + size["store.record_cache"] + size["store.write_buffer"] * size["store.write_buffers"]
                + shards * size["limits.in_flight_bytes"] + (self.size - 1) * size["limits.peer_queue"]
                + 2 * size["limits.network_memory"])  # of clients and of members


_SETTING = re.compile(r"^\s*([a-z_.]+)\s*=\s*\"?([^\"\s]*)")
_UNITS = {"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "B": 1, "": 1}


def _bytes(text):
    """The number in a setting such as 64MiB; None for any other text."""
    match = re.fullmatch(r"(\d+)([A-Za-z]*)", text)
    return int(match.group(1)) * _UNITS[match.group(2)] if match and match.group(2) in _UNITS else None
