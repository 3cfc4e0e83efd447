"""Caches through the Redis port and the henge command: bounds, policies, hot keys, and CLIENT TRACKING."""

import json
import subprocess
import unittest
import urllib.request

from wire import TIMEOUT_S, PortTest

VALUE = "v" * 4000
OOM = "-OOM command not allowed when used memory > 'maxmemory'."


class CacheTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start("--limits-cache-memory", "64MiB", "--backup-dir", str(cls.new_folder()), size=3)

    def setUp(self):
        self.nodes.change_bucket("create c --kind cache --max-memory 1MiB --redis-db 0")
        self.addCleanup(self.nodes.change_bucket, "drop c --yes")
        self.client = self.connect()

    def henge(self, line):
        return subprocess.run(self.nodes.henge_command(*line.split()), capture_output=True, text=True, check=False,
                              timeout=TIMEOUT_S)

    def fill(self, keys, options=""):
        """Sets the keys roughly in order.

        The pipelines are short, because the tablets run their parts of a pipeline in any order.
        """
        lines = [f"SET {key} {VALUE} {options}" for key in keys]
        return [reply for first in range(0, len(lines), 32) for reply in self.client.lines(*lines[first:first + 32])]

    def memory(self):
        return max(self.nodes.figure(i, "henge_cache_bytes") for i in range(3))

    def test_memory_follows_the_bound_and_all_shows(self):
        self.nodes.change_bucket("set c --max-memory 2MiB --eviction allkeys-lfu")
        self.assertEqual(set(self.fill(range(1500))), {"+OK"})
        self.until("the bound", lambda: 1 << 20 < self.memory() <= 2 << 20)
        self.assertEqual(self.client.lines("GET 1499", "GET none", "GET nothing"), [VALUE, None, None])
        self.nodes.change_bucket("set c --max-memory 1MiB")
        self.until("the lower bound", lambda: self.memory() <= 1 << 20)
        (cache,) = self.nodes.run(["status"], TIMEOUT_S)["caches"]
        self.assertEqual((cache["hits"], cache["misses"]), (1, 2))
        self.assertRegex(self.henge("status").stdout, r"c +allkeys-lfu .* of 1.0 MiB .* 33.3%")
        self.assertRegex(self.henge("status").stdout.splitlines()[-1], r"^\d+ of \d+ member")
        info = self.client.info()
        self.assertEqual((info["maxmemory"], info["maxmemory_policy"]), (str(1 << 20), "allkeys-lfu"))
        self.assertGreater(int(info["evicted_keys"]), 1000)

    def test_a_full_cache_refuses_what_it_cannot_make_room_for(self):
        for policy in "noeviction", "volatile-lru", "volatile-ttl":
            self.nodes.change_bucket(f"set c --eviction {policy}")
            replies = self.fill(range(400))
            taken = [key for key, reply in enumerate(replies) if reply == "+OK"]
            self.assertTrue(200 < len(taken) < 300 and replies[-1].startswith(OOM), (len(taken), replies[-1]))
            self.assertEqual(self.client("EXISTS", *taken), len(taken))
            self.assertEqual(self.connect().lines("SELECT 1", "SET other 1"), ["+OK", "+OK"])
            self.assertEqual(self.client("DEL", *taken[100:]), len(taken) - 100)
            self.assertEqual(set(self.fill(range(1000, 1400), "EX 100")) == {"+OK"}, policy != "noeviction")
            self.assertEqual(self.client("EXISTS", *taken[:100]), 100)
            self.assertEqual(self.client.lines("FLUSHDB", "DBSIZE"), ["+OK", 0])

    def test_bad_input_is_refused_and_loses_nothing(self):
        self.assertEqual(self.client("SET", "k", "kept"), "+OK")
        self.assertRegex(self.client("SET", "k", "x" * (1 << 20)), "-OOM the value takes .* the whole cache has")
        self.assertRegex(self.client("SADD", "s", *range(30_000)), "-OOM a collection in a cache")
        self.assertIn("is a cache", self.henge("backup create monday").stderr)
        self.assertIn("is left out", self.henge("export --all-buckets").stderr)
        for line, error in (("bucket set c --max-memory 65MiB", "raise limits.cache_memory"),
                            ("bucket create d --kind cache --max-memory 1TiB", "raise limits.cache_memory"),
                            ("bucket create d --kind cache", "needs a bound"),
                            ("bucket set c --max-memory 256", "needs a bound"),
                            ("bucket set c --max-memory much", "is no size"),
                            ("bucket set c --eviction random", "allkeys-lru"),
                            ("bucket set c --read-quorum 1", "always uses a majority"),
                            ("bucket set default --max-memory 1MiB", "only a cache"),
                            ("-b c export", "is a cache"), ("-b c watch k", "is a cache"),
                            ("-b c explain k", "is a cache"), ("-b c backup create", "is a cache"),
                            ("backup restore monday --into c=d", "is a cache"),
                            ("backup restore monday --into default=c", "is a cache")):
            done = self.henge(line)
            self.assertTrue(done.returncode != 0 and error in done.stderr, (line, done))
        self.assertEqual(self.henge("-b c get k").stdout.strip(), "kept")
        self.assertEqual(self.client("KEYS", "*"), ["k"])

    def test_a_collection_may_take_a_tenth(self) -> None:
        items = ["v" * 1000] * 1200
        self.nodes.change_bucket("set c --max-memory 30MiB")
        self.assertEqual(self.client("RPUSH", "l", *items, *items), 2400)
        self.assertRegex(self.client("RPUSH", "l", *items), f"-OOM .* at most {3 << 20} bytes .* raise --max-memory")
        self.nodes.change_bucket("set c --max-memory 8MiB")
        self.assertRegex(self.client("RPUSH", "l", "more"), f"-OOM .* at most {1 << 20} bytes")
        self.assertEqual(self.client.lines("LPOP l", "LLEN l"), [items[0], 2399])

    def test_reads_that_share_their_work_count_as_one_hit_each(self):
        def total(metric):
            return sum(self.nodes.figure(i, metric) for i in range(3))

        def shares():
            for client in clients:
                client.send(b"GET k\r\n")
            replies.extend(client.read() for client in clients)
            return total("henge_requests_shared_total") > before + 100

        self.client("SET", "k", "v")
        clients, replies, before = [self.connect(i % 3) for i in range(90)], [], total("henge_requests_shared_total")
        self.until("shared reads", shares)
        self.assertGreaterEqual(total("henge_cache_hits_total"), replies.count("v"))

    def test_all_types_outlast_a_node(self):
        self.client.lines("HSET h z 1 a 2", "RPUSH l " + " ".join(map(str, range(200))), "ZADD z 2 b 1 a", "SADD s x",
                          "XADD x 1-1 f v", "SET n 1 EX 1000", "PFADD p a b")
        reads = ("HGETALL h", "LRANGE l 0 -1", "ZRANGE z 0 -1 WITHSCORES", "SMEMBERS s", "XRANGE x - +",
                 "PEXPIRETIME n", "PFCOUNT p")
        before = self.client.lines(*reads)
        for node in range(3):
            self.until("three copies", lambda node=node: self.connect(node).lines(*reads) == before
                       and all(self.nodes.figure(i, "henge_cache_keys") == len(reads) for i in range(3)))
            self.nodes.kill(node)
            self.assertEqual(self.connect((node + 1) % 3).lines(*reads), before)
            self.nodes.start(node)
            self.nodes.await_serving(node, TIMEOUT_S)
        self.assertEqual(self.connect().lines("RPUSH l last", "LRANGE l -2 -1"), [201, ["199", "last"]])

    def test_a_rolling_restart_keeps_keys_that_nobody_reads(self) -> None:
        self.nodes.change_bucket("set c --max-memory 16MiB")
        self.client.lines(*(f"SET {key} v" for key in range(3000)), "SADD tags " + " ".join(map(str, range(5000))))
        for node in range(3):
            self.nodes.stop(node)
            self.nodes.bring_back(node)
            self.run_henge("wait-converged -t 1m")
        self.assertEqual(self.connect().lines("DBSIZE", "SCARD tags"), [3001, 5000])

    def test_top_and_the_console_name_a_hot_key(self):
        def shows(text, look):
            self.client.lines(*['GET "hot\\x1b"'] * 50)
            return text in look()

        def console(route):
            with urllib.request.urlopen(f"http://{self.nodes.admin_address(1)}/api/v1/{route}") as page:
                return json.dumps(json.load(page))

        self.until("top", lambda: shows("hot\\x1b", lambda: self.henge("top --interval 10ms").stdout))
        self.until("the console", lambda: shows("aG90Gw==", lambda: console("hot-keys")))
        self.assertNotIn("aG90Gw==", console("cluster"))

    def tracking(self, options="", database=0):
        client = self.connect(1)
        self.assertEqual(client.lines("HELLO 3", f"SELECT {database}", f"CLIENT TRACKING ON {options}")[2], "+OK")
        return client

    def test_tracked_keys_are_invalidated_from_another_node(self):
        self.nodes.change_bucket("create locks --kind linearizable --redis-db 3")
        for database in 0, 2, 3:
            self.client.lines(f"SELECT {database}", "SET flushed 1", "SET expires 1 PX 1500")
            self.nodes.await_state()
            reader = self.tracking(database=database)
            if reader("GET", "expires") == "1":
                self.assertEqual(reader.read(), ("invalidate", ["expires"]))
            self.assertIsNone(reader("GET", "k"))
            self.client.lines("SET unread 1", "SET k 1")
            self.assertEqual(reader.read(), ("invalidate", ["k"]))
            self.assertEqual(reader("GET", "flushed"), "1")
            self.client("FLUSHDB")
            self.assertIn(reader.read(), (("invalidate", None), ("invalidate", ["flushed"])))

    def test_prefixes_choices_and_redirections(self):
        listener = self.connect(1)
        number, _ = listener.lines("CLIENT ID", "SUBSCRIBE __redis__:invalidate")
        prefixed, choosy = self.tracking("BCAST PREFIX user:"), self.tracking(f"OPTIN REDIRECT {number}")
        choosy.lines("GET a", "CLIENT CACHING YES", "GET user:1", "GET b")
        for key in "a", "b", "user:1":
            self.client("SET", key, 1)
        self.assertEqual(prefixed.read(), ("invalidate", ["user:1"]))
        self.assertEqual(listener.read(), ["message", "__redis__:invalidate", ["user:1"]])
        self.assertEqual(choosy("CLIENT", "TRACKINGINFO")["flags"], ["on", "optin"])
        for options in "PREFIX a", "BCAST OPTIN", "OPTIN OPTOUT", "REDIRECT 999999", "BCAST PREFIX a PREFIX ab", "X":
            self.assertRegex(self.client.lines(f"CLIENT TRACKING ON {options}")[0], "^-ERR")

    def test_the_loss_of_a_node_invalidates_all(self):
        reader = self.tracking()
        self.nodes.kill(2)
        self.assertEqual(reader.read(), ("invalidate", None))
        self.nodes.start(2)
        self.nodes.await_serving(2, TIMEOUT_S)


if __name__ == "__main__":
    unittest.main()
