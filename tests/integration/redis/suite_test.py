"""The tests of Redis 7.0, from Debian's source package, pass on three nodes. suite_skips.toml has the exceptions.

UNITS="type/hash scan" runs only some of its files. STRESS=1 adds the tests that take minutes.
"""

import concurrent.futures
import hashlib
import os
import re
import shutil
import subprocess
import tempfile
import tomllib
import unittest
from pathlib import Path

from redis_nodes import processes, three_nodes

# Each tuple is a sequence of Redis's test files. The sequences run in parallel, each on its own cluster, because each
# file empties all databases. No file that runs before pubsub in its sequence may let a key expire, because pubsub would
# then get an unexpected expiry event.
LANES = (("type/string", "type/incr"), ("type/hash", "bitfield"),
         ("bitops", "expire", "keyspace", "scan", "multi", "protocol", "auth"),
         ("type/set", "hyperloglog", "sort"), ("type/zset", "geo", "pubsub"),
         ("type/list", "type/list-2", "type/list-3"), ("type/stream", "type/stream-cgroups"))
# These files run after all others. Some of their scripts come near the limit on a script's work, and would get too
# little CPU to end in time beside the parallel tests of LANES.
AFTER_LANES = ("scripting",)
SLOW_TEST_MS = 5000
# A stress test waits for many thousand syncs, one after the other.
TEST_S = 3600 if os.environ.get("STRESS") else 300
ONLY = os.environ.get("UNITS", "").split()
SKIPS = [skip for skip in tomllib.loads(Path(__file__).with_name("suite_skips.toml").read_text())["skip"]
         if skip["kind"] != "stress" or not os.environ.get("STRESS")]
SKIPPED_TESTS = [name for skip in SKIPS for name in skip.get("tests", ())]
SKIPPED_TAGS = [tag for skip in SKIPS for tag in skip.get("tags", ())]


def fetch_source(folder):
    """Fetches Redis's source from the system's Debian mirrors. Uses its own lists, since deb-src may be missing."""
    mirrors = subprocess.check_output(["apt-get", "indextargets", "--no-release-info", "--format",
                                       "$(REPO_URI) $(RELEASE)", "Component: main"], text=True)
    lines = {f"deb-src {line} main\n" for line in mirrors.splitlines() if re.search(r" bookworm(-security)?$", line)}
    if not lines:
        raise processes.Failure("apt knows no mirror of Debian 12, which has the source of Redis 7.0")
    (folder / "sources.list").write_text("".join(sorted(lines)))
    (folder / "lists/partial").mkdir(parents=True)
    options = (f"Dir::Etc::SourceList={folder}/sources.list", "Dir::Etc::SourceParts=-", f"Dir::Cache={folder}",
               f"Dir::State::Lists={folder}/lists", "Acquire::Retries=3")
    for command in (["update"], ["source", "redis"]):
        done = subprocess.run(["apt-get", "-qq", *(f"-o{option}" for option in options), *command], cwd=folder,
                              check=False, capture_output=True, text=True)
        if done.returncode != 0:
            raise processes.Failure(f"apt-get {command[0]} failed:\n{done.stderr}")
    (tests,) = folder.glob("redis-7.0.*/tests")
    return tests


def edit(tests, name, old, new):
    text = (tests / name).read_bytes()
    if old.encode() not in text:
        raise processes.Failure(f"{name} of Redis's tests has changed: it lacks '{old}'")
    (tests / name).write_bytes(text.replace(old.encode(), new.encode()))


def keep_on_loopback(tests):
    """Patches Redis's probe for a free port, which would listen on all interfaces and on a second port."""
    edit(tests, "support/util.tcl", "-server 127.0.0.1", "-server ignored -myaddr 127.0.0.1")
    edit(tests, "support/util.tcl", "[expr $port+10000]", "0")
    for path in (tests / "test_helper.tcl", *tests.glob("support/*.tcl")):
        if re.search(rb"socket +-server(?!.*-myaddr 127\.0\.0\.1)", path.read_bytes()):
            raise processes.Failure(f"{path.name} of Redis's tests would listen beyond loopback")


class SuiteTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="henge-suite-")))
        cls.source = fetch_source(cls.folder)
        keep_on_loopback(cls.source)
        for skip in SKIPS:
            if "edit" in skip:
                edit(cls.source, *skip["edit"])
        (cls.folder / "skips").write_text("\n".join(SKIPPED_TESTS))

    def copy(self, name):
        return shutil.copytree(self.source, self.folder / name / "tests")

    def run_unit(self, tests, unit, port, own_port, *options):
        """Runs one file of Redis's tests. Their harness listens on `own_port`, which is 32 below its base port."""
        command = [processes.need_program("tclsh", "tcl"), "tests/test_helper.tcl", "--single", f"unit/{unit}",
                   "--host", "127.0.0.1", "--port", str(port), "--baseport", str(own_port + 32), "--clients", "1",
                   "--timeout", str(TEST_S), "--durable", "--ignore-encoding", "--ignore-digest", *options,
                   "--skipfile", self.folder / "skips", "--tags", " ".join(f"-{tag}" for tag in SKIPPED_TAGS)]
        log = tests.with_name(f"{Path(unit).name}.log")
        with log.open("wb") as output:
            run = subprocess.run(command, cwd=tests.parent, env={**os.environ, "TERM": "dumb"}, check=False,
                                 stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        run.stdout = log.read_text(errors="replace")
        return run

    def judge(self, unit, run):
        passed, by_name, by_tag = (run.stdout.count(f"\n[{word}]: ") for word in ("ok", "skip", "ignore"))
        print(f"{unit}: {passed} passed, {by_name} skipped by name, {by_tag} tests or blocks by tag", flush=True)
        for name, ms in re.findall(r"(?m)^\[ok\]: (.*) \((\d+) ms\)$", run.stdout):
            if int(ms) > SLOW_TEST_MS:
                print(f"  {int(ms) // 1000} s: {name}")
        with self.subTest(unit):
            self.assertEqual(run.returncode, 0, re.sub(r"(?m)^\[(ok|skip|ignore)\].*\n", "", run.stdout))
            self.assertGreater(passed, 0)

    def run_lane(self, units, nodes, own_port):
        tests = self.copy(tempfile.mkdtemp(dir=self.folder))
        # Enables Redis's block of tests for a server without a password.
        edit(tests, "unit/auth.tcl", '"auth external:skip"}}', "auth}}")
        return {unit: self.run_unit(tests, unit, nodes.resp_port(i % nodes.size), own_port)
                for i, unit in enumerate(units) if not ONLY or unit in ONLY}

    def test_units(self):
        wanted = [units for units in LANES if not ONLY or set(units) & set(ONLY)] or [()]
        clusters = [self.enterContext(three_nodes()) for _ in wanted]
        with concurrent.futures.ThreadPoolExecutor(len(wanted)) as pool:
            lanes = pool.map(self.run_lane, wanted, clusters, processes.free_ports(len(wanted)))
            runs = {unit: run for lane in lanes for unit, run in lane.items()}
        runs |= self.run_lane(AFTER_LANES, clusters[0], *processes.free_ports(1))
        for unit, run in runs.items():
            self.judge(unit, run)
        for nodes in clusters:
            nodes.check()
        if not ONLY:
            skipped = re.findall(r"(?m)^\[skip\]: (.*)", "".join(run.stdout for run in runs.values()))
            unused = [entry for entry in SKIPPED_TESTS
                      if not any(re.search(entry[1:], name) if entry[0] == "/" else entry == name for name in skipped)]
            self.assertEqual(unused, [], "entries of the skip list that match no test")

    def test_auth_with_a_token_for_its_password(self):
        tests = self.copy("password")
        edit(tests, "unit/auth.tcl", '"auth external:skip"} overrides {requirepass foobar}', "auth}")
        for command in ("r flushall", "r function flush"):  # The harness would send these commands before AUTH.
            edit(tests, "support/server.tcl", command, "")
        access = self.folder / "access.toml"
        digest = hashlib.sha256(b"foobar").hexdigest()
        access.write_text(f'[suite]\ntokens = ["sha256:{digest}"]\nbuckets = {{ "*" = "admin" }}\n')
        token = self.folder / "token"
        token.touch(0o600)
        token.write_text("foobar")
        with three_nodes("--access-file", str(access), token_file=token) as nodes:
            self.judge("auth", self.run_unit(tests, "auth", nodes.resp_port(0), *processes.free_ports(1), "--singledb"))

    def test_each_skip_has_a_reason(self):
        for skip in SKIPS:
            self.assertIn(skip["kind"], ("debugging", "replication", "encodings", "limits", "changed", "stress"))
            self.assertTrue(skip["reason"])


if __name__ == "__main__":
    unittest.main()
