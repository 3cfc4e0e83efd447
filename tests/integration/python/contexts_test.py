"""Contexts that pass from one SDK to another. ../sdks/sdk_test.py runs the cases with the other languages."""

import functools
import unittest

from fixture import SdkTest, henge
from python_caller import python_caller

CALL_MS = 20_000
KINDS = "default", "linearizable", "typed"


class ContextCases(SdkTest):
    """`call` uses the SDK under test, and `client` is the other side. A subclass gives the `caller`."""

    def setUp(self) -> None:
        self.call = self.enterContext(self.caller(self.nodes.endpoints, CALL_MS))

    def context_of(self, name: str, bucket: str, word: str) -> str:
        self.assertEqual(self.call(name, bucket, word, CALL_MS), "ok")
        return self.call("context", "-", "-", 0)

    def test_receipts_are_conditions_in_the_other_sdk(self) -> None:
        for bucket in KINDS:
            with self.subTest(bucket):
                client = self.client.bucket(bucket)
                first = self.context_of("write", bucket, "passed=1")
                second = client.put_if("passed", b"2", context=bytes.fromhex(first)).context
                self.assertEqual(self.call("write-if", bucket, f"passed=3={first}", CALL_MS), "not-applied ABORTED")
                third = self.context_of("write-if", bucket, f"passed=3={second.hex()}")
                self.assertRaises(henge.ConditionFailed, client.delete_if, "passed", context=second)
                deleted = client.delete_if("passed", context=bytes.fromhex(third)).context
                self.context_of("write-if", bucket, f"passed=4={deleted.hex()}")
                self.assertEqual(client.get("passed").values, [b"4"])

    def test_the_context_of_a_scanned_key_is_a_condition(self) -> None:
        for bucket in KINDS:
            with self.subTest(bucket):
                client = self.client.bucket(bucket)
                client.put("scanned", b"1")
                (item,) = client.scan(prefix="scanned")
                self.context_of("write-if", bucket, f"scanned=2={item.context.hex()}")
                self.assertRaises(henge.ConditionFailed, client.put_if, "scanned", b"3", context=item.context)

    def test_a_receipt_that_covers_no_value_replaces_none_in_the_other_sdk(self) -> None:
        self.client.put("touched", b"1", quorum=3)
        theirs = bytes.fromhex(self.context_of("touch", "default", "touched"))
        self.client.put("touched", b"2", context=theirs, quorum=3)
        ours = self.client.touch("touched", 3600).context.hex()
        self.context_of("write-over", "default", f"touched=3={ours}")
        for name in "delete-over", "write-if":
            self.assertEqual(self.call(name, "default", f"touched=4={ours}", CALL_MS), "not-applied INVALID_ARGUMENT")
        self.assertEqual(sorted(self.client.get("touched", quorum=3).values), [b"1", b"2", b"3"])


class PythonTest(ContextCases):
    caller = staticmethod(functools.partial(python_caller, henge.Client))

    def test_a_condition_holds_after_the_reaping_of_a_key_that_was_read_as_deleted(self) -> None:
        def reaped() -> list[float]:
            return [self.nodes.figure(node, "henge_reaped_records_total") for node in range(self.SIZE)]

        client = self.client.with_options(quorum=3)
        client.put("reaped", b"1")
        client.delete("reaped")
        seen = client.get("reaped")
        self.until("the reaping", lambda: all(reaped()))
        client.put_if("reaped", b"2", context=seen.context)
        self.assertRaises(henge.ConditionFailed, client.put_if, "reaped", b"3", context=seen.context)
        self.assertEqual(client.get("reaped").values, [b"2"])


if __name__ == "__main__":
    unittest.main(defaultTest="PythonTest")
