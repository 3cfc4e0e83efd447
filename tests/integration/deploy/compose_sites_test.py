"""The services of docker-compose.sites.yml as processes of this machine, with their own settings and scripts.

A folder stands for each volume, and a port of the loopback interface for each port of a container.
"""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import series
import yaml

sys.path.insert(0, os.path.join(series.TOP, "scripts"))
from perf import processes

PROGRAMS = os.path.join(os.environ.get("BUILD_FOLDER", os.path.join(series.TOP, "build")), "bin")
DEPLOY = Path(series.TOP, "deploy")
NODES = [f"{site}{number}" for site in ("east", "west") for number in (1, 2, 3)]
PORTS = (6379, 7400, 7401, 7402, 7403)
SCRIPTS = ("prepare", "make-certificates", "link-sites", "chaos", "join", "autoscale/scale-container")
WAIT_S = 120


class ComposeSitesTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.services = yaml.safe_load(subprocess.check_output(
            [processes.need_program("docker-compose", "docker-compose"), "--file", DEPLOY / "docker-compose.sites.yml",
             "--profile", "client", "config"]))["services"]
        free = iter(processes.free_ports(len(NODES) * len(PORTS)))
        self.addresses = {f"{node}:{port}": f"127.0.0.1:{next(free)}" for node in NODES for port in PORTS}
        (self.folder / "bin").mkdir()
        for program in ("chown", "sync"):  # Stubs: chown needs root, and sync would flush a disk that others share.
            (self.folder / "bin" / program).symlink_to("/bin/true")

    def command(self, name, *arguments):
        service, root = self.services[name], self.folder / "roots" / name
        mounts = [volume.split(":")[:2] for volume in service["volumes"]]
        tops = "|".join({target.split("/")[1] for _, target in mounts} | {"files", "members"})

        def moved(text):
            text = re.sub(rf"(?<![\w/])/(?:{tops})(?![\w-])", lambda path: f"{root}{path[0]}", text)
            return re.sub(r"\w+:\d{4}\b", lambda address: self.addresses.get(address[0], address[0]),
                          text.replace("0.0.0.0", name))

        for source, target in mounts:
            place = root / target[1:]
            place.parent.mkdir(parents=True, exist_ok=True)
            if source.startswith("/"):
                (place / "autoscale").mkdir(parents=True, exist_ok=True)
                for script in SCRIPTS:
                    (place / script).write_text(moved(Path(source, script).read_text()))
            elif not place.exists():
                (self.folder / source).mkdir(exist_ok=True)
                place.symlink_to(self.folder / source)
        if name == "link":  # The copies in its volume have the paths of the service that has made them.
            (root / "scripts/link-sites").write_text(moved((DEPLOY / "link-sites").read_text()))
        of_image = re.findall(r"(HENGE_\w+)=(\S+)", (DEPLOY / "Dockerfile").read_text().split("\nENV ")[1])
        settings = {**dict(of_image if name in NODES else ()), **service["environment"]}
        words = [*service.get("entrypoint", ()), *(arguments or service.get("command", ["henged"]))]
        return ["env", f"PATH={self.folder}/bin:{PROGRAMS}:{os.environ['PATH']}", f"TMPDIR={self.folder}",
                *(f"{key}={moved(value)}" for key, value in settings.items()),
                *(moved(word.replace("$$", "$")) for word in words)]

    def attempt(self, name, *arguments):
        return subprocess.run(self.command(name, *arguments), capture_output=True, text=True, check=False,
                              env=processes.environment(), timeout=WAIT_S)

    def output(self, name, *arguments):
        done = self.attempt(name, *arguments)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_the_sites_link_with_their_own_authorities_and_share_the_buckets(self):
        for site in "east", "west":
            self.output(f"{site}-certificates")
        for authority, count in ("clients-ca", 2), ("peers-ca", 2), ("sites-ca", 1):
            self.assertEqual(len({(self.folder / f"{node}-keys/{authority}.crt").read_text() for node in NODES}), count)
        self.assertEqual([path.name for path in self.folder.glob("*-client-keys/*.key")], 2 * ["client.key"])
        nodes = processes.Processes()
        self.addCleanup(nodes.stop, 0)
        for node in NODES:
            nodes.start(self.command(node), self.folder / f"{node}.log")
        for site in "east", "west":
            processes.wait_until(lambda site=site: self.attempt(site, "wait-converged").returncode == 0,
                                 nodes, site, WAIT_S)
        self.assertIn("added the site 'west'", self.output("link"))
        self.assertEqual(self.output("link"), "")
        for site in "east", "west":
            self.output(site, "redis", "incr", "visits")
        self.output("east", "put", "-b", "carts", "cart", "tea")
        self.output("east", "site", "wait")
        self.assertEqual(self.output("west", "redis", "get", "visits", "-o", "raw").strip(), "2")
        self.assertEqual(self.output("west", "get", "-b", "carts", "cart"), "tea")
        self.assertRegex(self.output("west"), r"east +member +up ")


if __name__ == "__main__":
    unittest.main()
