"""An update whose write has met a concurrent one, step by step."""

import unittest

from fixture import henge
from henge._update_plan import UpdatePlan
from henge.v1 import client_pb2 as pb

OP = (1, 2)
DOUBT = henge.OutcomeUnknown("changed", henge.Code.ABORTED)


def read(*values):
    return henge.Read(b"k", list(values), 0, b"|".join(values), [], 0, None)


def after_write(result=None, resolver=None, leased=False):
    plan = UpdatePlan(lambda now: now.value + b"+", resolver, None, strict=leased, leased=leased)
    write = plan.on_read(read(b"a"), 0, now=10)
    assert plan.on_written(write, OP, result or henge.Receipt(b"", 2, 0, pb.Facts()), retried=True, now=10) is None
    assert plan.sought == OP
    return plan


def in_doubt():
    plan = UpdatePlan(lambda now: henge.KEEP if now.value == b"full" else now.value + b"+", None, None, False, True)
    assert plan.on_written(plan.on_read(read(b"a"), 0, now=10), OP, DOUBT, retried=True, now=10, may_redo=True) is None
    return plan


class UpdatePlanTest(unittest.TestCase):
    def test_a_resolver_merges_without_making_the_change_again(self):
        plan = after_write(resolver=b",".join)
        self.assertEqual(plan.on_read(read(b"ab", b"a+"), 2, now=10).value, b"ab,a+")
        self.assertTrue(plan.on_error(henge.Unavailable("late")).written)

    def test_the_older_version_is_taken_back_at_once_and_the_newer_one_after_a_wait(self):
        self.assertEqual(after_write().on_read(read(b"ab", b"a+"), 2, now=10).value, b"ab+")
        self.assertIsNone(after_write().on_read(read(b"a+", b"ab"), 1, now=10.2))
        self.assertEqual(after_write().on_read(read(b"a+", b"ab"), 1, now=10.3).value, b"ab+")

    def test_under_a_lease_the_newer_version_stays(self):
        plan = after_write(leased=True)
        self.assertIsNone(plan.on_read(read(b"a+", b"ab"), 1, now=10.5))
        self.assertEqual(plan.on_read(read(b"a+", b"ab"), 1, now=11.6).value, b"a+")

    def test_in_a_sloppy_bucket_a_lease_drops_no_other_version(self):
        leased = henge.Receipt(b"mine", 2, 0, pb.Facts(leased=True))
        self.assertEqual(after_write(leased).on_read(read(b"a+", b"ab"), 1, now=10).context, b"mine")
        self.assertRaises(henge.OutcomeUnknown, after_write(leased).on_read, read(b"abc"), 0, now=10.1)

    def test_a_replaced_version_counts_unless_that_took_long(self):
        self.assertTrue(after_write().on_read(read(b"a+b"), 0, now=10.5).written)
        self.assertRaises(henge.OutcomeUnknown, after_write().on_read, read(b"abc"), 0, now=11.5)
        self.assertRaises(henge.OutcomeUnknown, after_write().on_read, read(b"ab", b"a+", b"ac"), 2, now=10)

    def test_a_refused_retry_may_come_to_light(self):
        refusal = henge.ConditionFailed("changed")
        self.assertTrue(after_write(refusal).on_read(read(b"a+"), 1, now=10).written)
        self.assertRaises(henge.OutcomeUnknown, after_write(refusal).on_error, henge.Unavailable("late"))

    def test_a_write_in_doubt_comes_to_light_or_is_superseded(self):
        self.assertTrue(in_doubt().on_read(read(b"a+"), 1, now=10).written)
        plan = in_doubt()
        write = plan.on_read(read(b"b"), 0, now=10)
        self.assertIsNone(plan.on_written(write, (3, 4), henge.ConditionFailed("changed"), retried=True, now=10))
        self.assertEqual((write.value, plan.sought, plan.superseded), (b"b+", OP, OP))

    def test_a_write_in_doubt_that_nothing_supersedes_is_unknown(self):
        self.assertRaises(henge.OutcomeUnknown, in_doubt().on_read, read(b"full"), 0, now=10)
        self.assertRaises(henge.OutcomeUnknown, in_doubt().on_error, henge.Unavailable("late"))
        plan = in_doubt()
        write = plan.on_read(read(b"b"), 0, now=10)
        self.assertRaises(henge.OutcomeUnknown, plan.on_written, write, (3, 4), DOUBT, True, now=10, may_redo=True)


if __name__ == "__main__":
    unittest.main()
