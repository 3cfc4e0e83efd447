"""Redis commands through outages that outlast their first attempt."""

import select
import signal
import unittest

from outage_test import OutageCase

OUTAGE_S = 18  # Longer than a blocked command searches for its sequencer in one attempt.


class LongOutageTest(OutageCase):
    def assert_silent(self, clients, seconds):
        ready = select.select([client.socket for client in clients], [], [], seconds)[0]
        self.assertEqual([one.recv(1000) for one in ready], [])

    def lose_majority(self):
        self.nodes.stop(1, 2)
        self.await_signals("-LOADING", "fail")

    def test_commands_wait_for_the_majority_and_run_once_unless_their_client_has_gone(self):
        self.begin()
        self.nodes.change_bucket("create wide --kind typed --placement spread --redis-db 1")
        self.nodes.change_bucket("create locks --kind linearizable --redis-db 2")
        self.connect().lines("SET k v", "RPUSH full a")
        waiter = self.sending("BRPOP q 0")
        self.lose_majority()
        cases = {("INCR n",): 1, ("GET k",): "v", ("MULTI", "INCR t", "EXEC"): [1], ("WATCH k",): "+OK",
                 ("EVAL \"return redis.call('incr', 'e')\" 0",): 1, ("BLPOP none 1",): None,
                 ("SELECT 1", "MSET a 1 b 2"): "+OK", ("SELECT 2", "SET lock me NX"): "+OK", ("SELECT 3", "INCR n"): 1}
        clients = {lines: self.sending(*lines) for lines in cases}
        for lines, client in clients.items():
            for _ in lines[1:]:
                self.assertIn(client.read(), ("+OK", "+QUEUED"))
        impatient = [self.sending(line) for line in ("INCR gone", "LPOP full", "BLPOP full 0")]
        self.assert_silent([waiter, *impatient, *clients.values()], OUTAGE_S)
        for client in impatient:
            client.close()
        self.nodes.bring_back(1)
        self.assertEqual({lines: client.read() for lines, client in clients.items()}, cases)
        self.assertEqual(self.sending().lines("GET gone", "LLEN full", "LPUSH q a"), [None, 1, 1])
        self.assertEqual(waiter.read(), ["q", "a"])

    def test_the_wait_ends_in_a_form_that_clients_retry(self):
        self.begin("--resp-outage-wait", "6s")
        self.connect()("SET", "k", "v")
        self.lose_majority()
        plain, piped, blocked = self.sending("INCR n"), self.sending("INCR n", "ECHO x"), self.sending("BRPOP q 0")
        self.assertRegex(self.sending("CONFIG SET notify-keyspace-events KA").read(), "^-LOADING")
        for client in (plain, piped):
            self.assertRegex(client.read(), "^-LOADING the command had no effect: the key needs a majority")
        self.assertEqual([plain("ECHO", "x"), piped.rest(), blocked.rest()], ["x", b"", b""])

    def test_waiting_commands_hold_up_no_shutdown(self):
        self.begin()
        self.connect()("SET", "k", "v")
        self.lose_majority()
        clients = [self.sending(line) for line in ("INCR n", "GET k", "BRPOP q 0")]
        self.assert_silent(clients, 6)
        self.nodes.stop(0)
        self.assertEqual([client.rest() for client in clients], [b""] * 3)
        self.assertNotIn("DrainTimedOut", self.nodes.log(0))

    def test_an_increment_in_doubt_gets_an_error_that_nobody_retries(self):
        self.begin()
        # KEYS returns only once the SET is applied. So the INCR below starts at once: it waits neither for the key to
        # be loaded nor for the replication of the SET.
        self.assertEqual(self.connect().lines("SET n 0", "KEYS *"), ["+OK", ["n"]])
        for i, node in enumerate(self.nodes.nodes[1:], 1):
            self.nodes.freeze(i)
            self.addCleanup(node.send_signal, signal.SIGCONT)
        client = self.sending("INCR n", "GET k")
        self.assertRegex(client.read(), "^-ERR the outcome is unknown")
        self.assertRegex(client.read(), "^-TRYAGAIN")
        self.assertEqual(client("ECHO", "x"), "x")
        self.await_signals("-LOADING", "fail")

    def test_the_error_for_a_key_that_loads_blames_no_owner(self):
        self.begin("--resp-outage-wait", "0s", size=1)
        client = self.connect()
        for _ in range(25):
            self.assertIsInstance(client("RPUSH", "large", *range(20_000)), int)
        self.nodes.stop(0)
        self.nodes.bring_back(0)
        client = self.connect()
        self.assertIsNone(client("GET", "other"))
        client.send(b"LPOP large\r\n")
        self.assert_silent([client], 0.1)
        # Freezing the node makes the loading of the large key outlast the command's timeout, however fast the machine
        # is.
        self.nodes.freeze(0)
        self.assert_silent([client], 5)
        self.nodes.nodes[0].send_signal(signal.SIGCONT)
        self.assertRegex(client.read(), "^-LOADING the command had no effect: a large key is still being loaded")
        self.until("the load", lambda: client("LPOP", "large") == "0")


if __name__ == "__main__":
    unittest.main()
