"""Three nodes and Redis 7.4, from conda-forge, answer the same random commands with the same bytes and key events.

SEEDS="7 8 9" tries other commands.
"""

import itertools
import os
import re
import time
import unittest

import random_commands
import random_queues
import random_sets
from random_commands import RandomCommands
from redis_nodes import BUILD, Connection, redis_server, three_nodes

from perf.redis_clusters import conda_program  # isort: skip

SEEDS = [int(seed) for seed in os.environ.get("SEEDS", "1 2 3").split()]
ROUNDS = 50
ROUNDS_OF_A_SPILL = 5
# After a stall of this length, a command may fail over to another node. Its keyspace events are then not guaranteed
# (docs/reference/redis-differences.md).
FAILOVER_S = 0.3
ATTEMPTS = 3


def oracle():
    return conda_program("redis-server", BUILD, "redis-server=7.4")


def with_digits_of(got, wanted):
    """Returns `wanted` with its overlong doubles written as in `got`.

    Redis shows about one double in a thousand with more digits than it needs.
    """
    number = rb"(?:\$\d+\r\n|,)(-?\d+(?:\.\d+)?(?:e[-+]\d+)?)\r\n"
    shown = {float(one[1]): one[0] for one in re.finditer(number, got)}

    def as_shown(one):
        is_double = not one[1].lstrip(b"-").isdigit() or abs(float(one[1])) > 2**64
        is_long = len(re.sub(rb"e.*|\D", b"", one[1]).strip(b"0")) > 15
        return shown.get(float(one[1]), one[0]) if is_double and is_long else one[0]
    return re.sub(number, as_shown, wanted)


def events_until_the_mark(subscriber):
    events = [subscriber.read()]
    while b":mark\r\n" not in events[-1]:
        events.append(subscriber.read())
    return events


class Comparing(unittest.TestCase):
    program = None
    settings = ()

    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(three_nodes(*cls.settings))
        os.environ["LC_ALL"] = "C"  # SORT ALPHA in Redis depends on the locale.
        # These settings keep Redis in the listpack encoding, where it keeps the order of members as Henge always does.
        cls.redis_port = cls.enterClassContext(redis_server("--hash-max-listpack-value", "10000",
                                                            "--zset-max-listpack-entries", "10000",
                                                            program=cls.program or oracle()))

    def connect(self, node, protocol):
        pair = [self.enterContext(Connection(port)) for port in (self.redis_port, self.nodes.resp_port(node % 3))]
        for connection in pair:
            self.assertRegex(connection.call("HELLO", protocol), rb"version\r\n\$\d+\r\n\d+\.\d+\.")
        return pair

    def compare(self, pair, commands, family=None):
        comparable = getattr(family, "comparable", lambda _, reply: reply)
        for i, (wanted, got) in enumerate(zip(*(connection.pipeline(commands) for connection in pair), strict=True)):
            if got != wanted and comparable(commands[i], got) != comparable(commands[i], with_digits_of(got, wanted)):
                self.fail(f"{commands[i]}\n  Redis: {wanted}\n  Henge: {got}\n  after: {commands[max(0, i - 8):i]}")

    def compare_commands(self, family, seed, protocol, spilled, attempts=ATTEMPTS):
        """Compares replies and key events. If the events differ after a stall, it tries again."""
        chance = RandomCommands(f"{seed} {protocol} {spilled}", family)
        pair, subscribers = self.connect(seed, protocol), self.connect(seed + 1, protocol)
        self.compare(pair, [["FLUSHALL"], ["CONFIG", "SET", "notify-keyspace-events", "KAnm"]])
        self.compare(subscribers, [["PSUBSCRIBE", "*"]])
        slowest_s = 0
        for number in range(ROUNDS // 2):
            spill = family.SPILL if spilled and number % ROUNDS_OF_A_SPILL == 0 else []
            commands = [command for _ in range(15) for command in chance.commands()]
            began = time.monotonic()
            self.compare(pair, [*spill, *commands], family)
            # The event of this GET ends the round's events. It is sent alone, so that its event can't be lost with
            # those of a write.
            self.compare(pair, [["GET", "mark"]])
            slowest_s = max(slowest_s, time.monotonic() - began)
            wanted, got = map(events_until_the_mark, subscribers)
            if got != wanted and slowest_s >= FAILOVER_S and attempts > 1:
                print(f"seed {seed}: other events after a stall of {slowest_s:.1f} s, starting again", flush=True)
                self.compare_commands(family, seed, protocol, spilled, attempts - 1)
                return
            self.assertEqual(wanted, got, commands)
        self.compare(subscribers, [["PUNSUBSCRIBE"]])


class DifferentialTest(Comparing):
    def compare_family(self, family, *categories):
        """Compares Henge with Redis on the random commands of the module `family`.

        Each Redis command in the ACL `categories` must succeed at least once, both on small collections and on
        collections that are too large for one record ("spilled").
        """
        redis = self.enterContext(Connection(self.redis_port))
        listed = b"".join(redis.call("ACL", "CAT", category) for category in categories).decode()
        wanted = {name for name in listed.split() if not re.search(r"^[*$]|\|help$|^pf(debug|selftest)$", name)}
        for spilled in (False, True):
            redis.call("CONFIG", "RESETSTAT")
            for seed, protocol in itertools.product(SEEDS, (2, 3)):
                with self.subTest(seed=seed, protocol=protocol, spilled=spilled):
                    self.compare_commands(family, seed, protocol, spilled)
            stats = redis.call("INFO", "commandstats").decode()
            counts = re.findall(r"cmdstat_(.*):calls=(\d+).*failed_calls=(\d+)", stats)
            self.assertEqual(wanted - {name for name, calls, failed in counts if calls != failed}, set())

    def test_strings_hashes_and_keys(self):
        self.compare_family(random_commands, "string", "bitmap", "hash")

    def test_sets_and_sorted_sets(self):
        self.compare_family(random_sets, "set", "sortedset", "geo", "hyperloglog")

    def test_lists_and_streams(self):
        self.compare_family(random_queues, "list", "stream")

    def test_the_libraries_of_scripts(self):
        for seed in SEEDS:
            for protocol in (2, 3):
                chance, pair = RandomCommands(f"{seed} {protocol}", random_commands), self.connect(seed, protocol)
                with self.subTest(seed=seed, protocol=protocol):
                    for _ in range(ROUNDS):
                        self.compare(pair, [command for _ in range(15) for command in chance.scripts()])


class LargeFlushTest(Comparing):
    """Makes each flush replace the database's bucket with an empty one, as the flush of a large database does."""

    settings = ("--limits-flush-deletes=0",)

    def test_commands_and_events_after_a_flush(self):
        for family in random_commands, random_sets, random_queues:
            self.compare_commands(family, SEEDS[0], 3, spilled=False)

    def test_flushes_among_commands(self):
        for seed, family in zip(itertools.cycle(SEEDS), (random_commands, random_sets, random_queues)):
            chance, pair = RandomCommands(f"{seed} flushes", family), self.connect(seed, 2)
            for flush in ["FLUSHALL"], ["FLUSHDB"], ["FLUSHDB", "ASYNC"]:
                self.compare(pair, [["SET", "present", "v"], ["WATCH", "present"], flush,
                                    ["MULTI"], ["DBSIZE"], ["EXEC"], ["RANDOMKEY"], ["SCAN", "0"],
                                    *(command for _ in range(100) for command in chance.commands())], family)


if __name__ == "__main__":
    unittest.main()
