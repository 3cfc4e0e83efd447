"""Fresh clones of this checkout in a scratch folder, and what their Compose projects have in the container engine."""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import series

sys.path.insert(0, os.path.join(series.TOP, "scripts"))
from deployment import engine, shipped_build
from perf import processes, redis_clusters

BUILD = Path(os.environ.get("BUILD_FOLDER") or shipped_build()).resolve()
PROJECT_LABEL = "com.docker.compose.project"
PROMETHEUS_IMAGE = "henge-prometheus:guide-test"
GRAFANA_IMAGE = "henge-grafana:guide-test"
COMMAND_S = 900
GIT_SETTINGS = "[core]\nautocrlf = true\n[user]\nname = test\nemail = test@example.org\n"
# Debian has no Grafana. This stands in for it: a process of Grafana's user that reads the files that Grafana would.
GRAFANA = """ARG BASE
FROM ${BASE}
USER 472
STOPSIGNAL SIGKILL
CMD cat /etc/grafana/provisioning/*/*.yml /etc/grafana/dashboards/henge.json >/dev/null && exec sleep infinity
"""
# Puts and gets by the page's client, until its input ends. It answers each line of input after 20 more rounds.
LOAD = """
import select, sys
count, due = 0, None
while True:
    receipt = client.put(f"load-{count}", b"%d" % count)
    read = client.get(f"load-{count}")
    # The bucket is sloppy: a get may miss the put, but only if one of them did without a majority of the owners.
    if min(receipt.facts.primaries, read.facts.primaries) >= 2:
        assert read.value == b"%d" % count, (count, read, receipt.facts, read.facts)
    count += 1
    if due is None and select.select([sys.stdin], [], [], 0.01)[0]:
        if not sys.stdin.readline():
            break
        due = count + 20
    if count == due:
        due = print(count, flush=True)
for number in range(count):
    assert client.get(f"load-{number}", quorum=3, strict=True).value == b"%d" % number, number
"""


def debian_compose():
    """Returns the directory for PATH that has Debian's Compose and Debian's client of the engine."""
    # All of /usr/bin would also bring Debian's Python, which is too old for the SDK.
    links = Path(series.TOP, "build/peers/debian-compose")
    links.mkdir(parents=True, exist_ok=True)
    for name, package in ("docker-compose", "docker-compose"), ("docker", "docker.io"):
        (links / name).unlink(missing_ok=True)
        (links / name).symlink_to(processes.need_program(f"/usr/bin/{name}", package))
    return [str(links)]


def current_compose():
    """Returns the directory for PATH that has conda-forge's Compose, which it fetches the first time."""
    return [os.path.dirname(redis_clusters.conda_program("docker-compose", os.path.join(series.TOP, "build")))]


def build_monitors(docker):
    docker.build(PROMETHEUS_IMAGE, "deploy/prometheus")
    docker.run("build", "-t", GRAFANA_IMAGE, "--build-arg", f"BASE={docker.base_image()}", "-", input=GRAFANA)


class Laptop:
    """A home directory with an origin to clone from. Its user has the umask 027, and git's line ends of Windows."""

    def __init__(self, docker, folder, path):
        self.docker = docker
        self.home = Path(folder).resolve()
        self.origin = self.home / "origin"
        inherited = {name: value for name, value in processes.environment().items()
                     if not name.startswith(("COMPOSE_", "GIT_")) and "_PORT" not in name}
        self.environment = {
            **inherited, "HOME": str(self.home), "PATH": os.pathsep.join([*path, os.environ["PATH"]]), "TERM": "dumb",
            "HENGE_BASE": docker.base_image(), "HENGE_PROGRAMS": "prebuilt", "PROMETHEUS_IMAGE": PROMETHEUS_IMAGE,
            "GRAFANA_IMAGE": GRAFANA_IMAGE}
        for settings in ".config/pip", ".pip", ".docker":
            if (own := Path.home() / settings).exists():
                (self.home / settings).parent.mkdir(exist_ok=True)
                (self.home / settings).symlink_to(own)
        (self.home / ".gitconfig").write_text(GIT_SETTINGS)
        listed = engine.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=series.TOP)
        for name in listed.stdout.split("\0")[:-1]:
            if os.path.lexists(source := Path(series.TOP, name)):
                (self.origin / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(source, self.origin / name, follow_symlinks=False)
        self.run("git init -q && git add --all && git commit -qm first", self.origin)

    def run(self, command, folder, check=True):
        """Runs a command of the shell."""
        return engine.run(["bash", "-ec", command], check, COMMAND_S, cwd=folder, env=self.environment, umask=0o027,
                          stdin=subprocess.DEVNULL)

    def clone(self, name):
        self.run(f"git clone -q origin {name}", self.home)
        self.add_programs(self.home / name)
        return self.home / name

    @staticmethod
    def add_programs(clone):
        """Saves the build of the image from compiling. The files get the modes that the umask would give them."""
        shutil.copytree(Path(series.TOP, "build/image"), clone / "build/image")
        for program in (clone / "build/image").iterdir():
            program.chmod(0o750)
        (clone / "build/bin").symlink_to(BUILD / "bin")

    def release(self, change):
        """Commits an addition to the Dockerfile in the origin, which so gives another image."""
        with open(self.origin / "deploy/Dockerfile", "a", encoding="utf-8") as file:
            file.write(change + "\n")
        self.run("git commit -qam next", self.origin)

    def containers(self, project):
        """Returns what the engine knows of a project's containers, by their service, or else by their host name."""
        ids = [found for label in (PROJECT_LABEL, "henge.project")
               for found in self.docker.output("ps", "-aq", "--filter", f"label={label}={project}").split()]
        found = json.loads(self.docker.output("inspect", *ids)) if ids else []
        return {one["Config"]["Labels"].get("com.docker.compose.service", one["Config"]["Hostname"]): one
                for one in found}

    def volumes(self):
        return set(self.docker.output("volume", "ls", "-q").split())

    def remove(self, project):
        """Removes what a failed test has left of a project."""
        if ids := self.docker.output("ps", "-aq", "--filter", f"network={project}_henge").split():
            self.docker.run("rm", "--force", "--volumes", *ids, check=False)
        for container in self.containers(project).values():
            self.docker.run("rm", "--force", "--volumes", container["Id"], check=False)
        self.docker.run("network", "rm", f"{project}_henge", check=False)
        volumes = [name for name in self.volumes() if name.startswith(f"{project}_")]
        self.docker.run("volume", "rm", *volumes, check=False)
        self.docker.run("image", "rm", "--no-prune", f"henge:{project}", f"henge:{project}-former", check=False)

    def remove_all(self):
        for path in self.home.glob("*/deploy/.env*"):
            if project := settings_of(path).get("COMPOSE_PROJECT_NAME"):
                self.remove(project)


def settings_of(path):
    return dict(line.split("=", 1) for line in path.read_text().splitlines())


@contextlib.contextmanager
def load(python, program, clone):
    """Yields a function that waits for further puts and gets. None may fail, and at the end all must be there."""
    source = program[:program.index("client.put")] + LOAD
    # The client warns of each node that it loses. That is no failure, so its log goes to a file.
    with (tempfile.NamedTemporaryFile() as log,
          subprocess.Popen([python, "-c", source], cwd=clone, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                           stderr=log, text=True) as child):
        def failure():
            return processes.Failure(f"a request has failed:\n{Path(log.name).read_text()}")

        def advance():
            with contextlib.suppress(BrokenPipeError):
                child.stdin.write("\n")
                child.stdin.flush()
            if not child.stdout.readline().strip().isdigit():
                raise failure()

        try:
            advance()
            yield advance
            child.communicate(timeout=COMMAND_S)
            if child.returncode != 0:
                raise failure()
        finally:
            child.kill()
