"""What a client concludes from the latency of its nodes, step by step."""

import time
import unittest

from fixture import henge
from henge._bounds import RetryQuota
from henge._latency import MEMORY_S, RecentLatency
from henge._retry import Attempts, Cause, Failure, budget_us
from henge._steps import run


class RecentLatencyTest(unittest.TestCase):
    def setUp(self):
        self.now, self.one, self.other = 0.0, RecentLatency(), RecentLatency()

    def answer(self, node, took, span=1.0):
        end = self.now + span
        while self.now < end:
            self.now += took
            node.note_answer(took, self.now)

    def is_avoided(self):
        return self.one.is_much_slower_than(self.other, self.now)

    def test_a_far_node_is_avoided_within_a_second_and_cleared_by_one_answer(self):
        self.answer(self.other, 0.001)
        self.answer(self.one, 0.001)
        self.answer(self.one, 0.21, span=0.8)
        self.assertTrue(self.is_avoided())
        self.one.note_answer(0.001, self.now)
        self.assertFalse(self.is_avoided())

    def test_similar_nodes_keep_their_shares(self):
        for quicker, slower in (0.0005, 0.005), (0.08, 0.15):
            self.answer(self.other, quicker)
            self.answer(self.one, slower)
            self.assertFalse(self.is_avoided())

    def test_on_a_busy_machine_an_ordinary_trial_clears_a_node(self):
        for took in (0.001, 0.01, 0.02, 0.03) * 50:
            self.answer(self.other, took, span=took / 2)
        self.answer(self.one, 0.2)
        self.other.note_answer(1, self.now)
        self.assertTrue(self.is_avoided())
        self.one.note_answer(0.02, self.now)
        self.assertFalse(self.is_avoided())

    def test_slow_calls_among_quick_ones_do_not_count(self):
        for took in (0.001, 1) * 20:
            self.answer(self.one, took, span=took / 2)
            self.assertTrue(self.one.is_quick())

    def test_a_node_of_which_nothing_recent_is_known_is_worth_a_call(self):
        self.answer(self.one, 0.1)
        self.assertTrue(self.is_avoided())
        self.answer(self.other, 0.1)
        self.assertFalse(self.is_avoided())
        self.answer(self.one, 0.1, span=MEMORY_S + 1)
        self.assertTrue(self.is_avoided())

    def test_trials_are_rare_for_busy_and_for_idle_clients(self):
        self.answer(self.one, 0.1)
        self.assertEqual(sum(self.one.take_trial(call / 1000) for call in range(10_000)), 10)
        self.assertEqual(sum(self.one.take_trial(20 + call) for call in range(320)), 10)


class RoundTripTest(unittest.TestCase):
    def test_the_budget_leaves_time_for_the_round_trip_but_keeps_half(self):
        self.assertAlmostEqual(budget_us(5, 0.08), 4_870_000, delta=1)
        self.assertAlmostEqual(budget_us(0.1, 0.08), 45_000, delta=1)

    def test_no_attempt_begins_whose_answer_would_be_late(self):
        attempts = Attempts(time.monotonic() + 60, RetryQuota())
        attempts.round_trip = 60
        with self.assertRaisesRegex(henge.Unavailable, "^n2 is down$"):
            run(attempts.retry(Failure(Cause.REFUSED, henge.Code.UNAVAILABLE, "n2 is down")))

    def test_silence_does_not_hide_an_earlier_answer(self):
        attempts = Attempts(time.monotonic() + 60, RetryQuota())
        run(attempts.retry(Failure(Cause.REFUSED, henge.Code.UNAVAILABLE, "n2 is down")))
        error = attempts.error(Failure(Cause.SILENT, henge.Code.DEADLINE_EXCEEDED, "no answer"))
        self.assertIn("no answer; before that: n2 is down", str(error))


if __name__ == "__main__":
    unittest.main()
