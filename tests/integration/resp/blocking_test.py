"""Blocking commands on three nodes, through the Redis port and through `henge redis`."""

import itertools
import socket
import struct
import subprocess
import unittest

from wire import TIMEOUT_S, PortTest, encode


class BlockingTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start(size=3)

    def await_blocked(self, node, count):
        self.until(f"{count} blocked clients", lambda: self.nodes.figure(node, "henge_resp_blocked_clients") == count)

    def await_places(self, count):
        self.until(f"{count} places in line",
                   lambda: sum(self.nodes.figure(i, "henge_typed_blocked_commands") for i in range(3)) == count)

    def block(self, node, *words):
        client = self.connect(node)
        number = client("CLIENT", "ID")
        client.send(encode(*words))
        self.await_blocked(node, 1)
        return client, number

    def henge(self, *arguments):
        child = self.enterContext(subprocess.Popen(self.nodes.henge_command("redis", *arguments),
                                                   text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(child.kill)
        return child

    def test_each_blocking_command_waits_and_is_woken_from_another_node(self):
        entry = [["k", [["1-1", ["f", "v"]]]]]
        cases = {"BLPOP x k 0": ["k", "a"], "BRPOP k 0": ["k", "a"], "BLMOVE k to LEFT LEFT 0": "a",
                 "BRPOPLPUSH k to 0": "a", "BLMPOP 0 1 k LEFT": ["k", ["a"]], "BZPOPMIN k 0": ["k", "a", "1"],
                 "BZPOPMAX k 0": ["k", "a", "1"], "BZMPOP 0 1 k MIN": ["k", [["a", "1"]]],
                 "XREAD COUNT 1 BLOCK 0 STREAMS k $": entry,
                 "XREADGROUP GROUP streams c NOACK BLOCK 0 STREAMS k >": entry}
        writer = self.connect(0)
        self.assertCountEqual([name for name, _, flags, *_ in writer("COMMAND") if "+blocking" in flags],
                              [line.split()[0].lower() for line in cases])
        for i, (line, reply) in enumerate(cases.items()):
            writer.lines("DEL k", "XGROUP CREATE k streams $ MKSTREAM" if "GROUP" in line else "PING")
            client, _ = self.block(1 + i % 2, *line.split())
            writer.lines({"BZ": "ZADD k 1 a", "XR": "XADD k 1-1 f v"}.get(line[:2], "RPUSH k a"))
            self.assertEqual(client.read(), reply, line)

    def test_earlier_replies_come_at_once_and_later_commands_wait(self):
        client = self.connect(1)
        client.send(b"INCR p\r\nBLPOP pipe 0\r\nINCR p\r\nBLPOP pipe 0.01\r\nPING\r\n")
        self.assertEqual(client.read(), 1)
        self.await_blocked(1, 1)
        self.assertEqual(self.connect(2).lines("GET p", "RPUSH pipe a"), ["1", 1])
        self.assertEqual([client.read() for _ in range(4)], [["pipe", "a"], 2, None, "+PONG"])

    def test_nothing_is_popped_for_a_connection_that_has_ended(self):
        closed, half_closed, (_, killed) = (self.block(node, "BLPOP", "ended", 0) for node in range(3))
        closed[0].send(b"DEL ended\r\n" * 100_000)
        closed[0].close()
        half_closed[0].send(b"RPUSH ended late\r\n")
        half_closed[0].socket.shutdown(socket.SHUT_WR)
        self.assertEqual(half_closed[0].rest(), b"")
        self.assertEqual(self.connect(2)("CLIENT", "KILL", "ID", killed), 1)
        for node in range(3):
            self.await_blocked(node, 0)
        self.assertEqual(self.connect().lines("RPUSH ended a", "LRANGE ended 0 -1"), [1, ["a"]])

    def test_a_push_right_behind_the_close_of_a_waiter_stays(self):
        writer = self.connect(0)
        for i in range(30):
            client = self.connect(i % 3)
            client.send(encode("BRPOP", f"raced{i}", 0))
            client.close()
            writer("LPUSH", f"raced{i}", "job")
        self.await_places(0)
        self.until("all jobs", lambda: writer.lines(*(f"LLEN raced{i}" for i in range(30))) == [1] * 30)

    def test_what_a_closed_connection_has_taken_goes_back_to_its_place(self):
        writer = self.connect(0)
        writer.lines("RPUSH l a b c", "RPUSH l2 a x c", "ZADD z 0.1 a 2 b inf c",
                     *(f"XADD s {i} f v" for i in (1, 2, 3)),
                     "XGROUP CREATE s g 0", "XREADGROUP GROUP g c COUNT 1 STREAMS s >")
        reads = ("LRANGE l 0 -1", "LRANGE l2 0 -1", "ZRANGE z 0 -1 WITHSCORES", "XINFO GROUPS s")
        before = writer.lines(*reads)
        lines = ("BLPOP none l 0", "BRPOP l 0", "BLMPOP 0 1 l LEFT COUNT 2", "BLMPOP 0 1 l RIGHT", "BRPOPLPUSH l l2 0",
                 "BLMOVE l l2 LEFT RIGHT 0", "BLMOVE l l LEFT RIGHT 0", "BZPOPMIN z 0", "BZPOPMAX z 0",
                 "BZMPOP 0 1 z MAX COUNT 9", "XREADGROUP GROUP g c BLOCK 0 STREAMS s >",
                 "XREADGROUP NOACK GROUP g c BLOCK 0 STREAMS s >")
        observer = self.connect(1)
        for protocol, line in itertools.product((2, 3), lines):
            client = self.connect(1)
            number, _ = client.lines("CLIENT ID", f"HELLO {protocol}")
            # MSG_MORE holds the command back, so that it leaves together with the close of the connection.
            client.send(encode(*line.split()), socket.MSG_MORE)
            client.close()
            self.until("the end", lambda number=number: not observer("CLIENT", "LIST", "ID", number))
            self.until(f"the elements of {line}", lambda: writer.lines(*reads) == before)

    def test_a_reply_that_was_sent_only_in_part_goes_back(self):
        writer, client = self.connect(0), self.connect(1)
        for _ in range(2):
            writer("RPUSH", "large", "x" * 500_000)
        client.send(encode("BLMPOP", 0, 1, "large", "LEFT", "COUNT", 2))
        self.assertEqual(client.socket.recv(1), b"*")
        client.close()
        self.until("the items", lambda: writer("LLEN", "large") == 2)

    def test_an_element_that_was_read_stays_away_however_the_connection_ends(self):
        writer, half_closed, reset, closed = (self.connect(1) for _ in range(4))
        writer("RPUSH", "read", "a", "b", "c")
        half_closed.send(b"BLPOP read 0\r\n", socket.MSG_MORE)
        half_closed.socket.shutdown(socket.SHUT_WR)
        self.assertEqual([half_closed.read(), half_closed.rest()], [["read", "a"], b""])
        reset.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        for client, item in ((reset, "b"), (closed, "c")):
            self.assertEqual(client("BLPOP", "read", 0), ["read", item])
            client.close()
        self.assertIsNone(writer("BLPOP", "read", 0.3))

    def test_client_unblock(self):
        operator = self.connect(1)
        for reason, reply in (("", None), ("ERROR", "-UNBLOCKED client unblocked via CLIENT UNBLOCK")):
            client, number = self.block(1, "BRPOP", "never", 0)
            self.assertRegex(operator("CLIENT", "LIST", "ID", number), " flags=b .* cmd=brpop ")
            for refusal in operator.lines(*(f"CLIENT UNBLOCK {number}{junk}" for junk in ("x", " x", " ERROR x"))):
                self.assertRegex(refusal, "^-ERR")
            self.assertEqual(operator.lines(*[f"CLIENT UNBLOCK {number} {reason}"] * 2), [1, 0])
            self.assertEqual([client.read(), client("PING")], [reply, "+PONG"])

    def test_a_wait_outlasts_the_default_timeouts_and_is_no_slow_request(self):
        def seconds():
            return sum(self.nodes.figure(i, f"henge_{name}_duration_seconds_sum") for i in range(3)
                       for name in ("request", "resp_batch"))
        endless = self.henge("BLPOP", "cli", "0")
        self.await_places(1)
        before = seconds()
        self.assertIsNone(self.connect()("BLPOP", "never", 5.5))
        self.assertLess(seconds() - before, 2)
        self.connect()("RPUSH", "cli", "a")
        self.assertEqual(endless.communicate(timeout=TIMEOUT_S)[0], "cli\na\n")

    def test_a_grpc_call_that_ends_takes_its_waiter_along(self):
        killed = self.henge("BLPOP", "grpc", "0")
        self.await_places(1)
        killed.kill()
        self.assertNotEqual(self.henge("--timeout", "500ms", "BLPOP", "grpc", "0").wait(TIMEOUT_S), 0)
        self.await_places(0)
        self.assertEqual(self.connect().lines("RPUSH grpc a", "LLEN grpc"), [1, 1])


if __name__ == "__main__":
    unittest.main()
