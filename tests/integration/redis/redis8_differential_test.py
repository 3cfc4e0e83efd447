"""Compares the commands that only Redis 8 has, as differential_test.py does. Redis 8 comes from conda-forge."""

import itertools
import unittest

import random_deletions
from differential_test import SEEDS, Comparing
from redis_nodes import BUILD

from perf.redis_clusters import conda_program  # isort: skip


class Redis8Test(Comparing):
    @classmethod
    def setUpClass(cls) -> None:
        cls.program = conda_program("redis-server", BUILD, "redis-server=8.8")
        super().setUpClass()

    def test_deletions_from_streams(self) -> None:
        for seed, spilled in itertools.product(SEEDS, (False, True)):
            with self.subTest(seed=seed, spilled=spilled):
                self.compare_commands(random_deletions, seed, 2 + seed % 2, spilled)


if __name__ == "__main__":
    unittest.main()
