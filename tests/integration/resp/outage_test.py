"""What Redis clients see while their node shuts down, or has no majority."""

import contextlib
import unittest

from wire import Client, PortTest


class OutageCase(PortTest):
    def begin(self, *settings, size=3):
        self.start(*settings, size=size)
        self.addCleanup(self.doClassCleanups)
        self.port = self.nodes.resp_port(0)

    def sending(self, *lines):
        """Sends the lines from a new client of the first node, and returns that client.

        It uses the saved port, because the node removes its ready file, which names its ports, when it loses the
        majority.
        """
        client = self.enterContext(contextlib.closing(Client(self.port)))
        client.send("".join(f"{line}\r\n" for line in lines).encode())
        return client

    def await_signals(self, ping, state):
        client = self.sending()
        self.until(ping, lambda: client("PING").startswith(ping))
        self.assertIn(f"cluster_state:{state}\r\n", client("CLUSTER", "INFO"))


class OutageTest(OutageCase):
    def test_a_shutdown_closes_each_kind_of_client_without_an_error(self):
        self.begin(size=1)
        busy = self.sending()
        blocked = [self.sending(line) for line in ("BRPOP q 0", "BZPOPMIN z 0", "XREAD BLOCK 0 STREAMS s $")]
        self.until("the waiters", lambda: busy.info("clients")["blocked_clients"] == "3")
        late = {line: self.sending() for line in ("INCR m", "EVAL return 0", "WATCH m", "PUBLISH c m", "SUBSCRIBE c",
                                                  "DBSIZE", "BLPOP q 0", "EXEC")}
        late["EXEC"].lines("MULTI", "PUBLISH c m")
        self.nodes.nodes[0].terminate()
        count = 0
        with contextlib.suppress(ConnectionError):
            while True:
                self.assertEqual(busy.lines("MULTI", "INCR n", "PUBLISH c m", "EXEC")[-1], [count + 1, 0])
                count += 1
        for line, client in late.items():
            client.send(f"{line}\r\n".encode())
        self.assertEqual({client.rest() for client in (*blocked, *late.values())}, {b""})
        self.nodes.nodes[0].wait()
        self.nodes.stop(0)
        self.nodes.bring_back(0)
        self.assertEqual(self.connect().lines("INCRBY n 0", "GET m"), [count, None])

    def test_a_lone_node_says_so_unasked_unless_it_can_serve_alone(self):
        self.begin()
        self.await_signals("+PONG", "ok")
        self.nodes.stop(1, 2)
        self.await_signals("-LOADING this node reaches too few", "fail")
        self.nodes.bring_back(1, 2)
        self.await_signals("+PONG", "ok")
        self.nodes.change_bucket("create lone --kind typed --write-quorum 1 --redis-db 0")
        self.nodes.stop(1, 2)
        self.assertEqual(self.sending().lines("INCR n", "PING"), [1, "+PONG"])


if __name__ == "__main__":
    unittest.main()
