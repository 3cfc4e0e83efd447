"""Follows docs/guide/compose.md word for word in a fresh clone, with Debian's Compose and with conda-forge's.

Usage: [BUILD_FOLDER=FOLDER] compose_guide_test.py [-k PATTERN]

It takes the programs in FOLDER as they are, and otherwise builds them. FORMER_BUILD_FOLDER may name those of
release 0.6, from which one test then upgrades. The ports that the page names must be free.
"""

import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import compose_clones as clones
import series
from compose_clones import engine, processes

sys.path.insert(0, os.path.join(series.TOP, "tests/integration/docs"))
import page
from terminal import Terminal

PAGE = Path(series.TOP, "docs/guide/compose.md")
NODES = ["n1", "n2", "n3", "n4", "n5"]
SOON_S = 60
# Its guide ran Compose alone, as the project `deploy` in every clone.
RELEASE_0_6 = "ec0bb475"
ALONE = "docker-compose -f deploy/docker-compose.yml"
PROGRAM = re.search(r"```python\n(.*?)```", PAGE.read_text(), re.S)[1]


def setUpModule():
    global DOCKER
    subprocess.run([os.path.join(series.TOP, "scripts/setup"), "containers", "demo", "python"], check=True)
    subprocess.run([os.path.join(series.TOP, "scripts/deployment/image-programs")], check=True)
    DOCKER = unittest.enterModuleContext(engine.Engine())
    unittest.addModuleCleanup(DOCKER.run, "image", "rm", "--no-prune", clones.PROMETHEUS_IMAGE, clones.GRAFANA_IMAGE)
    clones.build_monitors(DOCKER)


def fetch(port, path):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(f"http://127.0.0.1:{port}{path}", timeout=10) as got:
        return got.read().decode()


def ports_of(container):
    return sorted((bound["HostIp"], int(bound["HostPort"]))
                  for bindings in container["NetworkSettings"]["Ports"].values() for bound in bindings or ())


class Case:
    """A test with a clone, for the Compose that a subclass names."""

    maxDiff = None

    def setUp(self):
        self.laptop = clones.Laptop(DOCKER, self.enterContext(tempfile.TemporaryDirectory()), self.compose())
        self.addCleanup(self.laptop.remove_all)
        self.clone = self.laptop.clone("first")
        self.volumes_before = self.laptop.volumes()

    def sh(self, command, clone=None):
        return self.laptop.run(command, clone or self.clone).stdout

    def refusal(self, command, clone=None):
        done = self.laptop.run(command, clone or self.clone, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stderr

    def settings(self, clone=None, name=".env"):
        return clones.settings_of((clone or self.clone) / "deploy" / name)

    def containers(self):
        return self.laptop.containers(self.settings()["COMPOSE_PROJECT_NAME"])

    def starts(self):
        return {name: one["State"]["StartedAt"] for name, one in self.containers().items() if name in NODES}

    def await_doctor(self, count, command="deploy/cluster henge"):
        deadline = time.monotonic() + SOON_S
        while (done := self.laptop.run(f"{command} doctor", self.clone, check=False)).returncode != 0:
            self.assertLess(time.monotonic(), deadline, done.stdout + done.stderr)
        self.assertEqual(done.stdout.strip(), f"{count} of {count} members answered: nothing is wrong")


class Guide(Case):
    def test_the_page_is_true(self):
        (self.laptop.home / "hello.py").write_text(PROGRAM)
        self.terminal = Terminal(self.clone, self.laptop.environment)
        self.addCleanup(self.terminal.close)
        self.terminal.run("umask 027", SOON_S)
        _, *parts = re.split(r"(?m)^## (.*)$", PAGE.read_text())
        sections = dict(zip(parts[::2], parts[1::2], strict=True))
        checks = {name for name in dir(self) if name.startswith("around_")}
        for title, text in sections.items():
            begun = time.monotonic()
            check = "around_" + title.lower().replace(" ", "_")
            checks.discard(check)
            with getattr(self, check, contextlib.nullcontext)():
                for step in page.steps_of(text, title):
                    self.follow(step)
            engine.say(f"   {title}: {time.monotonic() - begun:.0f} s")
        self.assertEqual(checks, set(), "these checks have lost their sections")
        self.assertEqual(self.laptop.volumes(), self.volumes_before)

    def follow(self, step):
        if step.output is None:
            for command in step.command.splitlines():
                printed, status = self.terminal.run(command, clones.COMMAND_S)
                self.assertEqual(status, 0, "\n".join([command, *printed]))
            return
        deadline = time.monotonic() + (SOON_S if step.soon else 0)
        while True:
            printed, status = self.terminal.run(step.command, clones.COMMAND_S)
            printed = [re.sub(r"\x1b\[[\d;]*m", "", line) for line in printed]
            if status == 0 and page.matches(step.output, printed, step.varies):
                return
            self.assertLess(time.monotonic(), deadline, "\n".join([f"{step.command}: status {status}", *printed]))

    def load(self):
        return clones.load(self.laptop.home / "henge-venv/bin/python", PROGRAM, self.clone)

    def check_ports(self):
        containers = self.containers()
        for number, node in enumerate(NODES):
            ports = [6379 + number, 7400 + 10 * number, 7402 + 10 * number]
            self.assertEqual(ports_of(containers[node]), [("127.0.0.1", port) for port in ports])
            self.assertIn("<html", fetch(ports[2], "/"))
            self.assertIn("members", json.loads(fetch(ports[2], "/api/v1/cluster")))

    @contextlib.contextmanager
    def around_start(self):
        yield
        self.check_ports()
        version = self.containers()["n1"]["Config"]["Labels"]["com.docker.compose.version"]
        self.assertEqual(version.startswith("1."), self.compose is clones.debian_compose, version)
        with self.assertRaisesRegex(urllib.error.HTTPError, "403") as refusal:
            fetch(7402, "/api/v1/key?key=greeting")
        refusal.exception.close()
        self.assertEqual(self.sh("git status --porcelain"), "")
        self.assertEqual((self.clone / "deploy/keys/client.key").stat().st_mode & 0o777, 0o600)
        seen = DOCKER.run("build", "--no-cache", "--rm", "-f", "-", ".", cwd=self.clone,
                          env={**os.environ, "DOCKER_BUILDKIT": "0"},
                          input=f"FROM {DOCKER.base_image()}\nCOPY deploy /deploy\nRUN ls -A /deploy\n").stdout.split()
        DOCKER.run("image", "rm", seen[-1])
        self.assertEqual({"cluster", "keys", ".env"} & set(seen), {"cluster"})

    @contextlib.contextmanager
    def around_kill_a_node(self):
        with self.load() as advance:
            yield
            for node in NODES[1:]:
                self.sh(f"deploy/cluster kill {node}")
                advance()
                self.assertEqual(self.sh("~/henge-venv/bin/python ~/hello.py"), "b'tea'\n")
                self.sh(f"deploy/cluster start {node} && deploy/cluster henge wait-converged --timeout 2m")
            self.sh("deploy/cluster restart n1 && deploy/cluster henge wait-converged --timeout 2m")
            advance()
        self.check_ports()
        starts = self.starts()
        self.sh("deploy/cluster up")
        self.assertEqual(self.starts(), starts, "a second `up` must restart no node")

    @contextlib.contextmanager
    def around_add_monitoring(self):
        sixth = self.containers()["more"]["Id"]
        yield
        self.assertEqual(self.containers()["more"]["Id"], sixth)

        def has_all_nodes():
            with contextlib.suppress(OSError):
                return len(json.loads(fetch(9090, "/api/v1/query?query=up%3D%3D1"))["data"]["result"]) == 6
        processes.wait_until(has_all_nodes, None, "Prometheus's view of six nodes", SOON_S, 0.5)
        self.assertTrue(self.containers()["grafana"]["State"]["Running"])

    @contextlib.contextmanager
    def around_stop_and_start(self):
        before = self.containers()
        yield
        after = self.containers()
        self.assertEqual({name: one["Id"] == before[name]["Id"] for name, one in after.items()},
                         dict.fromkeys(before, False))
        self.check_ports()
        self.assertRegex(self.sh("deploy/cluster henge status"), r"(?m)^more1 +serving .*\n(?s:.*)^6 of 6 members")
        self.assertNotIn("Rebuild", self.sh("deploy/cluster logs more"))

    @contextlib.contextmanager
    def around_upgrade(self):
        def images():
            return {one["Image"] for name, one in self.containers().items() if name in (*NODES, "more")}

        first, starts = images(), self.starts()
        self.laptop.release("LABEL release=next")
        with self.load() as advance:
            yield
            self.assertEqual(images(), first)
            self.assertEqual(set(self.starts().values()) & set(starts.values()), set())
            advance()
            starts = self.starts()
            self.laptop.release('CMD ["false"]')
            self.assertIn("doesn't start", self.refusal("git pull -q && deploy/cluster upgrade"))
            self.assertEqual({**self.starts(), "n1": None}, {**starts, "n1": None})
            advance()
            self.sh("deploy/cluster rollback && git reset -q --hard HEAD~")
            self.assertEqual(images(), first)

    @contextlib.contextmanager
    def around_back_up_and_restore(self):
        authority = (self.clone / "deploy/keys/clients-ca.crt").read_text()
        yield
        self.assertNotEqual((self.clone / "deploy/keys/clients-ca.crt").read_text(), authority)
        self.assertEqual(self.sh("~/henge-venv/bin/python ~/hello.py"), "b'tea'\n")
        self.assertNotIn("more", self.containers())
        self.await_doctor(5)
        self.assertIn("name a new file", self.refusal("deploy/cluster backup ~/monday.tar"))
        self.assertIn("is not from", self.refusal("deploy/cluster restore README.md"))
        # The first cut lies within the second header, where tar itself notices nothing.
        for size in (600, 20000):
            self.sh(f"head -c {size} ~/monday.tar >~/cut.tar")
            self.assertIn("is damaged: its end is missing", self.refusal("deploy/cluster restore ~/cut.tar"))
        self.sh("deploy/cluster restore ~/monday.tar --into default=monday")
        self.assertEqual(self.sh("deploy/cluster henge get -b monday greeting"), "hello")

    @contextlib.contextmanager
    def around_a_second_cluster(self):
        # The page's clone has no programs of this machine, so the image would compile them.
        hook = self.laptop.home / "hooks/post-checkout"
        hook.parent.mkdir()
        hook.write_text(f"#!/bin/sh\nmkdir build && cp -r {self.clone}/build/image build\n")
        hook.chmod(0o755)
        self.sh(f"git config --global core.hooksPath {hook.parent}")
        starts = self.starts()
        yield
        self.assertEqual(self.starts(), starts)
        self.assertEqual(self.sh("deploy/cluster henge get greeting --consistency all"), "hello")
        self.assertEqual(self.sh("~/henge-venv/bin/python ~/hello.py"), "b'tea'\n")

    @contextlib.contextmanager
    def around_delete_the_cluster(self):
        self.sh("deploy/cluster grow")
        yield
        self.assertEqual(self.containers(), {})
        self.assertFalse((self.clone / "deploy/keys").exists())


class Beside(Case):
    """What users do that the page doesn't show."""

    def spoil_line_ends(self):
        """As in a clone that git has checked out before it knew .gitattributes."""
        for path in (self.clone / "deploy").rglob("*"):
            if path.is_file() and not path.is_symlink() and path.name != "cluster" and path.parent.name != "lib":
                path.write_bytes(path.read_bytes().replace(b"\n", b"\r\n"))

    def build_alone(self, image):
        self.addCleanup(DOCKER.run, "image", "rm", "--no-prune", image, check=False)
        DOCKER.build(image, str(self.clone), "-f", str(self.clone / "deploy/Dockerfile"),
                     "--build-arg", "PROGRAMS=prebuilt")

    def claim_former_name(self):
        present = [*self.laptop.containers("deploy"), *(name for name in self.volumes_before if name[:7] == "deploy_")]
        self.assertEqual(present, [], "this test needs the name of a project that you have: deploy")
        self.addCleanup(self.laptop.remove, "deploy")

    def grow_alone(self, alone):
        self.sh(f"{alone} up --detach --scale more=1 more")

        def has_share():
            ring = self.laptop.run(f"{alone} run --rm -T client -o json ring", self.clone, check=False).stdout or "{}"
            return [member["owned_share"] > 0.3 for member in json.loads(ring).get("members", [])] == [True] * 6
        processes.wait_until(has_share, None, "the share of the sixth node", 3 * SOON_S)
        self.sh(f"{alone} run --rm -T client cluster wait --timeout 5m")

    def test_compose_alone_in_a_clone_with_crlf(self):
        self.claim_former_name()
        self.spoil_line_ends()
        self.build_alone("henge:guide-test")
        alone = f"HENGE_IMAGE=henge:guide-test {ALONE}"
        self.sh(f"{alone} up --detach")
        self.grow_alone(alone)
        self.await_doctor(6, f"{alone} run --rm -T client")
        self.sh(f"{alone} run --rm -T client put greeting hello && {alone} down")
        self.assertEqual(self.laptop.containers("deploy"), {})
        self.sh(f"{alone} up --detach --scale more=1")
        self.await_doctor(6, f"{alone} run --rm -T client")
        self.assertEqual(self.sh(f"{alone} run --rm -T client get greeting --consistency all"), "hello")
        self.sh(f"{alone} down")

        # Only volumes are left, and nothing tells whose they are.
        for command in "up", "down --volumes":
            self.assertIn("COMPOSE_PROJECT_NAME=deploy ", self.refusal(f"deploy/cluster {command}"))
        self.sh("COMPOSE_PROJECT_NAME=deploy deploy/cluster up")
        self.await_doctor(6)
        self.sh(f"{ALONE} down --volumes")
        self.assertEqual(self.laptop.containers("deploy"), {})
        self.assertEqual([name for name in self.laptop.volumes() if name.startswith("deploy_")], [])

    def test_a_cluster_of_release_0_6_is_upgraded_while_it_serves(self):
        self.claim_former_name()
        self.sh(f"git -C {series.TOP} -c core.autocrlf=false archive {RELEASE_0_6} deploy >~/former.tar")
        self.sh("rm -r deploy && umask 022 && tar -xf ~/former.tar")
        programs = Path(os.environ.get("FORMER_BUILD_FOLDER", clones.BUILD), "bin")
        self.sh(f"install --strip {programs}/henge {programs}/henged build/image && chmod -R a+rX build/image")
        self.build_alone("henge:guide-test")
        alone = f"HENGE_IMAGE=henge:guide-test {ALONE}"
        self.sh(f"{alone} up --detach")
        self.grow_alone(alone)
        self.sh(f"{alone} run --rm -T client put greeting hello --consistency all")
        sixth = self.laptop.containers("deploy")["more"]["Config"]["Hostname"]
        self.sh("git checkout -q . && rm -r build")
        self.laptop.add_programs(self.clone)

        other = self.laptop.clone("other")
        self.sh("deploy/cluster down --volumes", other)
        self.assertIn("belongs to", self.refusal("COMPOSE_PROJECT_NAME=deploy deploy/cluster down --volumes", other))
        self.assertIn("would be lost", self.refusal("deploy/cluster down"))
        log = self.enterContext(open(self.laptop.home / "upgrade.log", "w", encoding="utf-8"))
        with subprocess.Popen(["deploy/cluster", "henge", "import", "-"], cwd=self.clone, env=self.laptop.environment,
                              stdin=subprocess.PIPE, text=True) as writer, \
             subprocess.Popen(["deploy/cluster", "upgrade"], cwd=self.clone, env=self.laptop.environment,
                              stdout=log, stderr=log) as upgrade:
            count = 0
            while upgrade.poll() is None:
                print(json.dumps({"key": f"load-{count}", "value": "x"}), file=writer.stdin, flush=True)
                count += 1
                with contextlib.suppress(subprocess.TimeoutExpired):
                    upgrade.wait(0.02)
        self.assertEqual((upgrade.returncode, writer.returncode), (0, 0), processes.tail(log.name))
        self.sh("deploy/cluster down && deploy/cluster up")
        self.await_doctor(6)
        self.assertRegex(self.sh("deploy/cluster henge status"), rf"(?m)^{sixth} +serving")
        self.assertNotIn("Rebuild", self.sh("deploy/cluster logs more"))
        self.assertEqual(self.sh("deploy/cluster henge get greeting --consistency all"), "hello")
        self.assertEqual(len(self.sh("deploy/cluster henge scan --prefix load-").splitlines()), count)
        self.sh("deploy/cluster henge cluster upgrade finish")
        # Without the programs of 0.6, the former image has the present release, and may come back.
        if "FORMER_BUILD_FOLDER" in os.environ:
            self.assertIn("is finalized", self.refusal("deploy/cluster rollback"))

    def test_a_copy_gets_a_cluster_of_its_own_and_a_moved_clone_keeps_its_cluster(self):
        self.sh("deploy/cluster up && deploy/cluster henge put greeting hello")
        copy = Path(shutil.copytree(self.clone, self.laptop.home / "copy", symlinks=True))
        self.sh("deploy/cluster down --volumes", copy)
        moved = self.clone.rename(self.laptop.home / "moved")
        self.laptop.clone("first")
        self.assertIn("may belong", self.refusal("deploy/cluster down --volumes"))
        later = Path(shutil.copytree(moved, self.laptop.home / "later", symlinks=True))
        self.assertIn("may belong", self.refusal("deploy/cluster down --volumes", later))
        self.sh("deploy/cluster up", moved)
        self.assertEqual(self.sh("deploy/cluster henge get greeting --consistency all", moved), "hello")
        taken = self.settings(moved)["REDIS_PORT"]
        self.assertIn(f"the port {taken} of REDIS_PORT is taken", self.refusal(f"REDIS_PORT={taken} deploy/cluster up"))
        self.assertIn("must be the number of a port", self.refusal("HENGE_PORT=7400-7409 deploy/cluster up"))

    def test_a_paused_node_odd_file_names_and_a_volume_in_use(self):
        self.sh("deploy/cluster up && deploy/cluster henge put greeting hello && deploy/cluster pause n2")
        self.sh("deploy/cluster up")
        self.sh("echo mine >at-20:45.tar.part && deploy/cluster backup at-20:45.tar")
        self.assertEqual(self.sh("cat at-20:45.tar.part"), "mine\n")
        settings = self.settings()
        self.sh(f"docker create --name henge-guide-user -v {settings['COMPOSE_PROJECT_NAME']}_n1:/used "
                f"{settings['HENGE_IMAGE']} true")
        try:
            self.refusal("deploy/cluster down --volumes")
        finally:
            self.sh("docker rm --volumes henge-guide-user")
        self.sh("deploy/cluster down --volumes && deploy/cluster up && deploy/cluster restore at-20:45.tar")
        self.assertEqual(self.sh("deploy/cluster henge get greeting --consistency all"), "hello")

    def test_the_nodes_of_the_autoscaler_go_and_come_with_the_others(self):
        self.sh("sed -i s/nodes-min=5/nodes-min=6/ deploy/autoscale/compose.yml")
        self.spoil_line_ends()
        self.sh("deploy/cluster up --with autoscale --with outside")
        processes.wait_until(lambda: re.search(r"(?m)^n6 +\S+ +100 +[1-9]", self.sh("deploy/cluster henge ring")), None,
                             "the share of n6", 5 * SOON_S, 1)
        self.sh("deploy/cluster henge cluster wait --timeout 5m && deploy/cluster down")
        self.assertEqual(self.containers(), {})
        self.sh("deploy/cluster up --without autoscale")
        self.await_doctor(6)
        self.assertIn(("127.0.0.1", int(self.settings()["REDIS_CLUSTER_PORT_5"])), ports_of(self.containers()["n5"]))
        self.sh("deploy/cluster backup ~/six.tar && deploy/cluster down --volumes")
        self.assertEqual((self.containers(), self.laptop.volumes()), ({}, self.volumes_before))


class DebianGuideTest(Guide, unittest.TestCase):
    compose = staticmethod(clones.debian_compose)


class CurrentGuideTest(Guide, unittest.TestCase):
    compose = staticmethod(clones.current_compose)


class DebianBesideTest(Beside, unittest.TestCase):
    compose = staticmethod(clones.debian_compose)


class CurrentBesideTest(Beside, unittest.TestCase):
    compose = staticmethod(clones.current_compose)


if __name__ == "__main__":
    unittest.main(verbosity=2)
