"""A write that was held up does not begin after its client has left (T51)."""

import contextlib
import select
import signal
import socket
import unittest

from wire import Client, PortTest, encode

CLIENT_TIMEOUT_S = 1.2


class LeftClientTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start("--memcached-listen=127.0.0.1:0", size=3)
        cls.nodes.change_bucket("create orders --kind typed --mode strict --redis-db 0")
        cls.nodes.change_bucket("create memcached --kind cache --max-memory 8MiB --redis-db 1")

    @contextlib.contextmanager
    def frozen(self, *nodes):
        try:
            for node in nodes:
                self.nodes.freeze(node)
            yield
        finally:
            for node in nodes:
                self.nodes.nodes[node].send_signal(signal.SIGCONT)

    def time_out(self, *clients):
        """Lets the clients time out, and closes their sending side, which the node sees as a close.

        The test can still read, and so knows when the node is done with each connection.
        """
        clients[0].socket.settimeout(CLIENT_TIMEOUT_S)
        self.assertRaises(TimeoutError, clients[0].socket.recv, 1)
        clients[0].socket.settimeout(60)
        for client in clients:
            client.socket.shutdown(socket.SHUT_WR)

    def memcached(self, node):
        return self.enterContext(contextlib.closing(Client(self.nodes.port(node, "memcached"))))

    def test_a_node_that_wakes_leaves_newer_writes_alone(self):
        for node in range(3):
            known, cache = self.connect(node), self.memcached(node)
            self.assertEqual(known("SET", "order", "new"), "+OK")
            others = [self.select(database, (node + 1) % 3) for database in (0, 1)]
            with self.frozen(node):
                fresh = self.connect(node)
                known.send(encode("SET", "order", "pending"))
                fresh.send(b"PING\r\nMULTI\r\nSET order pending\r\nEXEC\r\n")
                cache.send(b"set order 0 0 7\r\npending\r\n")
                self.time_out(known, fresh, cache)
                for other in others:
                    self.until("a write", lambda other=other: other("SET", "order", "paid") == "+OK")
            for client in known, fresh, cache:
                client.rest()
            self.assertEqual(others[0]("GET", "order"), "paid")
            self.assertNotEqual(others[1]("GET", "order"), "pending")

    def test_an_end_behind_more_than_the_socket_holds(self):
        client = self.connect()
        self.assertEqual(client("SET", "behind", "paid"), "+OK")
        with self.frozen(0):
            client.send(encode("SET", "behind", "pending") + encode("SET", "blob", "v" * 100) * 3000)
            self.time_out(client)
        client.rest()
        self.assertEqual(self.connect(1)("GET", "behind"), "paid")

    def test_a_large_write_is_taken_back_from_a_frozen_sequencer(self):
        for node in range(3):
            client, other = self.connect((node + 1) % 3), self.connect((node + 2) % 3)
            self.assertEqual(client("SET", "large", "new"), "+OK")
            with self.frozen(node):
                client.send(encode("MSET", "large", "pending", *["blob", "v" * (5 << 20)] * 3))
                select.select([client.socket], [], [], CLIENT_TIMEOUT_S / 2)
                client.socket.shutdown(socket.SHUT_WR)
                self.until("a write", lambda other=other: other("SET", "large", "paid") == "+OK")
            client.rest()
            self.assertEqual(other("GET", "large"), "paid")

    def test_a_client_that_stays_is_served_after_the_freeze(self):
        stays, leaves = self.connect(), self.connect()
        with self.frozen(0):
            stays.send(encode("SET", "patient", "value"))
            self.time_out(leaves)
        self.assertEqual(stays.read(), "+OK")

    def test_a_client_may_end_its_input_and_read_on(self):
        redis, cache, count = self.connect(), self.memcached(0), 20000
        self.assertEqual(redis("SET", "count", 0), "+OK")
        for client, commands in (redis, b"INCR count\r\n" * count), (cache, b"set half 0 0 1\r\nv\r\n"):
            client.send(commands)
            client.socket.shutdown(socket.SHUT_WR)
        self.assertEqual(redis.rest().split()[-1], b":%d" % count)
        self.assertEqual(cache.rest(), b"STORED\r\n")


if __name__ == "__main__":
    unittest.main()
