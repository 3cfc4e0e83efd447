"""Contexts that pass from one SDK to another."""

from callers import CALL_MS, connected
from fixture import SdkTest, henge

KINDS = "default", "linearizable", "typed"


class ContextTest(SdkTest):
    """`call` uses the SDK under test, and `client` is the other side."""

    def setUp(self) -> None:
        self.call = self.enterContext(connected(self.nodes.endpoints, CALL_MS))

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


class UnseenTest(SdkTest):
    """In Go, Java and Node a context makes a write conditional in each bucket without siblings.

    C++ and Python ignore it in a typed bucket, as their earlier releases do.
    """

    setUp, context_of = ContextTest.setUp, ContextTest.context_of

    def check_keeps_unseen(self, call, bucket, key, context):
        for name in "write-over", "delete-over":
            self.assertEqual(call(name, bucket, f"{key}=mine={context}", CALL_MS), "not-applied ABORTED")
        self.assertEqual(self.client.get(key, bucket=bucket).value, b"unseen")

    def test_a_write_with_a_receipt_is_conditional_in_a_bucket_without_siblings(self):
        for bucket in "typed", "linearizable":
            with self.subTest(bucket):
                receipt = self.context_of("write", bucket, "over=1")
                receipt = self.context_of("write-over", bucket, f"over=2={receipt}")
                self.client.put("over", b"unseen", bucket=bucket)
                self.check_keeps_unseen(self.call, bucket, "over", receipt)
                for nothing in "", "00":
                    self.assertEqual(self.call("write-over", bucket, f"over=3={nothing}", CALL_MS),
                                     "not-applied ABORTED")
                    self.context_of("write-over", bucket, f"absent{nothing}=1={nothing}")

    def test_so_is_the_first_write_in_a_bucket_that_the_client_doesnt_know(self):
        self.client.create_bucket("new", kind="typed")
        self.nodes.await_state()
        self.client.put("k", b"seen", bucket="new")
        seen = self.client.get("k", bucket="new")
        self.client.put("k", b"unseen", bucket="new")
        self.check_keeps_unseen(self.call, "new", "k", seen.context.hex())
