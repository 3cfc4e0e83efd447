"""Whatever a faulty client sends costs bounded memory, and harms no other client."""

import contextlib
import itertools
import random
import re
import resource
import signal
import socket
import subprocess
import unittest
from pathlib import Path

from wire import HENGED, TIMEOUT_S, PortTest, encode

MIB = 1 << 20


class BadInputTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start("--limits-reply-memory", "16MiB", "--limits-network-memory", "32MiB")

    def setUp(self):
        self.other = self.connect()
        self.assertEqual(self.other.lines("SET kept yes", "CONFIG RESETSTAT"), ["+OK", "+OK"])

    def tearDown(self):
        self.assertEqual(self.other("GET", "kept"), "yes")

    def number(self, field):
        return int(self.other.info()[field])

    def test_a_protocol_error_is_the_last_reply(self):
        for sent, error in [(b"*3000000000\r\n", b"invalid multibulk length"),
                            (b"*1\r\n$-5\r\n", b"invalid bulk length"),
                            (b"*1\r\n$99999999999\r\n", b"invalid bulk length"),
                            (b"*1\r\n" * 100_000, b"expected '$', got '*'"),
                            (b"*1\r\n\n", b"expected '$', got ' '"),
                            (b"x" * MIB, b"too big inline request")]:
            client = self.connect()
            client.send(b"GET kept\r\n" + sent + b"\r\nDEL kept\r\n")
            self.assertEqual(client.rest(), b"$3\r\nyes\r\n-ERR Protocol error: " + error + b"\r\n")

    def test_the_body_of_an_http_request_does_not_run(self):
        for method in (b"POST", b"GET", b"PUT"):
            client = self.connect()
            client.send(method + b" / HTTP/1.1\r\nHost: localhost\r\n\r\nDEL kept\r\n")
            self.assertTrue(client.rest().endswith(b"not HTTP\r\n"))

    def test_half_a_command_waits_and_its_claimed_length_costs_nothing(self):
        before = self.number("used_memory")
        for _ in range(100):
            client = self.connect()
            client.send(b"PING\r\n*2000000000\r\n$16000000\r\nhalf")
            self.assertEqual(client.read(), "+PONG")
        self.assertLess(self.number("used_memory") - before, 32 * MIB)

    def test_a_client_that_closes_its_side_at_once_gets_the_replies_to_its_whole_commands(self):
        self.nodes.freeze(0)
        client = self.connect()
        client.send(b"GET kept\r\n" + encode("SET", "kept", "no")[:-2])
        client.socket.shutdown(socket.SHUT_WR)
        self.nodes.nodes[0].send_signal(signal.SIGCONT)
        self.assertEqual(client.rest(), b"$3\r\nyes\r\n")

    def test_the_half_commands_of_all_clients_have_one_bound(self):
        for _ in range(8):
            with contextlib.suppress(ConnectionError):
                self.connect().send(b"*1\r\n$16000000\r\n" + bytes(10 * MIB))
        self.until("the evictions", lambda: self.number("evicted_clients") >= 5)

    def test_too_large_a_command_fails_alone_or_with_its_transaction(self):
        client = self.connect()
        client.lines("MULTI", "DEL kept")
        self.assertRegex(client("SET", "kept", "x" * 129 * MIB), "^-ERR a command has at most 128 MiB")
        self.assertRegex(client("EXEC"), "^-EXECABORT")
        self.assertRegex(client("SET", "kept", "x" * 9 * MIB), "^-ERR")
        self.assertRegex(client("PUBLISH", "c", "x" * 9 * MIB), "^-ERR .* 8 MiB")

    def test_a_client_may_write_a_whole_pipeline_before_it_reads(self):
        client, value = self.connect(), "v" * 100_000
        client.send(encode("ECHO", value) * 200)
        self.assertTrue(all(client.read() == value for _ in range(200)))
        # Together these replies are four times as large as what the node buffers for a client.
        client.send(encode("SET", "large", value) + encode("GET", "large") * 640)
        self.assertEqual(client.read(), "+OK")
        self.assertTrue(all(client.read() == value for _ in range(640)))

    def test_a_client_that_never_reads_is_disconnected(self):
        client = self.connect()
        with self.assertRaises(ConnectionError):
            for _ in range(200):
                client.send(encode("ECHO", "x" * MIB))
        self.assertEqual(self.number("evicted_clients"), 1)

    def test_a_subscriber_that_never_reads_is_disconnected(self):
        deaf, reader, message = self.connect(), self.connect(), "x" * MIB
        self.assertEqual([deaf("SUBSCRIBE", "c"), reader("SUBSCRIBE", "c")], [["subscribe", "c", 1]] * 2)
        for sent in itertools.count():
            receivers = self.other("PUBLISH", "c", message)
            self.assertTrue(reader.read() == ["message", "c", message])
            self.assertLess(sent, 100)
            if receivers == 1:
                break
        self.assertLess(len(deaf.rest()), sent * MIB)

    def test_one_message_for_many_such_subscribers_is_not_kept_for_each(self):
        def peak():
            return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.nodes.pids[0]}/status").read_text())[1]) << 10
        for _ in range(200):
            self.connect()("SUBSCRIBE", "many")
        before = peak()
        self.assertEqual(self.other("PUBLISH", "many", "x" * 8 * MIB), 200)
        self.until("the evictions", lambda: self.number("evicted_clients") >= 180)
        self.assertLess(peak() - before, 200 * MIB)

    def test_idle_connections_cost_little(self):
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        self.assertGreater(self.number("maxclients"), 10_200, "this test needs more open files (ulimit -Hn)")
        before, address = self.number("used_memory"), ("127.0.0.1", self.nodes.resp_port(0))
        with contextlib.ExitStack() as idle:
            for thousands in range(1, 11):
                for _ in range(1000):
                    idle.enter_context(socket.socket()).connect(address)
                self.until("the connections", lambda n=thousands: self.number("connected_clients") > 1000 * n)
            self.assertEqual(self.connect()("GET", "kept"), "yes")
            self.assertLess(self.number("used_memory") - before, 64 * MIB)
        self.until("their end", lambda: self.number("connected_clients") == 2)

    def test_an_endless_or_hungry_script_fails_without_effect(self):
        client = self.connect()
        for script in ("while true do end", "local s = 'x' while true do s = s .. s end"):
            self.assertRegex(client("EVAL", f"redis.call('del', 'kept') {script}", 0), "^-ERR")

    def test_a_line_end_in_an_echoed_name_makes_no_second_reply(self):
        client = self.connect()
        for start in ([], ["CLIENT"], ["CLIENT", "SETNAME"], ["HELLO", 2], ["CLIENT", "LIST", "TYPE"]):
            self.assertRegex(client(*start, "a\r\n+OK"), "^-ERR")
            self.assertEqual(client("PING"), "+PONG")

    def test_each_command_survives_arbitrary_arguments(self):
        chance = random.Random(1)
        words = ["", "0", "1", "-1", "3", "9" * 20, "*", "[", "a\r\nb", "id", "type", "auth", "filterby", "eval", "get"]
        for name in sorted(set(self.other("COMMAND", "LIST")) - {"quit", "flushall", "client|kill"}):
            client = self.connect()
            calls = [encode(*name.split("|"), *chance.choices(words, k=count % 6)) for count in range(12)]
            client.send(b"SELECT 5\r\n" + b"".join(calls) + b"RESET\r\nQUIT\r\n")
            self.assertTrue(client.rest().endswith(b"+RESET\r\n+OK\r\n"), name)


class LimitTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start("--limits-connections-per-host", "2")

    def test_a_connection_beyond_the_limit_is_told_so(self):
        self.assertEqual([self.connect()("PING") for _ in range(3)],
                         ["+PONG", "+PONG", "-ERR max number of clients reached"])

    def test_wrong_settings_are_refused(self):
        for settings, error in [(["--resp-listen", "0.0.0.0:0"], "without encryption, whoever reaches 0.0.0.0:0"),
                                (["--resp-listen", "nonsense"], "resp_listen"),
                                (["--resp-listen", f"127.0.0.1:{self.nodes.resp_port(0)}"], "can't listen on"),
                                (["--resp-advertise", "127.0.0.1:1"], "without resp_listen")]:
            start = subprocess.run([HENGED, "--data-dir", self.new_folder(), "--client-listen", "127.0.0.1:0",
                                    "--peer-listen", "127.0.0.1:0", *settings],
                                   check=False, capture_output=True, text=True, timeout=TIMEOUT_S)
            self.assertNotEqual(start.returncode, 0)
            self.assertIn(error, start.stderr)


if __name__ == "__main__":
    unittest.main()
