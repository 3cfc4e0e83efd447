"""Functions, and the fields of a hash that expire: through other nodes, restarts, exports and files."""

import subprocess
import unittest

from wire import PortTest

FAR_MS = 4102444800000
LIBRARY = """#!lua name=cart
server.register_function('add', function(keys, args) return server.call('hincrby', keys[1], args[1], 1) end)
redis.register_function{function_name='size', flags={'no-writes'},
                        callback=function(keys) return redis.call('hlen', keys[1]) end}
"""


class NewerTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start(size=3)
        cls.nodes.change_bucket("create spread --kind typed --placement spread --redis-db 1")
        cls.nodes.change_bucket("create cache --kind cache --max-memory 16MiB --redis-db 2")

    def setUp(self):
        self.client = self.connect()
        self.assertEqual(self.client.lines("FLUSHALL", "FUNCTION FLUSH"), ["+OK", "+OK"])

    def henge(self, *arguments):
        done = subprocess.run(self.nodes.henge_command("-t", "30s", *map(str, arguments)), capture_output=True,
                              text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_function_runs_at_once_at_all_nodes_and_after_a_restart(self):
        self.assertEqual(self.client("FUNCTION", "LOAD", LIBRARY), "cart")
        for node in range(3):
            client = self.connect(node)
            self.assertEqual(client.lines(f"SELECT {node}", "FCALL add 1 k a", "FCALL_RO size 1 k"), ["+OK", 1, 1])
            self.assertEqual(client.lines("MULTI", "FCALL add 1 k a", "EXEC")[-1], [2])
        self.nodes.restart_with()
        client = self.connect(1)
        self.assertEqual(client("FCALL", "add", 1, "k", "a"), 3)
        self.assertEqual(client.lines("FLUSHALL", "FCALL size 1 k", "FUNCTION DELETE cart"), ["+OK", 0, "+OK"])
        self.assertEqual(self.connect(2)("FCALL", "size", 1, "k"), "-ERR Function not found")

    def test_a_bad_library_changes_nothing(self):
        self.client("FUNCTION", "LOAD", LIBRARY)
        payload = self.client("FUNCTION", "DUMP")
        for words, error in [(["LOAD", LIBRARY], "already exists"), (["LOAD", "return 1"], "Missing library metadata"),
                             (["LOAD", LIBRARY.replace("cart", "other")], "Function add already exists"),
                             (["LOAD", "REPLACE", "#!lua name=cart\n("], "Error compiling"),
                             (["LOAD", "REPLACE", "#!lua name=cart\nwhile true do end"], "ERR"),
                             (["LOAD", "REPLACE", "#!lua name=cart\n"], "No functions registered"),
                             (["RESTORE", payload[:-1], "FLUSH"], "checksum")]:
            self.assertIn(error, self.client("FUNCTION", *words))
        self.assertIn("write flag", self.client("FCALL_RO", "add", 1, "k", "a"))
        self.assertEqual(self.client("FUNCTION", "DUMP"), payload)

    def test_fields_expire_by_themselves_and_the_last_one_takes_the_key(self):
        subscriber = self.connect(1)
        self.client("CONFIG", "SET", "notify-keyspace-events", "Khg")
        self.addCleanup(self.client, "CONFIG", "SET", "notify-keyspace-events", "")
        for database in range(2):
            subscriber("SUBSCRIBE", f"__keyspace@{database}__:h")
            self.client.lines(f"SELECT {database}", "HSET h a 1 b 2", "HPEXPIRE h 50 FIELDS 1 a")
            self.assertEqual([subscriber.read()[2] for _ in range(3)], ["hset", "hexpire", "hexpired"])
            self.assertEqual(self.client.lines("HGETALL h", "HPEXPIRE h 50 FIELDS 1 b"), [["b", "2"], [1]])
            self.assertEqual([subscriber.read()[2] for _ in range(3)], ["hexpire", "hexpired", "del"])
            self.assertEqual(self.client.lines("EXISTS h", "KEYS *"), [0, []])

    def test_fields_of_a_cache_expire(self):
        self.client.lines("SELECT 2", "HSET h a 1 b 2", "HPEXPIRE h 50 FIELDS 1 a", f"HPEXPIREAT h {FAR_MS} FIELDS 1 b")
        self.until("the expiry", lambda: self.client("HGETALL", "h") == ["b", "2"])
        self.assertEqual(self.client("HPEXPIRETIME", "h", "FIELDS", 2, "a", "b"), [-2, FAR_MS])

    def test_exports_keep_expiries_pieces_and_functions(self):
        fields = " ".join(f"f{i} {i}" for i in range(3000))
        self.client("FUNCTION", "LOAD", LIBRARY)
        self.client.lines("HSET small a 1 b 2", f"HPEXPIREAT small {FAR_MS} FIELDS 1 a", f"HSET large {fields}",
                          f"HPEXPIREAT large {FAR_MS + 1} FIELDS 1 f7", "SETBIT bloom 9585057 1",
                          "SETBIT sparse 100000000 1")
        self.client("SET", "long", "x" * 5_000_000)
        reads = ["HPEXPIRETIME small FIELDS 2 a b", "HPEXPIRETIME large FIELDS 2 f7 f8", "HLEN large", "BITPOS bloom 1",
                 "BITPOS sparse 1", "STRLEN sparse", "STRLEN long", "FCALL size 1 small"]
        wanted = [[FAR_MS, -1], [FAR_MS + 1, -1], 3000, 9585057, 100000000, 12500001, 5_000_000, 2]
        folder = self.new_folder()
        for name, flags in [("dump.rdb", ["--format", "rdb"]), ("all.jsonl", ["--all-buckets"])]:
            with self.subTest(name):
                self.henge("export", *flags, folder / name)
                self.client.lines("FLUSHALL", "FUNCTION FLUSH")
                self.henge("import", folder / name)
                self.assertEqual(self.client.lines(*reads), wanted)
                self.henge("verify", folder / name)


if __name__ == "__main__":
    unittest.main()
