"""The commands on sites, on real nodes: a site's life from its join to its removal, bad input, and the demo."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
PROGRAMS = Path(os.environ.get("BUILD_FOLDER", TOP / "build"), "bin")
sys.path.insert(0, str(TOP / "scripts"))
from perf import processes  # noqa: E402
from perf.redis_connection import Connection  # noqa: E402

ERROR, USAGE, NOT_FOUND, UNAVAILABLE = 1, 2, 3, 4
WAIT_S = 120


class Operator:
    """Runs `henge` on one cluster."""

    def __init__(self, endpoints, folder):
        self.endpoints, self.folder = endpoints, folder

    def attempt(self, line, text=""):
        return subprocess.run([PROGRAMS / "henge", "-e", self.endpoints, *line.split()], input=text, text=True,
                              capture_output=True, check=False, timeout=WAIT_S,
                              env={**processes.environment(), "TMPDIR": str(self.folder)})

    def __call__(self, line, text=""):
        done = self.attempt(line, text)
        if done.returncode != 0:
            raise AssertionError(f"henge {line} ended with status {done.returncode}:\n{done.stderr}")
        return done.stdout

    def view(self):
        return json.loads(self("site status -o json"))

    def site(self, name):
        return next(site for site in self.view()["sites"] if site["name"] == name)

    def await_that(self, what, ready):
        processes.wait_until(ready, None, what, WAIT_S, 0.2)

    def await_buckets(self, *names):
        self.await_that(f"the copy of {names}", lambda: set(names) <= {
            bucket["name"] for bucket in self.view()["buckets"] if not bucket["loading"]})

    def layout(self):
        """Returns the sites and buckets, which a refused command must leave unchanged."""
        view = self.view()
        return (view["self"], [(site["name"], site["id"], site["state"]) for site in view["sites"]],
                [(one["name"], one["id"], "shared" in one) for one in json.loads(self("bucket list -o json"))])


class Node(Operator):
    """A cluster of one node."""

    def __init__(self, folder, children, ports, flags=()):
        self.flags = flags
        self.client, self.peer, self.admin, self.link = (f"127.0.0.1:{port}" for port in ports)
        super().__init__(self.client, folder)
        self.children, self.disk = children, folder / "data"
        (folder / "backups").mkdir(parents=True)
        self.start()

    def start(self):
        ready = self.folder / "ready"
        ready.unlink(missing_ok=True)
        self.process = self.children.start(
            [str(PROGRAMS / "henged"), f"--data-dir={self.disk}", f"--client-listen={self.client}",
             f"--peer-listen={self.peer}", f"--admin-listen={self.admin}", f"--site-listen={self.link}",
             "--resp-listen=127.0.0.1:0", f"--backup-dir={self.folder / 'backups'}", f"--ready-file={ready}",
             *self.flags],
            self.folder / "log")
        processes.wait_until(ready.exists, self.children, "the node", WAIT_S)

    def redis(self):
        ready = dict(line.split("=") for line in (self.folder / "ready").read_text().split())
        return Connection(int(ready["resp"].split(":")[1]))

    def kill(self):
        self.process.kill()
        self.children.forget(self.process)


class TwoSitesCase(unittest.TestCase):
    def setUp(self):
        folder, children = Path(self.enterContext(tempfile.TemporaryDirectory())), processes.Processes()
        self.addCleanup(children.stop, 0)
        ports = processes.free_ports(8)
        self.east, self.west = Node(folder / "east", children, ports[:4]), Node(folder / "west", children, ports[4:])
        self.add_west = f"site add west --at {self.west.client}"
        self.east(f"site init east --address {self.east.link}")

    def refuses(self, node, line, words):
        before = self.east.layout(), self.west.layout()
        done = node.attempt(line)
        self.assertNotEqual(done.returncode, 0, line)
        self.assertRegex(done.stderr, words)
        self.assertEqual((self.east.layout(), self.west.layout()), before, line)


class CommandsTest(TwoSitesCase):
    def test_a_site_joins_takes_over_and_leaves(self):
        east, west = self.east, self.west
        east("bucket create carts")
        east("import -b carts", "".join(json.dumps({"key": f"k{i}", "value": "v"}) + "\n" for i in range(200)))
        self.assertIn("all sites write; home east", east("bucket share carts"))
        east("bucket create jobs --kind typed --shared")
        self.assertIn("added the site 'west'; it serves", east(self.add_west))
        self.assertEqual(len(west("scan -b carts -o raw").split()), 200)

        east("site pause west")
        east("redis -b jobs rpush queue first second")
        self.assertEqual(east.attempt("site wait --timeout 1s").returncode, UNAVAILABLE)
        east("site resume west")
        self.assertIn("west has all writes", east("site wait"))
        self.assertIn("READONLY", west.attempt("redis -b jobs lpop queue").stderr)
        self.assertEqual(east("bucket home jobs west"), "the home of 'jobs' is west now\n")
        self.assertEqual(west("redis -b jobs lpop queue -o raw").strip(), "first")
        verified, = json.loads(east("site verify -o json"))["sites"]
        self.assertGreaterEqual(verified["compared"], 200)
        self.assertEqual(verified["differed"], 0)

        west("put -b carts last words")
        east("site remove west")
        self.assertEqual(east("get -b carts last"), "words")
        west.await_that("the end of the site", lambda: west.view()["removed_as"] == "west")
        self.assertEqual(west("get -b carts k7"), "v")
        self.refuses(east, self.add_west, "carts|jobs")

    def test_bad_input_changes_nothing(self):
        east, west = self.east, self.west
        self.refuses(east, f"site add west --at {east.client}", "its own peer")
        self.refuses(east, f"{self.add_west} --address {east.link}", "address")
        self.refuses(east, f"site add east --at {west.client}", "east")
        self.refuses(west, "bucket create carts --shared", "no site")
        east("bucket create carts --shared")
        west("bucket create carts")
        west("put -b carts k v")
        self.refuses(east, self.add_west, "carts")
        west("bucket drop carts --yes")
        east(self.add_west)
        for name, options, words in (("pages", "--kind cache --max-memory 1MiB", "cache"),
                                     ("locks", "--kind linearizable", "linearizable")):
            self.refuses(east, f"bucket create {name} {options} --shared", words)
            east(f"bucket create {name} {options}")
            self.refuses(east, f"bucket share {name}", words)
        west("bucket create web")
        west("put -b web k v")
        self.refuses(east, "bucket create web --kind typed --shared", "west.*web|web.*west")
        self.refuses(east, "bucket create jobs --kind typed --mode strict --shared --writers all", "strict")
        self.refuses(east, "bucket home carts south --force", "south")

        west.kill()
        east("site remove west --force --yes")
        west.start()
        west.await_that("the news of the removal", lambda: west.view()["removed_as"] == "west")
        west("put -b carts late write")
        self.refuses(east, self.add_west, "carts")
        self.assertEqual(east.attempt("get -b carts late").returncode, NOT_FOUND)


class NeighboursTest(TwoSitesCase):
    def test_a_rebuilt_site_restores_its_local_buckets_and_leaves_the_shared_ones(self):
        east, west = self.east, self.west
        east("bucket create carts --shared")
        east(self.add_west)
        west("bucket create own")
        for bucket in "own", "carts":
            west(f"put -b {bucket} k old")
        west("backup create night")
        west("delete -b carts k")
        west("backup restore night --merge")
        west("site wait")
        west.kill()
        east("site remove west --force --yes")
        shutil.rmtree(west.disk)
        west.start()
        east(self.add_west)
        self.refuses(west, "backup restore night --into carts", "carts is shared")
        self.assertIn("left out: bucket carts is shared", west.attempt("backup restore night").stderr)
        self.assertEqual(west("get -b own k"), "old")
        for node in east, west:
            self.assertEqual(node.attempt("get -b carts k").returncode, NOT_FOUND)

    def test_a_redis_number_displaces_no_data_and_the_home_tells_of_expired_keys(self):
        east, west = self.east, self.west
        east("bucket create web --kind typed --shared")
        east(self.add_west)
        with west.redis() as client:
            self.assertEqual(client.pipeline([("SELECT", 3), ("SET", "k", "v")]), [b"+OK\r\n"] * 2)
        west.await_that("the count of the key", lambda: any(
            keys["live"] for keys in json.loads(west("status -o json"))["keys"]))
        self.refuses(east, "bucket set web --redis-db 3", "west.*has data")
        east("bucket set web --redis-db 5")
        west.await_that("the number", lambda: json.loads(west("bucket show web -o json")).get("redis_db") == 5)
        with east.redis() as listener, west.redis() as client:
            listener.call("CONFIG", "SET", "notify-keyspace-events", "Ex")
            listener.call("SUBSCRIBE", "__keyevent@5__:expired")
            client.pipeline([("SELECT", 5), ("SET", "session", "v", "PX", 300)])
            west.await_that("the expiry", lambda: client.call("EXISTS", "session") == b":0\r\n")
            self.assertIn(b"session", listener.read())


class OldDisksTest(TwoSitesCase):
    def test_a_site_from_old_disks_brings_no_erased_key_back(self):
        east, west = self.east, self.west
        east("bucket create carts --shared")
        east(self.add_west)
        east("put -b carts doomed v")
        east("site wait")
        west.kill()
        shutil.copytree(west.disk, west.folder / "copy")
        west.start()
        east("delete -b carts doomed")
        for node in east, west:
            node.await_that("the erasure", lambda node=node: not any(
                keys["records"] for keys in json.loads(node("status -o json"))["keys"]))
        west.kill()
        shutil.rmtree(west.disk)
        (west.folder / "copy").rename(west.disk)
        west.start()
        self.assertEqual(west("get -b carts doomed"), "v")
        east.await_that("the state behind", lambda: east.site("west")["state"] == "behind")
        self.assertIn("west runs on old disks", east.attempt("site wait").stderr)
        self.assertIn("west runs on old disks", west.attempt("site verify").stderr)
        east("site remove west --force --yes")
        west.kill()
        shutil.rmtree(west.disk)
        west.start()
        east(self.add_west)
        for node in east, west:
            self.assertEqual(node.attempt("get -b carts doomed").returncode, NOT_FOUND)


class ManualTest(unittest.TestCase):
    """Runs the commands of docs/guide/sites.md unchanged, except for the addresses."""

    def blocks(self, heading):
        section = (TOP / "docs/guide/sites.md").read_text().split(f"## {heading}\n")[1].split("\n## ")[0]
        return section.split("```")[1::2]

    def follow(self, commands, at=None):
        for letter, node in self.nodes.items():
            commands = re.sub(rf"{letter}1\.example\.org:7403\S*", node.link, commands)
            commands = re.sub(rf"{letter}1\.example\.org:7400\S*", node.client, commands)
        environment = {**processes.environment(), "PATH": f"{PROGRAMS}:{os.environ['PATH']}"}
        if at:
            environment["HENGE_ENDPOINTS"] = at.client
        subprocess.run(["bash", "-eo", "pipefail", "-c", commands], check=True, cwd=self.folder, env=environment,
                       stdin=subprocess.DEVNULL, timeout=WAIT_S)

    def test_from_the_certificates_to_the_return_of_a_removed_site(self):
        self.folder, children = Path(self.enterContext(tempfile.TemporaryDirectory())), processes.Processes()
        self.addCleanup(children.stop, 0)
        self.nodes = {}
        certificates, setup = self.blocks("Set it up")
        self.follow(certificates.split("henged")[0])
        for name in "east", "west":
            flags = [f"{flag}={self.folder / path.replace('east', name)}"
                     for flag, path in re.findall(r"(--tls-\S+) (\S+)", certificates)]
            self.nodes[name[0]] = Node(self.folder / name, children, processes.free_ports(4), flags)
        east, west = self.nodes.values()
        east("--escaped put a\\x20key value")
        self.follow(setup, east)

        with east.redis() as redis:
            redis.call("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('seven', function() return 7 end)")
        advice = "henge bucket share redis-functions"
        self.assertIn(advice, east.attempt("site status").stderr)
        self.assertIn(advice, east.attempt("doctor").stdout)
        self.follow(advice, east)
        self.assertNotIn(advice, east.attempt("doctor").stdout)
        west.await_buckets("redis-functions", "default", "web")

        east.kill()
        self.follow(*self.blocks("Fail over"), west)
        with west.redis() as redis:
            self.assertEqual(redis.call("FCALL", "seven", 0), b":7\r\n")
        east.start()
        east.await_that("the news of its removal", lambda: east.view()["removed_as"] == "east")
        examined = east.attempt("doctor")
        self.assertNotEqual(examined.returncode, 0)
        self.assertIn("was removed as the site 'east'", examined.stdout)
        self.follow(*self.blocks("Fail back"), east)
        self.assertEqual(east("--escaped get a\\x20key"), "value")


class DemoTest(unittest.TestCase):
    def test_both_sides_of_a_cut_count_and_a_killed_site_is_replaced(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        demo = self.enterContext(subprocess.Popen(
            [PROGRAMS / "henge", "demo", "--sites", "2", "--nodes", "1", "-o", "json"], stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, text=True, env={**processes.environment(), "TMPDIR": folder}))
        self.addCleanup(demo.terminate)
        text = ""
        while not text.endswith("\n}\n"):
            text += demo.stdout.readline() or self.fail("the demo has ended")
        east, west = (Operator(site["endpoints"], folder) for site in json.loads(text)["sites"])
        self.assertGreaterEqual(east.site("west")["round_trip_us"], 160_000)
        for order, words in (("partition east n2", "only sites, or only nodes"), ("slow n1 n2", "different sites"),
                             ("partition east,west", "on one side")):
            self.assertIn(words, east.attempt(f"chaos {order}").stderr)
        cut = json.loads(east("chaos partition east west -o json"))
        self.assertEqual([site["blocked_to"] for site in cut["sites"]], [["west"], ["east"]])
        for site, item in (east, "tea"), (west, "milk"):
            site(f"put -b carts cart {item}")
            site("redis incr visits")
        self.assertEqual(east.attempt("site wait --timeout 2s").returncode, UNAVAILABLE)
        east("chaos heal")
        east("site wait")
        self.assertEqual(west("redis get visits -o raw").strip(), "2")
        self.assertRegex(west("get -b carts cart -o json"), "(?s)tea.*milk|milk.*tea")
        east("redis rpush queue job")
        east("site wait")
        self.assertEqual([node["state"] for node in json.loads(west("chaos kill east -o json"))["nodes"]],
                         ["down", "running"])
        self.assertIn("west may lack the writes that east has acknowledged after", west("bucket home web west --force"))
        self.assertEqual(west("redis lpop queue -o raw").strip(), "job")


if __name__ == "__main__":
    unittest.main()
