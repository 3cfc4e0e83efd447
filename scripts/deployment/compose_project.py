"""The containers of deploy/docker-compose.yml under a project name of the tests' own, and clients in further containers."""

import contextlib
import json
import os
import subprocess
import threading

from perf import processes

from . import engine

TOP = engine.TOP
NAME = "henge-test"
IMAGE = "henge:test"
PROMETHEUS_IMAGE = "henge-prometheus:test"
NODES = ["n1", "n2", "n3", "n4", "n5"]
MEMORY = "512m"
NETWORK = f"{NAME}_henge"
# How many records are written during each fault. They don't fit the pipes between the writer and the cluster.
FAULT_RECORDS = 1000


def record(key):
    return json.dumps({"key": key, "value": f"{key} " + "x" * 200}) + "\n"


class Project:
    def __init__(self, docker, folder):
        self.docker = docker
        self.folder = folder
        # An empty port is a free one. The keys in deploy/keys are those of this clone's own cluster, and must stay.
        ports = {f"{kind}_PORT{node}": "" for kind in ("HENGE", "REDIS", "CONSOLE") for node in ("", "_2", "_3", "_4", "_5")}
        self._environment = {**processes.environment(), **ports, "HENGE_IMAGE": IMAGE, "HENGE_KEYS": "", "HENGE_MEMORY": MEMORY,
                             "PROMETHEUS_IMAGE": PROMETHEUS_IMAGE, "PROMETHEUS_PORT": "", "HENGE_CHAOS": "yes",
                             "HENGE_MORE": "0"}

    def command(self, *arguments):
        return [*self.docker.compose_command(), "-p", NAME, "-f", os.path.join(TOP, "deploy/docker-compose.yml"),
                *arguments]

    def compose(self, *arguments, **settings):
        return engine.run(self.command(*arguments), env=self._environment, **settings).stdout

    def start_client(self, *arguments):
        """Runs `henge` in a container that is no node."""
        return subprocess.Popen(self.command("run", "--rm", "-T", "client", *arguments), env=self._environment,
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def client(self, *arguments, stdin=None):
        return engine.run(self.command("run", "--rm", "-T", "client", *arguments), env=self._environment, stdin=stdin or
                          subprocess.DEVNULL).stdout

    def container(self, service):
        """The id of the service's container, also of one that has ended; empty if there is none."""
        return self.compose("ps", "--all", "--quiet", service).strip()

    def address(self, service):
        networks = json.loads(self.docker.output("inspect", "-f", "{{json .NetworkSettings.Networks}}",
                                                 self.container(service)))
        return networks[NETWORK]["IPAddress"] if networks else ""

    def ask(self, *arguments):
        """The document that `henge` prints on n1, or an empty one if no node answers."""
        done = self.docker.run("exec", self.container("n1"), "henge", "-o", "json", *arguments, check=False)
        return json.loads(done.stdout or "{}")

    def count_keys(self, prefix):
        done = self.docker.run("exec", self.container("n1"), "henge", "scan", "--prefix", prefix, check=False)
        return len(done.stdout.splitlines())

    def all_serve(self, count=len(NODES), may_fail=1):
        """Whether there are `count` members, all serve and see each other, and so many may fail."""
        status = self.ask("status")
        members = status.get("members", [])
        return len(members) == count and status["members_serving"] == count and status["may_fail"] >= may_fail and all(
            peer["connected"] and peer["liveness"] == "alive" for member in members for peer in member["status"]["peers"])

    def sees_a_death(self):
        """Whether n1 believes that a node is dead."""
        members = self.ask("status").get("members")
        return bool(members) and any(peer["liveness"] == "dead" for peer in members[0]["status"]["peers"])

    def await_all(self, what, count=len(NODES)):
        processes.wait_until(lambda: self.all_serve(count), None, f"the cluster after {what}", 60)

    def down(self):
        # Compose 2 leaves the containers of a profile that isn't named, and with them the network.
        self.compose("--profile", "monitoring", "down", "--volumes", "--remove-orphans", "--timeout", "20", check=False)


class Writer:
    """Writes numbered records by a client in a container, until finish(). If one write fails, the client fails."""

    _PREFIX = "during-faults-"

    def __init__(self, project, path, pause_s=0.05):
        """It pauses after every five records."""
        self.count = 0
        self._pause_s = pause_s
        self._project = project
        self._path = path
        self._feeding = threading.Lock()
        self._client = project.start_client("import", "-")
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._feed)
        self._thread.start()

    def _feed(self):
        with open(self._path, "w", encoding="utf-8") as copy:
            while not self._stop.wait(self._pause_s):
                with self._feeding:
                    lines = [record(f"{self._PREFIX}{self.count + i}") for i in range(5)]
                    try:
                        self._client.stdin.writelines(lines)
                        self._client.stdin.flush()
                    except BrokenPipeError:
                        return
                    copy.writelines(lines)
                    self.count += len(lines)

    @contextlib.contextmanager
    def resting(self):
        """Meanwhile the client runs on, but has nothing to write."""
        with self._feeding:
            processes.wait_until(lambda: self._project.count_keys(self._PREFIX) == self.count, None, "all writes", 60)
            yield

    def advance(self, count=FAULT_RECORDS):
        """Returns when so many more records were taken."""
        wanted = self.count + count
        processes.wait_until(lambda: self.count >= wanted or self._client.poll() is not None, None, "the writer", 60)
        if self._client.poll() is not None:
            self.finish()

    def finish(self):
        self._stop.set()
        self._thread.join()
        output, _ = self._client.communicate(timeout=60)
        if self._client.returncode != 0:
            raise processes.Failure(f"a write failed:\n{output[-3000:]}")

    def stop(self):
        self._stop.set()
        if self._client.poll() is None:
            self._client.kill()
        self._thread.join()
