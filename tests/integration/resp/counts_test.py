"""What INFO and DBSIZE count on three nodes, and the cluster's budget for the names of subscriptions."""

import unittest

from wire import PortTest, encode


class CountsTest(PortTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start("--limits-subscription-memory=1MiB", "--limits-flush-deletes=100", size=3)
        cls.nodes.await_links()

    def test_keys_and_their_expiries(self) -> None:
        self.nodes.change_bucket("create pages --kind cache --max-memory 8MiB --redis-db 3")
        for number, client in (1, self.select(1)), (2, self.new_database(2, "--placement spread")), (3, self.select(3)):
            client.lines(*(f"SET {key} v" for key in range(60)), *(f"EXPIRE {key} 1000" for key in range(20)), "DEL 59")
            self.assertEqual(client("DBSIZE"), 59)
            self.until("the counts", lambda client=client, number=number:
                       client.info("keyspace")[f"db{number}"].startswith("keys=59,expires=20,avg_ttl="))
            self.assertAlmostEqual(int(client.info("keyspace")[f"db{number}"].split("=")[-1]), 1e6, delta=1e5)

    def test_what_dashboards_read(self) -> None:
        client = self.connect()
        self.until("a rate",
                   lambda: client.lines(*["PING"] * 100) and client.info()["instantaneous_ops_per_sec"] != "0")
        info = client.info()
        sizes = [int(info[name]) for name in ("used_memory", "used_memory_peak", "total_system_memory")]
        self.assertEqual(sizes, sorted(sizes))
        self.assertEqual([info["rdb_last_bgsave_status"], info["rdb_changes_since_last_save"]], ["ok", "0"])

    def test_a_script_lists_keys_beside_a_flush(self) -> None:
        lister, flusher = self.select(4, 1), self.select(4, 2)
        for _ in range(5):
            flusher("MSET", *(word for key in range(300) for word in (key, "v")))
            flusher.send(encode("FLUSHDB"))
            while (count := lister("EVAL", "return #redis.call('keys', '*')", 0)) != 0:
                self.assertEqual(count, 300)
            self.assertEqual(flusher.read(), "+OK")

    def test_the_names_of_all_nodes_share_one_budget(self) -> None:
        first, second = self.connect(0), self.connect(1)
        names = [f"{number:01000}" for number in range(600)]
        first.send(encode("SUBSCRIBE", *names[:400]))
        self.assertEqual([first.read() for _ in range(400)][-1][2], 400)
        self.assertRegex(second("SUBSCRIBE", *names[400:]), "^-ERR .*raise limits.subscription_memory")
        self.assertEqual(self.connect(0)("SUBSCRIBE", names[0])[2], 1)
        first.close()
        self.until("free memory", lambda: self.connect(1)("SUBSCRIBE", *names[400:])[0] == "subscribe")


if __name__ == "__main__":
    unittest.main()
