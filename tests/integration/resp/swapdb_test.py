"""SWAPDB exchanges two databases for the clients of all nodes."""

import contextlib
import itertools
import unittest

from wire import Client, PortTest, encode


class SwapDbTest(PortTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start("--resp-cluster-listen", "127.0.0.1:0", size=3)
        cls.nodes.await_links()

    def test_each_node_serves_the_new_numbers_in_buckets_of_each_kind(self) -> None:
        self.nodes.change_bucket("create pages --kind cache --max-memory 8MiB --redis-db 1")
        self.new_database(2, "--placement spread")
        clients = [[self.select(number, node) for node in range(3)] for number in range(3)]
        values = ["together", "cache", "spread"]
        for number, value in enumerate(values):
            self.assertEqual(clients[number][0]("MSET", "a", value, "b", value), "+OK")
        for one, other in (0, 1), (1, 2), (2, 0):
            self.assertEqual(clients[0][one]("SWAPDB", one, other), "+OK")
            values[one], values[other] = values[other], values[one]
            for number, value in enumerate(values):
                for client in clients[number]:
                    self.assertEqual(client.lines("GET a", "MGET a b"), [value, [value, value]])

    def test_a_pipeline_never_goes_back_to_the_former_bucket(self) -> None:
        for number in 14, 15:
            self.new_database(number, "--placement spread").lines(*(f"SET {key} {number}" for key in range(30)))
        reader, swapper = self.select(14, 1), self.connect(2)
        for before in ["14", "15"] * 5:
            swapper.send(encode("SWAPDB", 14, 15))
            seen = [before]
            while seen[-1] == before:
                seen += reader.lines(*(f"GET {key}" for key in range(30)))
            self.assertEqual(swapper.read(), "+OK")
            self.assertEqual(len(list(itertools.groupby(seen))), 2, seen[-30:])

    def test_a_blocked_client_stays_with_its_number(self) -> None:
        waiting, asking = self.select(3, 1), self.select(4, 1)
        waiting.send(encode("BLPOP", "q", 0))
        self.until("the wait", lambda: asking.info("clients")["blocked_clients"] == "1")
        self.assertEqual(asking.lines("RPUSH q job", "SWAPDB 3 4", "RPUSH q stays"), [1, "+OK", 1])
        self.assertEqual([waiting.read(), asking("LPOP", "q")], [["q", "job"], "stays"])

    def test_watching_and_tracking_clients_notice(self) -> None:
        client, present, absent, tracking = (self.select(5, node % 3) for node in range(4))
        client.lines("MULTI", "SET k five", "SELECT 6", "SET k six", "EXEC")
        self.assertEqual(tracking.lines("HELLO 3", "CLIENT TRACKING ON")[1], "+OK")
        # A node that learns of the CLIENT TRACKING late invalidates all keys, so a push may come before the reply.
        tracking.send(encode("GET", "none"))
        self.until("the reply", lambda: tracking.read() is None)
        self.assertEqual([present("WATCH", "k"), absent("WATCH", "none"), client("SWAPDB", 5, 6)], ["+OK"] * 3)
        self.assertEqual([one.lines("MULTI", "GET k", "EXEC")[-1] for one in (present, absent)], [None, None])
        self.assertEqual(tracking.read(), ("invalidate", None))

    def test_in_a_transaction_the_keys_move(self) -> None:
        client = self.select(7)
        client.lines("RPUSH k a b", "SELECT 8", "SET k text EXAT 4000000000", "HSET only f v")
        replies = client.lines("MULTI", "SWAPDB 7 8", "LRANGE k 0 -1", "DBSIZE", "SELECT 7", "EXPIRETIME k",
                               "HGET only f", "EXEC")
        self.assertEqual(replies[-1], ["+OK", ["a", "b"], 1, "+OK", 4000000000, "v"])

    def test_a_swapped_database_is_created_again_after_its_drop(self) -> None:
        client = self.select(12)
        self.assertEqual(client.lines("SET k v", "SWAPDB 12 13"), ["+OK"] * 2)
        self.nodes.change_bucket("drop redis-13 --yes")
        self.assertEqual(client.lines("GET k", "SELECT 13", "GET k"), [None, "+OK", "v"])

    def test_refusals(self) -> None:
        client = self.select(9)
        self.assertEqual(client.lines("SWAPDB a 99", "SWAPDB 99 b", "SWAPDB 9 16", "SWAPDB 9 9"),
                         ["-ERR invalid first DB index", "-ERR invalid second DB index",
                          "-ERR DB index is out of range", "+OK"])
        self.nodes.change_bucket("create locks --kind linearizable --redis-db 10")
        self.assertRegex(client("SWAPDB", 9, 10), '^-ERR .*no effect.*"locks" is linearizable')
        with contextlib.closing(Client(self.nodes.port(0, "resp_cluster"))) as of_cluster:
            self.assertEqual(of_cluster("SWAPDB", 9, 11), "-ERR SWAPDB is not allowed in cluster mode")


if __name__ == "__main__":
    unittest.main()
