"""A whole Kubernetes on one machine: the controllers, the scheduler, a kubelet with containerd, kube-proxy and CoreDNS.

It runs only within sandbox.py, whose network has no link to any other. The sandbox also ends its processes.
"""

import json
import subprocess
from pathlib import Path

from api_server import BUILD, MACHINE, SERVICES, WAIT_S, ApiServer, find_programs, processes, redis_clusters

PODS = "198.51.100.0/24"
NAME = "machine"
IMAGE = "localhost/henge"
SOCKET = "/run/containerd/containerd.sock"
DISKS = 10
CONTAINERD = """version = 2
root = "{folder}/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:latest"
# The pods get no better protection against the OOM killer than the test has.
restrict_oom_score_adj = true
# A profile would be loaded for the whole machine.
disable_apparmor = true
cni = {{bin_dir = "/usr/lib/cni", conf_dir = "{folder}/cni"}}
"""
# Many clusters cache names for 30 s, so a new pod's name leads to its old address at first. No other names exist.
COREFILE = """cluster.local:53 {{
    bind {address}
    errors
    kubernetes {{
        kubeconfig {folder}/kubeconfig x
        ttl 30
    }}
    cache 30
}}
.:53 {{
    bind {address}
    template ANY ANY {{
        rcode NXDOMAIN
    }}
}}
"""


def find_machine_programs():
    """Returns the paths of the programs. The API server's package also has the kubelet and the other components."""
    programs = find_programs()
    for name in "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy":
        programs[name] = str(Path(programs["kube-apiserver"]).with_name(name))
    for name, package in ("kubectl", "kubernetes-client"), ("coredns", "coredns"):
        programs[name] = redis_clusters.conda_program(name, BUILD, package)
    return programs


def run(*command, text=""):
    done = subprocess.run(command, input=text, check=False, capture_output=True, text=True, timeout=WAIT_S)
    if done.returncode != 0:
        raise processes.Failure(f"{' '.join(map(str, command))}:\n{done.stdout[-3000:]}{done.stderr[-3000:]}")
    return done.stdout


class Machine(ApiServer):
    def __init__(self, folder):
        super().__init__(folder, host=MACHINE)
        self.programs = find_machine_programs()
        self._config = f"--kubeconfig={self.folder}/kubeconfig"

    def start(self):
        """The folder must hold the archives of `build-images`. The image gets the tags `first` and `second`."""
        self._make_network()
        self.start_api("--kubelet-preferred-address-types=InternalIP")
        alone = [self._config, "--leader-elect=false", "--secure-port=0"]
        keys = ["--service-account-private-key-file=accounts.key", "--root-ca-file=apiserver.crt"]
        self._start("kube-controller-manager", *alone, *keys, "--flex-volume-plugin-dir=/run/volume-plugins")
        self._start("kube-scheduler", *alone)
        self._start_containerd()
        self._start_kubelet()
        # --conntrack-max-per-core=0 keeps kube-proxy from changing the conntrack limit, which applies to the whole
        # machine.
        self._start("kube-proxy", self._config, f"--cluster-cidr={PODS}", "--conntrack-max-per-core=0",
                    "--oom-score-adj=0", f"--hostname-override={NAME}")
        (self.folder / "Corefile").write_text(COREFILE.format(folder=self.folder, address=MACHINE))
        self._start("coredns")
        self._make_disks()
        self.wait(self._takes_pods, "the kubelet")

    def wait(self, condition, what):
        processes.wait_until(condition, self._servers, what, WAIT_S, 0.5)

    def kubectl_command(self, *arguments):
        return [self.programs["kubectl"], self._config, *arguments]

    def kubectl(self, *arguments, text=""):
        return run(*self.kubectl_command(*arguments), text=text)

    def containerd(self, *arguments):
        return run("ctr", "--address", SOCKET, "--namespace", "k8s.io", *arguments)

    def pods(self, selector=""):
        return self.call(f"{self.path('pods')}?labelSelector={selector}")["items"]

    def signal(self, pod, name):
        """Sends a signal to the first process of the pod's container, from outside as the kernel would."""
        (container,) = pod["status"]["containerStatuses"]
        self.containerd("tasks", "kill", "--signal", name, container["containerID"].removeprefix("containerd://"))

    def logs(self):
        """Returns the pods, warnings and logs that help to explain a failure."""
        parts = [self.kubectl("get", "pods", "-o", "wide"), self.kubectl("events", "--types=Warning")[-4000:]]
        logs = [self.folder / "kubelet.log", *sorted(Path("/var/log/pods").glob("*/*/*.log"))]
        return "\n".join([*parts, *(f"{log}:\n{processes.tail(log)}" for log in logs)])

    def _start(self, name, *flags):
        program = self.programs.get(name) or processes.need_program(name, name)
        self._servers.start([program, *flags], self.folder / f"{name}.log", cwd=self.folder)

    def _make_network(self):
        for line in (
            "link set lo up",
            f"address add {MACHINE} dev lo",
            "link add pods address 02:00:00:00:00:01 up type bridge",
            f"route add {SERVICES} dev pods",
        ):
            run("ip", *line.split())
        # Each new pod gets the next address, so a replacement never has the address of the pod that it replaces.
        addresses = {"type": "host-local", "subnet": PODS}
        bridge = {"type": "bridge", "bridge": "pods", "isDefaultGateway": True, "hairpinMode": True, "ipam": addresses}
        (self.folder / "cni").mkdir()
        (self.folder / "cni/pods.conflist").write_text(
            json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [bridge]})
        )

    def _start_containerd(self):
        (self.folder / "containerd.toml").write_text(CONTAINERD.format(folder=self.folder))
        self._start("containerd", "--config=containerd.toml")
        self.wait(Path(SOCKET).exists, "containerd")
        for name in "pause", "henge":
            self.containerd("images", "import", self.folder / f"{name}.tar")
        self.containerd("images", "tag", f"{IMAGE}:first", f"{IMAGE}:second")

    def _start_kubelet(self):
        settings = {
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "containerRuntimeEndpoint": f"unix://{SOCKET}",
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
            "authorization": {"mode": "AlwaysAllow"},
            "clusterDNS": [MACHINE],
            "clusterDomain": "cluster.local",
            "resolvConf": "",
            "volumePluginDir": "/run/volume-plugins",
            "oomScoreAdj": 0,
            "failSwapOn": False,
            "failCgroupV1": False,
            # Never collect images: other programs fill this disk too, and no registry could bring an image back.
            "imageGCHighThresholdPercent": 100,
            "evictionHard": {"nodefs.available": "100Mi"},
        }
        (self.folder / "kubelet.json").write_text(json.dumps(settings))
        # The paths of the kubelet's sockets would be too long within the test's directory.
        run("mkdir", self.folder / "kubelet", "/var/lib/kubelet")
        run("mount", "--bind", self.folder / "kubelet", "/var/lib/kubelet")
        names = [f"--hostname-override={NAME}", f"--node-ip={MACHINE}"]
        self._start("kubelet", self._config, "--config=kubelet.json", *names)

    def _make_disks(self):
        """Creates the persistent volumes. Each is a directory that belongs to root, as a new file system does."""
        default = {"storageclass.kubernetes.io/is-default-class": "true"}
        kind = {"metadata": {"name": "local", "annotations": default}, "provisioner": "kubernetes.io/no-provisioner"}
        kind["volumeBindingMode"] = "WaitForFirstConsumer"
        self.call("/apis/storage.k8s.io/v1/storageclasses", "POST", kind)
        here = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [NAME]}]}
        for number in range(DISKS):
            disk = self.folder / f"disk-{number}"
            (disk / "lost+found").mkdir(0o700, parents=True)
            spec = {
                "storageClassName": "local",
                "capacity": {"storage": "20Gi"},
                "accessModes": ["ReadWriteOnce"],
                "local": {"path": str(disk)},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [here]}},
            }
            self.call("/api/v1/persistentvolumes", "POST", {"metadata": {"name": disk.name}, "spec": spec})

    def _takes_pods(self):
        nodes, accounts = (self.call(path)["items"] for path in ("/api/v1/nodes", self.path("serviceaccounts")))
        return accounts and nodes and not nodes[0]["spec"].get("taints")
