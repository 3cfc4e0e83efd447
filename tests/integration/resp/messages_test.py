"""A subscriber that stays connected gets each acknowledged message once: in bursts, and beside slow or dying nodes."""

import contextlib
import itertools
import signal
import socket
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from wire import PortTest, encode, sequencer_of

END = "end"
PUBLISH_IN_SCRIPT = "redis.call('INCR', KEYS[1]) return redis.call('PUBLISH', ARGV[1], ARGV[2])"


def transaction(*commands):
    return b"".join(encode(*words) for words in (("MULTI",), *commands, ("EXEC",)))


def execute(client, *commands):
    """Runs a transaction, and returns the reply to EXEC."""
    client.send(transaction(*commands))
    return [client.read() for _ in range(len(commands) + 2)][-1]


def labels_until_end(subscriber):
    """Returns the first word of each message before END."""
    labels = (subscriber.read()[-1].split(" ", 1)[0] for _ in itertools.count())
    return list(itertools.takewhile(lambda label: label != END, labels))


class MessagesTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start(size=3)
        cls.nodes.await_links()
        cls.nodes.await_state()

    def setUp(self):
        self.pool = self.enterContext(ThreadPoolExecutor(40))
        self.assertEqual(self.connect()("SET", "first", 1), "+OK")
        self.sequencer = sequencer_of(self.nodes)
        self.near, self.far = (node for node in range(3) if node != self.sequencer)

    def listen(self, node, channel):
        """Returns a future of the labels that a new subscriber gets."""
        subscriber = self.connect(node)
        self.assertEqual(subscriber("SUBSCRIBE", channel), ["subscribe", channel, 1])
        return self.pool.submit(labels_until_end, subscriber)

    def end(self, channel):
        execute(self.connect(self.near), ("INCR", "count"), ("PUBLISH", channel, END))

    @contextlib.contextmanager
    def frozen(self, node):
        self.nodes.freeze(node)
        try:
            yield
        finally:
            self.nodes.nodes[node].send_signal(signal.SIGCONT)


class BurstTest(MessagesTest):
    def test_one_transaction_may_publish_more_than_a_queue_holds(self):
        got = self.listen(self.far, "burst")
        labels = [str(number) for number in range(2000)]
        messages = (("PUBLISH", "burst", f"{label} {'x' * 10_000}") for label in labels)
        self.assertEqual(execute(self.connect(self.near), ("INCR", "count"), *messages)[1:], [1] * len(labels))
        self.end("burst")
        self.assertEqual(got.result(), labels)

    def test_transactions_scripts_and_plain_publishers_wait_for_room(self):
        got = self.listen(self.far, "room")

        def publish(client, name):
            for turn in range(4):
                text = f"{name}/{turn} {'x' * 200_000}"
                if name % 3 == 0:
                    self.assertEqual(execute(client, ("INCR", "count"), ("PUBLISH", "room", text))[1], 1)
                elif name % 3 == 1:
                    self.assertEqual(client("EVAL", PUBLISH_IN_SCRIPT, 1, "count", "room", text), 1)
                else:
                    self.assertEqual(client("PUBLISH", "room", text), 1)
        clients = [self.connect(self.sequencer) for _ in range(32)]
        before = self.nodes.figure(self.sequencer, "henge_pubsub_published_total")
        with self.frozen(self.far):
            publishers = [self.pool.submit(publish, client, name) for name, client in enumerate(clients)]
            self.until("a full queue",
                       lambda: self.nodes.figure(self.sequencer, "henge_pubsub_published_total") >= before + 88)
        for publisher in publishers:
            publisher.result()
        self.end("room")
        self.assertCountEqual(got.result(), [f"{name}/{turn}" for name in range(32) for turn in range(4)])

    def test_the_key_events_of_one_script_all_arrive(self):
        client = self.connect(self.near)
        self.assertEqual(client("CONFIG", "SET", "notify-keyspace-events", "E$"), "+OK")
        self.addCleanup(client, "CONFIG", "SET", "notify-keyspace-events", "")
        self.nodes.await_state()
        got = self.listen(self.far, "__keyevent@0__:set")
        script = "local key = 'k ' .. string.rep('x', 1000) for i = 1, 20000 do redis.call('SET', key, i) end"
        self.assertIsNone(client("EVAL", script, 0))
        client("SET", END, 1)
        self.assertEqual(got.result(), ["k"] * 20000)


class SlowMemberTest(MessagesTest):
    def test_a_frozen_member_holds_up_no_later_subscription(self):
        subscriber, publisher = self.connect(self.near), self.connect(self.near)
        subscriber("SUBSCRIBE", "a")
        with self.frozen(self.far):
            subscriber.send(encode("UNSUBSCRIBE", "a") + encode("PING") + encode("SUBSCRIBE", "b"))
            # Like Celery, the client doesn't await the confirmations.
            time.sleep(0.5)
            self.assertEqual(publisher("PUBLISH", "b", "result"), 1)
            self.assertEqual([subscriber.read() for _ in range(4)],
                             [["unsubscribe", "a", 0], "+PONG", ["subscribe", "b", 1], ["message", "b", "result"]])

    def test_a_client_that_has_closed_its_side_gets_its_confirmations(self):
        client = self.connect(self.near)
        with self.frozen(self.far):
            client.send(encode("SUBSCRIBE", "c") + encode("UNSUBSCRIBE", "c") + encode("ECHO", "last"))
            client.socket.shutdown(socket.SHUT_WR)
            self.assertEqual([client.read() for _ in range(3)],
                             [["subscribe", "c", 1], ["unsubscribe", "c", 0], "last"])


class FailoverTest(MessagesTest):
    def test_acknowledged_messages_outlive_their_sequencer_in_order(self):
        subscribers = [self.listen(node, "orders") for node in (self.near, self.far)]
        ranks, enough = {}, threading.Event()

        def write(client, name):
            for turn in itertools.takewhile(lambda _: not enough.is_set(), itertools.count()):
                reply = execute(client, ("INCR", "count"), ("PUBLISH", "orders", f"{name}/{turn}"))
                if isinstance(reply, list):
                    ranks[f"{name}/{turn}"] = reply[0]
        writers = [self.pool.submit(write, self.connect(self.near), name) for name in range(16)]
        self.addCleanup(enough.set)
        self.until("the first writes", lambda: len(ranks) > 200)
        # The frozen node's messages pile up at the sequencer, so its death surely leaves some undelivered.
        with self.frozen(self.far):
            wanted = len(ranks) + 200
            self.until("further writes", lambda: len(ranks) > wanted)
            self.nodes.kill(self.sequencer)
        wanted = len(ranks) + 200
        self.until("writes at the next sequencer", lambda: len(ranks) > wanted)
        enough.set()
        for writer in writers:
            writer.result()
        self.end("orders")
        for subscriber in subscribers:
            self.assertEqual([label for label in subscriber.result() if label in ranks], sorted(ranks, key=ranks.get))


if __name__ == "__main__":
    unittest.main()
