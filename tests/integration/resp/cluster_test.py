"""The commands that the Redis port answers itself, pub/sub, and the draining of a node, on three nodes."""

import contextlib
import hashlib
import unittest

from wire import TIMEOUT_S, PortTest, encode


class CommandTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start(size=3)

    def test_a_pipeline_keeps_its_order_across_batches_and_commands_of_the_port(self):
        replies = self.connect().lines(*["INCR n"] * 2500, "SELECT 1", "INCR n", "GET", "SELECT 0", "GET n")
        self.assertEqual(replies, [*range(1, 2501), "+OK", 1, "-ERR wrong number of arguments for 'get' command", "+OK",
                                   "2500"])

    def test_a_transaction_has_the_ports_commands_in_their_places(self):
        client, subscriber, sha = self.connect(), self.connect(1), hashlib.sha1(b"return 7").hexdigest()
        subscriber("SUBSCRIBE", "done")
        replies = client.lines("MULTI", "PING", "SET t 0", "PUBLISH done t", f"EVALSHA {sha} 0", "SELECT 2", "SET t 2",
                               "SCRIPT LOAD 'return 7'", f"EVALSHA {sha} 0", "SELECT 99", "MGET t u", "EXEC", "GET t")
        self.assertEqual(replies[-2:], [["+PONG", "+OK", 1, "-NOSCRIPT No matching script. Please use EVAL.", "+OK",
                                         "+OK", sha, 7, "-ERR DB index is out of range", ["2", None]], "2"])
        self.assertEqual(subscriber.read(), ["message", "done", "t"])
        self.assertEqual(self.connect(2)("GET", "t"), "0")

    def test_a_transaction_that_does_not_run_publishes_nothing(self):
        client, subscriber = self.connect(), self.connect(1)
        subscriber("SUBSCRIBE", "w")
        self.assertEqual(client("WATCH", "v", "w"), "+OK")
        self.connect(2)("SET", "w", 1)
        self.assertIsNone(client.lines("WATCH w", "MULTI", "PUBLISH w changed", "EXEC")[-1])
        self.assertRegex(client.lines("MULTI", "PUBLISH w failed", "NONSENSE", "EXEC")[-1], "^-EXECABORT")
        self.assertEqual(client.lines("WATCH w", "MULTI", "PUBLISH w ran", "EXEC")[-1], [1])
        self.assertEqual(subscriber.read(), ["message", "w", "ran"])

    def test_messages_reach_all_nodes_in_order_and_are_counted_there(self):
        publisher, plain, pattern, sharded = self.connect(), self.connect(1), self.connect(2), self.connect(2)
        pattern("HELLO", 3)
        self.assertEqual([plain("SUBSCRIBE", "news"), pattern("PSUBSCRIBE", "n*s"), sharded("SSUBSCRIBE", "news")],
                         [["subscribe", "news", 1], ("psubscribe", "n*s", 1), ["ssubscribe", "news", 1]])
        self.assertEqual(publisher.lines("PUBSUB NUMSUB news x", "PUBSUB CHANNELS n*", "PUBSUB NUMPAT",
                                         "PUBSUB SHARDNUMSUB news"), [["news", 1, "x", 0], ["news"], 1, ["news", 1]])
        self.assertEqual(publisher.lines(*(f"PUBLISH news {i}" for i in range(3000)), "SPUBLISH news s"),
                         [2] * 3000 + [1])
        for i in map(str, range(3000)):
            self.assertEqual([plain.read(), pattern.read()], [["message", "news", i], ("pmessage", "n*s", "news", i)])
        self.assertEqual(sharded.read(), ["smessage", "news", "s"])
        self.assertRegex(plain("GET", "absent"), "^-ERR Can't execute 'get'")
        self.assertIsNone(pattern("GET", "absent"))
        pattern("RESET")
        plain.close()
        self.until("the end of the subscriptions", lambda: publisher("PUBLISH", "news", "") == 0)

    def test_a_confirmed_subscription_misses_nothing(self):
        publisher, subscriber = self.connect(), self.connect(1)
        for _ in range(50):
            self.assertEqual(publisher("PUBLISH", "fresh", "before"), 0)
            subscriber("SUBSCRIBE", "fresh")
            self.assertEqual(publisher("PUBLISH", "fresh", "after"), 1)
            # PUBLISH doesn't wait for a slow node (T68), so an UNSUBSCRIBE could overtake its message.
            self.assertEqual(subscriber.read(), ["message", "fresh", "after"])
            self.assertEqual(subscriber("UNSUBSCRIBE"), ["unsubscribe", "fresh", 0])

    def test_key_events_are_a_setting_of_the_cluster(self):
        clients = [self.connect(i) for i in range(3)]
        self.assertEqual(clients[0]("CONFIG", "SET", "notify-keyspace-events", "Ex"), "+OK")
        self.until("the setting", lambda: all(client("CONFIG", "GET", "notify-*")[1] == "xE" for client in clients))
        for client in clients:
            client("SUBSCRIBE", "__keyevent@0__:expired")
        self.connect()("SET", "brief", 1, "PX", 10)
        self.assertEqual([client.read()[2] for client in clients], ["brief"] * 3)

    def test_what_is_not_supported_is_an_error(self):
        for reply in self.connect().lines("CONFIG SET maxmemory 1", "CONFIG SET dir x", "CLIENT PAUSE 1", "SAVE",
                                          "FUNCTION LOAD x", "ACL SETUSER x", "CLUSTER FAILOVER", "AUTH x"):
            self.assertRegex(reply, "^-ERR")

    def test_clients_of_all_threads_are_listed_and_killed(self):
        admin, *others = (self.connect() for _ in range(3))
        for other in others:
            number = other.lines("CLIENT SETNAME worker", "CLIENT ID")[1]
            self.assertRegex(admin("CLIENT", "LIST"), f"(?m)^id={number} .* name=worker ")
            self.assertEqual(admin("CLIENT", "KILL", "ID", number), 1)
            self.assertEqual(other.rest(), b"")

    def test_replies_can_be_left_out(self):
        client = self.connect()
        client.send(b"CLIENT REPLY SKIP\nINCR r\nINCR r\n"
                    b"CLIENT REPLY OFF\nINCR r\nCLIENT REPLY ON\nINCR r\nQUIT\nPING\n")
        self.assertEqual(client.rest(), b":2\r\n+OK\r\n:4\r\n+OK\r\n")

    def test_info_counts_from_its_reset_and_the_metrics_go_on(self):
        client = self.connect()
        client.lines("PING", "CONFIG RESETSTAT", "SET s text", "HGET s f", "HGET")
        info = client.info("all")
        self.assertRegex(info["cmdstat_hget"], "^calls=1,.*,rejected_calls=1,failed_calls=1$")
        self.assertEqual([info["errorstat_WRONGTYPE"], info["total_commands_processed"]], ["count=1", "3"])
        self.assertGreaterEqual(self.nodes.figure(0, "henge_resp_commands_total"), 5)


class DrainTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start(size=3)

    def ports_with_slots(self, client):
        ranges = client("CLUSTER", "SLOTS")
        self.assertEqual([slot for first, last, _ in ranges for slot in range(first, last + 1)], list(range(16384)))
        return {master[1] for _, _, master in ranges}

    def test_a_node_that_stops_answers_all_that_it_has_run_and_gives_up_its_slots(self):
        ports, staying, going, idle = self.nodes.resp_ports, self.connect(0), self.connect(2), self.connect(2)
        self.until("all addresses", lambda: self.ports_with_slots(staying) == set(ports))
        replies = going.lines("INCR n")
        with contextlib.suppress(ConnectionError):
            while True:
                going.send(encode("INCR", "n") * 100)
                if len(replies) == 501:
                    self.nodes.nodes[2].terminate()
                replies.extend(going.read() for _ in range(100))
        self.assertEqual(idle.rest(), b"")
        self.assertEqual(self.nodes.nodes[2].wait(TIMEOUT_S), 0)
        self.nodes.kill(2)
        self.assertEqual(replies, list(range(1, int(staying("GET", "n")) + 1)))
        self.assertEqual(self.ports_with_slots(staying), set(ports[:2]))


if __name__ == "__main__":
    unittest.main()
