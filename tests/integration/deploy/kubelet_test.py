"""The Helm chart and the image on a real kubelet, while two clients write. No acknowledged write may be lost.

Usage: tests/integration/deploy/kubelet_test.py [ARGUMENT of unittest...]

It needs root, `scripts/setup kubelet`, and the programs of scripts/deployment/image-programs.
"""

import collections
import contextlib
import json
import sys
import time
import unittest
import urllib.error
from pathlib import Path

import sandbox
from api_server import TOP, WAIT_S, processes
from chart_clients import ClientPod, RedisWriter
from deployment import compose_project, debian_base, engine
from helm_test import CHART, WARNING, WIDE_BUCKET
from machine import IMAGE, Machine, find_machine_programs

NODES = "app.kubernetes.io/component=node"


def is_ready(pod):
    ready = any(one["type"] == "Ready" and one["status"] == "True" for one in pod["status"].get("conditions", []))
    return ready and "deletionTimestamp" not in pod["metadata"]


def restarts(pod):
    return pod["status"]["containerStatuses"][0]["restartCount"]


def identity(pod):
    """Returns a value that changes with each start of the pod's node."""
    return pod["metadata"]["uid"], restarts(pod)


class KubeletTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.machine = Machine(sandbox.own_folder())
        cls.machine.start()

    def helm(self, *arguments):
        done = self.machine.helm(*arguments)
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertNotRegex(done.stdout, WARNING)

    def upgrade(self, *values):
        self.helm("upgrade", "henge", CHART, "--reuse-values", "--wait", *(f"--set={value}" for value in values))

    def henge(self, *arguments):
        return self.machine.kubectl("exec", "henge-0", "--", "henge", *arguments)

    def nodes(self):
        return {pod["metadata"]["name"]: pod for pod in self.machine.pods(NODES)}

    def identities(self):
        return {name: identity(pod) for name, pod in self.nodes().items()}

    def await_nodes(self, count, *, without=()):
        """Waits until `count` pods are ready and own equally many partitions.

        Also waits until the pods in `without` have restarted or are gone.
        """
        gone = [identity(pod) for pod in without]

        def are_ready():
            pods = self.nodes().values()
            return len(pods) == count and all(is_ready(pod) and identity(pod) not in gone for pod in pods)

        def share_equally():
            members = json.loads(self.henge("cluster", "plan", "-o", "json"))["members"]
            return [round(member["partitions_before"] * count / 16384) for member in members] == [3] * count

        self.machine.wait(are_ready, f"{count} pods")
        self.machine.wait(share_equally, "equal shares")

    @contextlib.contextmanager
    def step(self, text, *, unnoticed=False):
        """Wraps one step. Afterwards both clients must make progress, and each key that they wrote must exist.

        No write of the SDK may fail in any step. If the step must go `unnoticed`, no write of the Redis client may fail
        either.
        """
        engine.say(f"== {text}")
        begun = time.monotonic()
        yield
        seconds = time.monotonic() - begun
        self.sdk.advance(20)
        with self.sdk.resting():
            self.assertEqual(self.redis.lost(), [])
        wanted = len(self.redis.acknowledged) + 20
        self.machine.wait(lambda: len(self.redis.acknowledged) >= wanted, "the Redis client")
        failures, gap_s = self.redis.take_troubles()
        counts = dict(collections.Counter(failures))
        engine.say(f"   {seconds:.0f} s; the Redis client paused for at most {gap_s:.1f} s, and its failures: {counts}")
        if unnoticed:
            self.assertEqual(counts, {})

    def install(self):
        engine.say("\n== Installing")
        # The default request for CPU would let only three nodes onto a machine with two cores.
        values = f"image.repository={IMAGE},image.tag=first,resources.requests.cpu=100m,{WIDE_BUCKET}"
        self.helm("install", "henge", CHART, "--wait", f"--set={values}")
        self.helm("test", "henge")
        self.client, self.records = ClientPod(self.machine), self.machine.folder / "records.jsonl"
        self.redis = RedisWriter(self.machine)
        self.addCleanup(self.redis.stop)
        self.sdk = compose_project.Writer(self.client, self.records, pause_s=0.25)
        self.addCleanup(self.sdk.stop)

    def resize(self, count):
        before = self.identities()
        self.upgrade(f"nodes={count}")
        self.await_nodes(count)
        after = self.identities()
        for name in before.keys() & after.keys():
            self.assertEqual(after[name], before[name], f"{name} has restarted")

    def roll_out(self):
        before = self.nodes()
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        body = {"metadata": {"name": "backups"}, "spec": claim}
        self.machine.call(self.machine.path("persistentvolumeclaims"), "POST", body)
        self.upgrade("image.tag=second", "backup.existingClaim=backups", "backup.schedule=@yearly")
        self.await_nodes(len(before), without=before.values())
        self.assertEqual({restarts(pod) for pod in self.nodes().values()}, {0})

    def back_up(self):
        self.machine.kubectl("create", "job", "backup", "--from=cronjob/henge-backup")
        self.machine.kubectl("wait", "--for=condition=Complete", "job/backup", f"--timeout={WAIT_S}s")
        self.assertRegex(self.henge("backup", "list"), r"(?m) whole$")

    def autoscale(self):
        policy = "enabled=true minNodes=4 maxNodes=4 interval=1s window=5s coolDown=1s"
        self.upgrade(*(f"autoscaling.{one}" for one in policy.split()))
        self.await_nodes(4)
        self.upgrade("autoscaling.enabled=false")
        self.await_nodes(3)

    def evict(self):
        def evict(name):
            self.machine.call(f"{self.machine.path('pods')}/{name}/eviction", "POST", {"metadata": {"name": name}})

        def allows_one():
            budget = self.machine.call(self.machine.path("poddisruptionbudgets") + "/henge")
            return budget["status"]["disruptionsAllowed"] == 1

        pod = self.nodes()["henge-1"]
        self.machine.wait(allows_one, "the disruption budget")
        evict("henge-1")
        with self.assertRaisesRegex(urllib.error.HTTPError, "429") as refusal:
            evict("henge-2")
        refusal.exception.close()
        self.await_nodes(3, without=[pod])

    def signal(self, name, signal):
        pod = self.nodes()[name]
        self.machine.signal(pod, signal)
        self.await_nodes(3, without=[pod])

    def kill_all(self):
        before = self.nodes()
        for pod in before.values():
            self.machine.signal(pod, "SIGKILL")
        self.machine.kubectl("delete", "pods", "--now", *before)
        self.await_nodes(3, without=before.values())
        for name, pod in self.nodes().items():
            self.assertNotEqual(pod["status"]["podIP"], before[name]["status"]["podIP"])

    def lose_disk(self):
        pod = self.nodes()["henge-2"]
        self.machine.kubectl("delete", "--wait=false", "persistentvolumeclaim/data-henge-2", "pod/henge-2")
        self.await_nodes(3, without=[pod])

    def read_back(self):
        self.sdk.finish()
        self.redis.stop()
        self.henge("--timeout", "120s", "wait-converged")
        verify = "-o", "json", "--consistency", "all", "verify", "-"
        found = json.loads(self.client.run(*verify, text=self.records.read_text()))
        self.assertEqual(found["equal"], self.sdk.count)
        self.assertEqual((found["replicas_answered_min"], found["replicas_behind"]), (3, 0))
        self.assertEqual(self.redis.lost(), [])
        engine.say(f"== All {self.sdk.count} writes of the SDK and {len(self.redis.acknowledged)} of Redis are there")

    def live(self):
        self.install()
        with self.step("Growing to five nodes", unnoticed=True):
            self.resize(5)
        # Writes of the Redis client may fail in this step. A member that has left closes its connections, but the
        # Service still leads to it until its probe fails.
        with self.step("Shrinking to three"):
            self.resize(3)
        with self.step("Upgrading to another tag of the image, with a volume for backups", unnoticed=True):
            self.roll_out()
        with self.step("Making a backup by the job of the schedule", unnoticed=True):
            self.back_up()
        with self.step("Letting the autoscaler add a node, and switching it off"):
            self.autoscale()
        with self.step("Evicting a pod, which the budget refuses for a second one", unnoticed=True):
            self.evict()
        with self.step("Killing a node"):
            self.signal("henge-0", "SIGKILL")
        with self.step("Freezing a node, until its liveness probe restarts it"):
            self.signal("henge-1", "SIGSTOP")
        # The SDK's client is paused in this step, because it exits at its first failed write. The Redis client keeps
        # writing.
        with self.step("Killing all pods, which return with other addresses"), self.sdk.resting():
            self.kill_all()
        with self.step("Replacing a disk by an empty one"):
            self.lose_disk()
        self.read_back()
        self.helm("test", "henge")

    def test_the_life_of_a_release(self):
        try:
            self.live()
        except Exception:
            engine.say(self.machine.logs())
            raise


def main():
    sandbox.check_machine()
    if not Path(TOP, "build/image/henged").exists():
        raise processes.Failure("build/image/henged is missing: run scripts/deployment/image-programs first")
    find_machine_programs()  # Fetch the programs before the sandbox takes the network away.
    base = debian_base.tar_path()
    with processes.scratch_folder("henge-kubelet") as name:
        folder = Path(name)
        engine.say("== Building the image")
        if sandbox.run(folder, [Path(__file__).with_name("build-images"), base, folder], own_network=False) != 0:
            raise processes.Failure("the image could not be built, see above")
        return sandbox.run(folder, [sys.executable, "-B", __file__, *sys.argv[1:]], own_network=True)


if __name__ == "__main__":
    if sandbox.own_folder():
        unittest.main()
    sys.exit(processes.main("kubelet_test.py", main))
