"""Cases of the Python SDK alone, on nodes behind relays. ../sdks has the cases of all SDKs."""

import unittest

from fixture import SdkTest, henge
from relay import RelayedNodes, Script


class RelayedTest(SdkTest):
    Nodes = RelayedNodes

    def test_a_write_that_waits_for_sites_stays_at_its_node(self):
        client = self.new_client(failover_timeout=0.05, sites=1)
        self.assertEqual(client.put("sites", b"1", timeout=2).sites, 0, "the bucket is local")
        self.nodes.script = script = Script(b"sites", ["silent"])
        self.assertRaises(henge.OutcomeUnknown, client.put, "sites", b"2", blind=True, timeout=0.5)
        self.assertEqual([request.sites for _, request in script.requests], [1])
        self.assertRaisesRegex(henge.InvalidArgument, "WAITSITES", client.increment, "sites", bucket="typed")
        self.assertRaisesRegex(henge.InvalidArgument, "WAITSITES", client.execute, "SET", "sites", 1)
        self.assertRaises(henge.InvalidArgument, client.put, "sites", b"3", sites=5)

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
    unittest.main()
