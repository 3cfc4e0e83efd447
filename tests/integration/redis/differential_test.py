"""Three nodes and Debian's redis-server answer the same random commands with the same bytes and key events.

SEEDS="7 8 9" tries other commands.
"""

import os
import unittest

from random_commands import RandomCommands
from redis_nodes import Connection, redis_server, three_nodes

SEEDS = [int(seed) for seed in os.environ.get("SEEDS", "1 2 3").split()]
ROUNDS = 50


def events_until_the_mark(subscriber):
    events = [subscriber.read()]
    while b":mark\r\n" not in events[-1]:
        events.append(subscriber.read())
    return events


class DifferentialTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(three_nodes())
        # In this encoding Redis keeps the order of fields, as Henge always does.
        cls.redis_port = cls.enterClassContext(redis_server("--hash-max-listpack-value", "10000"))

    def connect(self, node, protocol):
        pair = [self.enterContext(Connection(port)) for port in (self.redis_port, self.nodes.resp_port(node % 3))]
        for connection in pair:
            self.assertRegex(connection.call("HELLO", protocol), rb"version\r\n\$\d+\r\n7\.0\.")
        return pair

    def compare(self, pair, commands):
        for i, (wanted, got) in enumerate(zip(*(connection.pipeline(commands) for connection in pair), strict=True)):
            if got != wanted:
                self.fail(f"{commands[i]}\n  Redis: {wanted}\n  Henge: {got}\n  after: {commands[max(0, i - 8):i]}")

    def compare_commands(self, seed, protocol):
        chance = RandomCommands(f"{seed} {protocol}")
        pair, subscribers = self.connect(seed, protocol), self.connect(seed + 1, protocol)
        self.compare(pair, [["FLUSHALL"], ["CONFIG", "SET", "notify-keyspace-events", "KAnm"]])
        self.compare(subscribers, [["PSUBSCRIBE", "*"]])
        for _ in range(ROUNDS):
            commands = [command for _ in range(15) for command in chance.commands()]
            self.compare(pair, [*commands, ["GET", "mark"]])
            self.assertEqual(*map(events_until_the_mark, subscribers), commands)
        self.compare(subscribers, [["PUNSUBSCRIBE"]])

    def test_commands_and_transactions(self):
        for seed in SEEDS:
            for protocol in (2, 3):
                with self.subTest(seed=seed, protocol=protocol):
                    self.compare_commands(seed, protocol)

    def test_the_libraries_of_scripts(self):
        for seed in SEEDS:
            for protocol in (2, 3):
                chance, pair = RandomCommands(f"{seed} {protocol}"), self.connect(seed, protocol)
                with self.subTest(seed=seed, protocol=protocol):
                    for _ in range(ROUNDS):
                        self.compare(pair, [command for _ in range(15) for command in chance.scripts()])


if __name__ == "__main__":
    unittest.main()
