"""Redis databases come back into a cluster that clients use already, from a backup or an export of all buckets."""

import subprocess
import tempfile
import unittest

from wire import Client, RedisNodes, encode

# isort: split
import busy_keys

BUCKETS = ("app --kind typed --mode strict --redis-db 0", "redis-1 --kind typed --placement spread --redis-db 1",
           "locks --kind linearizable --redis-db 2", "pages --kind cache --max-memory 2MiB --redis-db 4")
STORED = range(4)  # Database 3 has no line in BUCKETS, because its first use creates it.


def henge(nodes, line, text=""):
    return subprocess.run(nodes.henge_command(*line.split()), input=text, capture_output=True, text=True, check=False)


class RestoreTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.settings = ("--backup-dir", cls.enterClassContext(tempfile.TemporaryDirectory()))
        with tempfile.TemporaryDirectory() as folder, RedisNodes(folder, cls.settings, size=1) as nodes:
            for line in BUCKETS:
                henge(nodes, f"bucket create {line}").check_returncode()
            client = Client(nodes.resp_port(0))
            client.lines("CONFIG SET notify-keyspace-events Ex", "RPUSH jobs first")
            for number in STORED:
                client.lines(f"SELECT {number}", f"SET k v{number}")
            client.close()
            henge(nodes, "backup create one").check_returncode()
            cls.exported = henge(nodes, "export --all-buckets").stdout

    def start(self, size=1):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.nodes = self.enterContext(RedisNodes(folder, self.settings, size=size))
        self.client = Client(self.nodes.resp_port(0))
        self.addCleanup(self.client.close)

    def values(self):
        return [self.client.lines(f"SELECT {number}", "GET k")[1] for number in STORED]

    def assert_brings_all(self, line):
        self.assertEqual(self.values(), [None] * len(STORED))
        self.client.lines("SET k probe", "DEL k", "SELECT 4", "GET k")
        worker = Client(self.nodes.resp_ports[-1])
        self.addCleanup(worker.close)
        worker.send(encode("BRPOP", "jobs", 0))
        with busy_keys.repeated(self.nodes.resp_ports[-1], "GET", "k"):
            done = henge(self.nodes, line, self.exported)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.values(), [f"v{number}" for number in STORED])
        self.assertEqual(self.client("CONFIG", "GET", "notify-keyspace-events")[1], "xE")
        self.assertEqual(worker.read(), ["jobs", "first"])
        self.assertNotRegex(henge(self.nodes, "bucket list").stdout, "displaced|redis-0")

    def test_empty_databases_give_way_to_a_restore(self):
        self.start(size=3)
        self.assert_brings_all("backup restore one")
        self.assertEqual(self.client.lines("SELECT 4", "CONFIG GET maxmemory")[1][1], str(2 << 20))

    def test_empty_databases_give_way_to_an_import(self):
        self.start()
        self.assert_brings_all("import")

    def test_a_bucket_restored_into_an_empty_database_gets_its_number(self):
        self.start()
        self.client("GET", "k")
        self.assertEqual(henge(self.nodes, "backup restore one --into redis-1=redis-0").returncode, 0)
        self.assertEqual(self.client("GET", "k"), "v1")

    def test_a_database_with_a_key_stays_and_the_command_fails(self):
        self.start()
        self.client("SET", "k", "mine")
        buckets = henge(self.nodes, "bucket list").stdout
        done = henge(self.nodes, "backup restore one")
        self.assertTrue(done.returncode != 0 and "bucket set redis-0 --redis-db none" in done.stderr, done)
        self.assertEqual(henge(self.nodes, "bucket list").stdout, buckets)
        done = henge(self.nodes, "import", self.exported)
        self.assertTrue(done.returncode == 1 and "clients don't see its keys" in done.stderr, done)
        self.assertEqual(self.values(), ["mine", "v1", "v2", "v3"])


if __name__ == "__main__":
    unittest.main()
