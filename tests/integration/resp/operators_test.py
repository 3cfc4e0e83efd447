"""SLOWLOG, MONITOR, the use of keys, SENTINEL, and scripts behind a load balancer, on three nodes."""

import contextlib
import hashlib
import subprocess
import time
import unittest

from wire import Client, FixedPortNodes, PortTest


class OperatorTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start("--resp-sentinel-names", "one, two", size=3)
        cls.nodes.await_state()

    def test_the_slow_log_has_short_forms_of_the_slow_commands_of_its_node(self):
        client = self.connect()
        client("SET", "warm", 1)
        self.addCleanup(client, "CONFIG", "SET", "slowlog-log-slower-than", 10000, "slowlog-max-len", 128)
        client.lines("CONFIG SET slowlog-log-slower-than 60000000", "SLOWLOG RESET", "CLIENT SETNAME ada", "GET warm")
        self.assertEqual(client("SLOWLOG", "LEN"), 0)
        sha = client("SCRIPT", "LOAD", "return 1")
        client("CONFIG", "SET", "slowlog-log-slower-than", 0, "slowlog-max-len", 4)
        client.lines("AUTH token", f"SET long {'x' * 130}", f"EVALSHA {sha} 0", "SADD wide " + "m " * 31)
        entries = client("SLOWLOG", "GET", -1)
        self.assertEqual([words for _, _, _, words, _, _ in entries],
                         [["SADD", "wide", *["m"] * 29, "... (2 more arguments)"], ["evalsha", sha, "0"],
                          ["SET", "long", "x" * 128 + "... (2 more bytes)"], ["AUTH", "(redacted)"]])
        self.assertEqual(entries[0][4:], [f"127.0.0.1:{client.socket.getsockname()[1]}", "ada"])
        self.assertEqual(entries[0][0], entries[3][0] + 3)
        self.assertEqual([len(client("SLOWLOG", "GET", 1)), client("SLOWLOG", "LEN")], [1, 4])
        for reply in client.lines("SLOWLOG GET -2", "SLOWLOG GET x", "CONFIG SET slowlog-max-len -1"):
            self.assertRegex(reply, "^-ERR")

    def test_a_monitor_sees_the_clients_of_all_threads_until_its_reset(self):
        monitor, *clients = (self.connect() for _ in range(3))
        self.assertEqual(monitor("MONITOR"), "+OK")
        for number, client in enumerate(clients):
            client.lines(f"SELECT {number}", "AUTH token", "CONFIG RESETSTAT")
            client("SET", "k", 'a"\n\xff')
            lines = [monitor.read() for _ in range(3)]
            self.assertRegex(lines[2], rf"^\+\d+\.\d{{6}} \[{number} 127.0.0.1:{client.socket.getsockname()[1]}\] ")
            self.assertEqual([line.split("] ")[1] for line in lines[1:]],
                             ['"AUTH" "(redacted)"', r'"SET" "k" "a\"\n\xff"'])
        self.assertEqual(monitor("RESET"), "+RESET")
        clients[0]("GET", "k")
        self.assertEqual(monitor("PING"), "+PONG")

    def test_a_monitor_that_never_reads_is_disconnected(self):
        monitor, client = self.connect(), self.connect()
        monitor("MONITOR")
        for _ in range(40):
            self.assertEqual(len(client("ECHO", "\xff" * 500_000)), 500_000)
        self.until("its end", lambda: "flags=O" not in client("CLIENT", "LIST"))

    def test_uses_of_keys_are_counted_and_looks_are_not(self):
        client = self.connect(1)
        client.lines("SELECT 5", "SET cold 1", "SET hot 1", *["GET hot"] * 2000)
        self.assertEqual(client("OBJECT", "FREQ", "cold"), 5)
        self.assertGreaterEqual(client("OBJECT", "FREQ", "hot"), 15)
        report = subprocess.check_output(["redis-cli", "-p", str(self.nodes.resp_port(2)), "-n", "5", "--hotkeys"])
        self.assertRegex(report.decode(), r"summary(.|\n)*keyname: \W?hot\W?\n.*keyname: \W?cold")
        client("RESTORE", "old", 0, client("DUMP", "cold"), "IDLETIME", 1000)
        client.lines("EXISTS old", "TTL old", "TYPE old")
        self.assertGreaterEqual(client("OBJECT", "IDLETIME", "old"), 1000)
        self.assertLess(client.lines("TOUCH old", "OBJECT IDLETIME old")[1], 1000)

    def test_a_script_of_one_node_runs_at_all_until_the_flush(self):
        first, second, third = (self.connect(i) for i in range(3))
        shas = []
        for number in range(3):
            shas.append(hashlib.sha1(f"return {number}0".encode()).hexdigest())
            first("EVAL", f"return {number}0", 0)
        self.assertEqual(second("EVALSHA", shas[0], 0), 0)
        self.assertEqual(second("SCRIPT", "EXISTS", shas[1], "0" * 40), [1, 0])
        self.assertEqual(third.lines("MULTI", f"EVALSHA {shas[2]} 0", "EXEC")[2], [20])
        self.assertEqual(third("SCRIPT", "FLUSH"), "+OK")
        self.assertRegex(first("EVALSHA", shas[0], 0), "^-NOSCRIPT")
        loaded = third("SCRIPT", "LOAD", "return 7")
        self.nodes.kill(2)
        self.addCleanup(self.nodes.bring_back, 2)
        self.assertEqual(second("EVALSHA", loaded, 0), 7)

    def client_of(self, library: str, node: int = 0) -> Client:
        client = self.connect(node)
        client("CLIENT", "SETINFO", "lib-name", library)
        return client

    def slaves(self, library: str, question: str, *lines: str) -> set[int]:
        """Asks a sentinel for the replicas, and sends `lines` to each port. Returns the ports that answer as slaves."""
        def last_reply(node, *sent):
            with contextlib.closing(self.client_of(library, node)) as client:
                return client.lines(*sent)[-1]

        last_reply(0, f"{question} one")
        replies = {self.nodes.resp_port(i): last_reply(i, *lines) for i in range(3)}
        return {port for port, reply in replies.items() if reply[0] == "slave" or "role:slave" in reply}

    def test_a_node_is_a_replica_only_for_a_client_that_was_sent_to_one(self) -> None:
        sentinel = self.connect()
        self.until("two replicas", lambda: len(sentinel("SENTINEL", "REPLICAS", "one")) == 2)
        replicas = {int(one[one.index("port") + 1]) for one in sentinel("SENTINEL", "REPLICAS", "one")}
        master = int(sentinel("SENTINEL", "get-master-addr-by-name", "one")[1])
        self.assertEqual(replicas, set(self.nodes.resp_ports) - {master})
        checks = [("ioredis", "sentinel slaves", "info"), ("", "sentinel slaves", "info"),
                  ("", "sentinel slaves", "role"), ("rueidis", "SENTINEL REPLICAS", "ROLE")]
        self.until("the roles", lambda: all(self.slaves(*check) == replicas for check in checks))
        for direct in (("", "sentinel slaves", "info replication"), ("", "SENTINEL SLAVES", "INFO"),
                       ("", "SENTINEL SLAVES", "ROLE"), ("Lettuce", "SENTINEL SLAVES", "ROLE"),
                       ("SE.Redis", "SENTINEL replicas", "INFO replication"),
                       ("ioredis", "sentinel slaves", "info", "info")):
            self.assertEqual(self.slaves(*direct), set(), direct)
        # This check comes last, since it changes the answer to ROLE for all clients of this host that give no library
        # name.
        self.until("the roles for Predis", lambda: self.slaves("", "SENTINEL slaves", "ROLE") == replicas)

    def test_sentinels_name_one_living_node_and_announce_the_next(self):
        def named(node):
            return int(self.connect(node)("SENTINEL", "get-master-addr-by-name", "any")[1])

        # An earlier case restarts a node, and the others learn of its return by gossip.
        self.until("three sentinels",
                   lambda: all(len(self.connect(i)("SENTINEL", "SENTINELS", "one")) == 2 for i in range(3)))
        self.until("one master", lambda: len({named(i) for i in range(3)}) == 1)
        masters = [dict(zip(one[::2], one[1::2], strict=True)) for one in self.connect()("SENTINEL", "MASTERS")]
        self.assertEqual([(one["name"], one["flags"], one["num-other-sentinels"]) for one in masters],
                         [("one", "master", "2"), ("two", "master", "2")])
        before = named(0)
        dead = self.nodes.resp_ports.index(before)
        witness, last = (dead + 1) % 3, (dead + 2) % 3
        subscriber = self.connect(witness)
        subscriber("SUBSCRIBE", "+switch-master")
        self.nodes.kill(dead)
        self.addCleanup(self.nodes.bring_back, dead)
        news = [subscriber.read()[2] for _ in range(3)]
        self.assertEqual(news, [f"{name} 127.0.0.1 {before} 127.0.0.1 {named(last)}" for name in ("any", "one", "two")])
        successor = named(last)
        self.assertNotEqual(successor, before)
        subscriber("PSUBSCRIBE", "*")
        self.nodes.bring_back(dead)
        back = self.nodes.resp_port(dead)
        self.assertEqual(subscriber.read()[2:],
                         ["+slave", f"slave 127.0.0.1:{back} 127.0.0.1 {back} @ any 127.0.0.1 {successor}"])
        self.assertEqual([named(i) for i in (dead, witness, last)], [successor] * 3)
        alone, predis = self.connect(witness), self.client_of("predis", witness)
        self.nodes.kill(dead)
        self.nodes.kill(last)
        self.addCleanup(self.nodes.bring_back, last)
        self.until("no answer", lambda: alone("SENTINEL", "get-master-addr-by-name", "one") is None)
        self.assertRegex(predis("SENTINEL", "get-master-addr-by-name", "one"), "^-IDONTKNOW ")


class StartingSentinelTest(PortTest):
    def test_it_waits_for_the_others_before_it_names_no_master(self):
        def names_none():
            try:
                client = self.connect()
            except OSError:
                return False
            return client("SENTINEL", "get-master-addr-by-name", "any") is None

        self.nodes = self.enterContext(FixedPortNodes(self.new_folder(), size=3))
        for i in range(3):
            self.nodes.kill(i)
        started_at = time.monotonic()
        self.nodes.start(0)
        self.until("no master", names_none)
        self.assertGreaterEqual(time.monotonic() - started_at, 3)


if __name__ == "__main__":
    unittest.main()
