"""Compares the commands that Redis 7.4 lacks with Valkey from conda-forge, as differential_test.py does."""

import unittest

import random_newer
from differential_test import ROUNDS, SEEDS, Comparing
from random_commands import RandomCommands
from redis_nodes import BUILD

from perf.redis_clusters import peer_program  # isort: skip


class ValkeyTest(Comparing):
    @classmethod
    def setUpClass(cls):
        cls.program = peer_program("valkey-server", BUILD)
        super().setUpClass()

    def test_fields_pieces_and_functions(self):
        for seed in SEEDS:
            for protocol in (2, 3):
                chance, pair = RandomCommands(f"{seed} {protocol}", random_newer), self.connect(seed, protocol)
                with self.subTest(seed=seed, protocol=protocol):
                    self.compare(pair, [["FLUSHALL"], ["FUNCTION", "FLUSH"]])
                    for number in range(ROUNDS):
                        if number % 10 == 5:
                            self.compare(pair, [*random_newer.SPILL, chance.words("FUNCTION LOAD REPLACE? library")])
                        self.compare(pair, [chance.command() for _ in range(60)], random_newer)


if __name__ == "__main__":
    unittest.main()
