"""Third-party clients and libraries, unchanged, against three nodes.

Each program in clients/ gets the ports of the nodes, and reports a failure by its exit status. With `plain` it uses an
unconfigured database, and with `cluster` a spread bucket. The programs' packages are kept in the build directory. They
need Node.js 26, Go 1.27, Java 25 and Maven.
"""

import itertools
import shutil
import socket
import subprocess
import sys
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from redis_nodes import BUILD, INSTALL_S, TIMEOUT_S, Connection, processes, run, three_nodes

FOLDER = Path(BUILD, "redis-clients")
PYTHON = str(FOLDER / "python/venv/bin/python")
# For each program, the commands that install it, followed by the command that runs it.
STEPS = {
    "python": [[sys.executable, "-m", "venv", "venv"],
               [PYTHON, "-m", "pip", "install", "--quiet", "--no-compile", "-r", "requirements.txt"],
               [PYTHON, "check.py"]],
    # The package is only unpacked, because installing it would start a service.
    "exporter": [["sh", "-c", "rm -f *.deb && apt-get download prometheus-redis-exporter && dpkg -x *.deb ."],
                 ["usr/bin/prometheus-redis-exporter"]],
    "node": [["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts"], ["node", "check.mjs"]],
    "go": [["env", "CGO_ENABLED=0", "go", "build", "-mod=mod", "-buildvcs=false", "-gcflags=all=-N -l -dwarf=false"],
           ["./check"]],
    "java": [["mvn", "--batch-mode", "--quiet", "dependency:build-classpath", "-Dmdep.outputFile=classpath"],
             ["java", "-XX:TieredStopAtLevel=1", "-cp", "@classpath", "Check.java"]],
}


def install(language):
    (FOLDER / language).mkdir(exist_ok=True)
    for step in STEPS[language][:-1]:
        run(*step, cwd=FOLDER / language, timeout=INSTALL_S)


def setUpModule():
    for program, release in (("npm", "Node.js 26"), ("go", "Go 1.27"), ("mvn", "Java 25 and Maven 3.10")):
        processes.need_toolchain(program, release)
    processes.need_program("redis-cli", "redis-tools")
    shutil.copytree(Path(__file__).with_name("clients"), FOLDER, dirs_exist_ok=True)
    with ThreadPoolExecutor(len(STEPS)) as pool:
        list(pool.map(install, STEPS))


class PlainTest(unittest.TestCase):
    mode = "plain"
    benchmark_flags = ()

    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(three_nodes())

    def check(self, language):
        run(*STEPS[language][-1], self.mode, *self.nodes.resp_ports, cwd=FOLDER / language)

    def tool(self, name, node, *arguments, **options):
        return run(name, "-h", "127.0.0.1", "-p", self.nodes.resp_port(node), *arguments, **options)

    def test_python(self):
        self.check("python")

    def test_node(self):
        self.check("node")

    def test_go(self):
        self.check("go")

    def test_java(self):
        self.check("java")

    def test_redis_cli(self):
        loaded = self.tool("redis-cli", 0, "--pipe", input="".join(f"HSET cli:{i} f {i}\r\n" for i in range(100)))
        self.assertIn("errors: 0, replies: 100", loaded)
        self.assertEqual(self.tool("redis-cli", 1, "-c", "--json", "HGETALL", "cli:7"), '{"f":"7"}\n')
        self.assertEqual(set(self.tool("redis-cli", 2, "--scan", "--pattern", "cli:*").split()),
                         {f"cli:{i}" for i in range(100)})
        self.assertIn("CLIENT SETNAME name", self.tool("redis-cli", 0, "CLIENT", "HELP"))

    def test_redis_exporter(self):
        self.tool("redis-cli", 0, "SET", "exported", 1)
        port, exporter = processes.free_ports(1)[0], processes.Processes()
        self.addCleanup(exporter.stop)
        exporter.start([*STEPS["exporter"][-1], f"-redis.addr=redis://127.0.0.1:{self.nodes.resp_port(0)}",
                        f"-web.listen-address=127.0.0.1:{port}"], Path(self.nodes.folder, "exporter.log"),
                       cwd=FOLDER / "exporter")

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0
        processes.wait_until(listens, exporter, "redis_exporter")
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=TIMEOUT_S) as page:
            metrics = page.read().decode()
        for name in ("up", 'commands_total{cmd="set"}', "memory_used_bytes", "config_maxclients"):
            self.assertRegex(metrics, f"(?m)^redis_{name} [1-9]")

    def test_redis_benchmark(self):
        output = self.tool("redis-benchmark", 0, *self.benchmark_flags, "-n", 960, "-c", 6, "-P", 16, "-q",
                           "-t", "ping,set,get,incr,hset,mset")
        self.assertEqual(output.count("requests per second"), 7, output)
        self.assertNotRegex(output, "(?i)warning|error")


class ClusterTest(PlainTest):
    mode = "cluster"
    benchmark_flags = ("--cluster",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.nodes.run(["bucket", "create", "wide", "--kind", "typed", "--placement", "spread", "--redis-db", "0"],
                      TIMEOUT_S)
        nodes = [cls.enterClassContext(Connection(port)) for port in cls.nodes.resp_ports]
        cls.nodes.await_that("the bucket", lambda: all(b"cluster_enabled:1" in node.call("INFO") for node in nodes),
                             TIMEOUT_S)


class OldMapTest(unittest.TestCase):
    def test_clients_that_came_while_a_node_was_away_list_and_flush_all_keys(self) -> None:
        java = [*STEPS["java"][-1][:-1], "Listing.java"]
        programs = [("python", [PYTHON, "listing.py"]), ("java", [*java, "jedis"]), ("java", [*java, "lettuce"]),
                    ("node", ["node", "listing.mjs", "ioredis"]), ("node", ["node", "listing.mjs", "node-redis"])]
        nodes = self.enterContext(three_nodes("--resp-cluster-listen", "127.0.0.1:0"))
        nodes.change_bucket("create wide --kind typed --placement spread --redis-db 0")
        nodes.kill(2)
        clients = []
        for language, program in programs:
            clients.append(self.enterContext(subprocess.Popen(
                [*program, str(nodes.port(0, "resp_cluster"))], cwd=FOLDER / language, stdin=subprocess.PIPE,
                stdout=subprocess.PIPE, text=True)))
            self.assertEqual(clients[-1].stdout.readline(), "2\n")
        nodes.bring_back(2)
        plain = [self.enterContext(Connection(port)) for port in nodes.resp_ports]
        nodes.await_that("the new map",
                         lambda: all(one.call("CLUSTER", "NODES").count(b"master") == 3 for one in plain), TIMEOUT_S)
        for client in clients:
            with self.subTest(client.args[-2]):
                plain[0].call("MSET", *(word for i in range(300) for word in (f"key:{i}", "1")))
                counts, _ = client.communicate("\n", timeout=TIMEOUT_S)
                self.assertEqual((counts, plain[0].call("DBSIZE")), ("300 300 300\n", b":0\r\n"))


class SentinelTest(unittest.TestCase):
    def test_clients_move_on_when_their_node_dies(self):
        programs = {"python": [PYTHON, "sentinel.py"], "node": ["node", "sentinel.mjs"],
                    "go": ["env", "CGO_ENABLED=0", "go", "run", "-mod=mod", "-gcflags=all=-N -l -dwarf=false",
                           "./sentinel"]}
        nodes = self.enterContext(three_nodes("--resp-sentinel-listen", "127.0.0.1:0"))
        for (language, program), kind in itertools.product(programs.items(), ("resp_sentinel", "resp")):
            ports = [nodes.port(i, kind) for i in range(nodes.size)]
            with self.subTest((language, kind)), subprocess.Popen([*program, *map(str, ports)], cwd=FOLDER / language,
                                                          stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                                          text=True) as client:
                self.assertEqual(client.stdout.readline(), "connected\n")
                with Connection(ports[0]) as sentinel:
                    address = sentinel.call("SENTINEL", "get-master-addr-by-name", "mymaster")
                master = nodes.resp_ports.index(int(address.split()[-1]))
                nodes.kill(master)
                client.communicate("\n", timeout=TIMEOUT_S)
                nodes.bring_back(master)
                self.assertEqual(client.returncode, 0)


if __name__ == "__main__":
    unittest.main()
