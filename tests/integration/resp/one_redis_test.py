"""The plain port stands for one Redis: it answers for the keys, clients and subscribers of all five nodes."""

import contextlib
import re
import signal
import time
import unittest

from wire import Client, PortTest, encode

NODES = range(5)
CALL = "return redis.call(unpack(ARGV))"


class OneRedisTest(PortTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start("--resp-cluster-listen", "127.0.0.1:0", size=len(NODES))
        cls.nodes.await_links()
        cls.nodes.change_bucket("create spread --kind typed --redis-db 1 --placement spread")
        cls.nodes.change_bucket("create cache --kind cache --redis-db 2 --max-memory 16MiB")

    def clients(self) -> list[Client]:
        return [self.connect(node) for node in NODES]

    def test_each_node_counts_all_keys(self) -> None:
        for number in 1, 2, 3:
            self.select(number).lines("FLUSHDB", *(f"SET key:{i} v" for i in range(57)))
        self.select(4).lines("SET gone 1", "DEL gone")
        wanted = ["keys=57,expires=0,avg_ttl=0"] * 3 + [None]
        clients = self.clients()
        cache = self.select(2)

        def all_count_them() -> bool:
            # A cache's key count is derived from the keys on all replicas. A key that a replica lacks is restored only
            # when the key is used, so write all keys again.
            cache.lines(*(f"SET key:{i} v" for i in range(57)))
            return all([info.get(f"db{number}") for number in (1, 2, 3, 4)] == wanted
                       for info in (client.info("keyspace") for client in clients))
        self.until("the counts", all_count_them)

    def test_the_messages_of_transactions_come_in_the_order_of_their_writes(self) -> None:
        for database in 0, 1, 2:
            channel = f"counts:{database}"
            subscriber, writers = self.connect(), [self.select(database, node) for node in NODES]
            subscriber("SUBSCRIBE", channel)
            for _ in range(20):
                for node, writer in enumerate(writers):
                    writer.send(f"MULTI\r\nAPPEND order {node}\r\nPUBLISH {channel} {node}\r\nEXEC\r\n".encode())
                for writer in writers:
                    self.assertEqual([writer.read() for _ in range(4)][-1][1], 1)
                heard = "".join(subscriber.read()[2] for _ in writers)
                self.assertEqual(heard, writers[0]("GETDEL", "order"))

    def test_clients_of_other_nodes_are_listed_counted_unblocked_and_killed(self) -> None:
        workers, admin = self.clients(), self.connect()
        ids = [worker.lines("CLIENT SETNAME worker", "CLIENT ID")[1] for worker in workers]
        self.assertEqual(len(set(ids)), len(workers))
        listed = re.findall(r"(?m)^id=(\d+) .* name=worker ", admin("CLIENT", "LIST"))
        self.assertCountEqual(map(int, listed), ids)
        for worker in workers[1:3]:
            worker.send(encode("BLPOP", "never", 0))
        self.until("the counts", lambda: {"connected_clients": "6", "blocked_clients": "2"}.items()
                   <= admin.info().items())
        self.assertEqual(admin.lines(f"CLIENT UNBLOCK {ids[1]}", f"CLIENT UNBLOCK {ids[2]} ERROR",
                                     f"CLIENT UNBLOCK {ids[3]}", "CLIENT UNBLOCK -1"), [1, 1, 0, 0])
        self.assertIsNone(workers[1].read())
        self.assertRegex(workers[2].read(), "^-UNBLOCKED")
        self.assertEqual(admin.lines("CLIENT KILL MAXAGE 9999", f"CLIENT KILL ID {ids[4]}", "CLIENT KILL TYPE normal"),
                         [0, 1, 4])
        self.assertEqual([worker.rest() for worker in workers], [b""] * len(workers))

    def test_invalidations_reach_a_listener_at_another_node(self) -> None:
        reader, listener = self.connect(1), self.connect(2)
        number, _ = listener.lines("CLIENT ID", "SUBSCRIBE __redis__:invalidate")
        self.assertEqual(reader("CLIENT", "TRACKING", "ON", "REDIRECT", number), "+OK")

        # A node that learns of the CLIENT TRACKING late invalidates all keys instead of this one, so the test retries.
        def names_the_key() -> bool:
            reader("GET", "kept")
            reader("SET", "kept", 1)
            return listener.read() == ["message", "__redis__:invalidate", ["kept"]]
        self.until("the key's name", names_the_key)

    def test_the_monitor_and_the_slow_log_show_other_nodes(self) -> None:
        monitor, admin, client = self.connect(), self.connect(1), self.connect(2)
        self.assertEqual(monitor("MONITOR"), "+OK")
        admin("CONFIG", "SET", "slowlog-log-slower-than", 0)
        client("ECHO", "far")
        admin("CONFIG", "SET", "slowlog-log-slower-than", -1)
        self.assertIn(["ECHO", "far"], [entry[3] for entry in admin("SLOWLOG", "GET")])
        self.assertEqual([admin("SLOWLOG", "RESET"), client("SLOWLOG", "LEN")], ["+OK", 0])
        self.assertRegex(str([monitor.read() for _ in range(3)]), '"ECHO" "far"')

    def test_scripts_and_functions_count_the_subscribers_of_all_nodes(self) -> None:
        client, subscribers = self.connect(), self.clients()
        for count, subscriber in enumerate(subscribers, 1):
            subscriber("SUBSCRIBE", "news")
            self.assertEqual(client("EVAL_RO", CALL, 0, "PUBSUB", "NUMSUB", "news"), ["news", count])
        subscribers[1]("PSUBSCRIBE", "n*s")
        subscribers[2]("PSUBSCRIBE", "n*s")
        subscribers[3]("SSUBSCRIBE", "news")
        subscribers[4]("UNSUBSCRIBE")
        replies = {"PUBLISH news m": 6, "PUBLISH nods m": 2, "PUBLISH other m": 0, "SPUBLISH news m": 1,
                   "PUBSUB NUMPAT": 1, "PUBSUB CHANNELS n*": ["news"], "PUBSUB SHARDCHANNELS": ["news"],
                   "PUBSUB SHARDNUMSUB news x": ["news", 1, "x", 0]}
        self.assertEqual({line: client("EVAL", CALL, 0, *line.split()) for line in replies}, replies)
        client("FUNCTION", "LOAD", "#!lua name=news\n"
               "redis.register_function('tell', function() return redis.call('PUBLISH', 'news', 'm') end)")
        self.assertEqual(client.lines("MULTI", "FCALL tell 0", "PUBLISH news m", "EXEC")[-1], [6, 6])
        for line in "PUBSUB", "PUBSUB NONSENSE", "PUBSUB NUMPAT x", "PUBSUB CHANNELS a b":
            self.assertRegex(client("EVAL", CALL, 0, *line.split()), "^-ERR")
        for subscriber in subscribers:
            subscriber.close()
        self.until("their end", lambda: client("EVAL", CALL, 0, "PUBLISH", "news", "m") == 0)

    def test_the_slow_log_of_one_node_has_small_ids(self) -> None:
        with contextlib.closing(Client(self.nodes.port(3, "resp_cluster"))) as client:
            client.lines("CONFIG SET slowlog-log-slower-than 0", "PING", "CONFIG SET slowlog-log-slower-than -1")
            self.assertLess(client("SLOWLOG", "GET")[0][0], 2**31)

    def test_huge_filters_go_to_no_member(self) -> None:
        self.assertRegex(str(self.connect()("CLIENT", "KILL", "USER", "x" * (9 << 20))), "^-ERR the filters")

    def test_each_pipelined_subscription_has_its_own_outcome(self) -> None:
        client, subscriber, too_long = self.connect(), self.connect(1), "SUBSCRIBE " + "x" * 9000
        refusal = "-ERR a channel name has at most 8192 bytes"
        self.assertEqual(subscriber.lines("SUBSCRIBE a", too_long, "SUBSCRIBE b", too_long),
                         [["subscribe", "a", 1], refusal, ["subscribe", "b", 2], refusal])
        self.assertEqual(client("EVAL", CALL, 0, "PUBSUB", "NUMSUB", "a", "b"), ["a", 1, "b", 1])
        self.assertEqual(subscriber.lines("UNSUBSCRIBE b", "UNSUBSCRIBE", "UNSUBSCRIBE", "PING"),
                         [["unsubscribe", "b", 1], ["unsubscribe", "a", 0], ["unsubscribe", None, 0], "+PONG"])
        self.assertEqual(client("EVAL", CALL, 0, "PUBSUB", "NUMSUB", "a", "b"), ["a", 0, "b", 0])

    def test_reads_after_no_touch_are_no_uses(self) -> None:
        for number in 0, 2:
            writer = self.select(number)
            writer("SET", "cold", 1)
            before = writer("OBJECT", "FREQ", "cold")
            for node in 1, 2:
                reader = self.select(number, node)
                self.assertEqual(reader.lines("CLIENT NO-TOUCH ON", *["GET cold"] * 50)[0], "+OK")
            self.assertLessEqual(writer("OBJECT", "FREQ", "cold"), before)
            for _ in range(50):
                reader("TOUCH", "cold")
            self.assertGreater(writer("OBJECT", "FREQ", "cold"), before)

    def test_small_questions_of_tools(self) -> None:
        client, began = self.connect(), int(time.time())
        self.assertEqual(client.lines("MODULE LIST", "CLIENT NO-EVICT ON", "CLIENT NO-TOUCH ON", "CLIENT NO-EVICT x"),
                         [[], "+OK", "+OK", "-ERR syntax error"])
        self.assertGreaterEqual(client("LASTSAVE"), began)
        self.assertIn(" flags=eT ", client("CLIENT", "INFO"))
        self.assertIn(" flags=N ", client.lines("RESET", "CLIENT INFO")[1])

    def test_without_a_majority_a_node_answers_and_hides_no_database(self) -> None:
        client = self.select(5)
        client("SET", "k", 1)
        for node in NODES[1:]:
            self.addCleanup(self.nodes.nodes[node].send_signal, signal.SIGCONT)
            self.nodes.freeze(node)
        self.assertLessEqual({"db1", "db2", "db5"}, set(client.info()))
        self.assertIn("cmd=client|list", client("CLIENT", "LIST"))


if __name__ == "__main__":
    unittest.main()
