"""Versioned keys on five nodes: updates behind a load balancer, bare stubs, and calls while owners are dead."""

import concurrent.futures
import json
import unittest
from pathlib import Path

import grpc
from fixture import BUILD, SdkTest, henge, run
from henge.v1 import client_pb2 as pb
from henge.v1 import client_pb2_grpc


def count_up(read):
    return b"%d" % (int(read.value or 0) + 1)


class OwnersTest(SdkTest):
    SIZE = 5

    def kill(self, *nodes):
        for node in nodes:
            self.nodes.kill(node)
        # Until the other nodes know that the restarted nodes are back, a sloppy write goes to stand-in nodes, and a
        # read may miss it.
        self.addCleanup(self.nodes.run, ["--timeout=120s", "wait-converged"], 120)
        self.addCleanup(self.nodes.bring_back, *nodes)

    def test_updates_at_each_node_count_once(self):
        def count(endpoint):
            client = self.new_client(endpoints=endpoint, endpoints_only=True)
            return [client.update("counter", count_up).facts.leased for _ in range(20)]

        with concurrent.futures.ThreadPoolExecutor(self.SIZE) as pool:
            leased = [one for some in pool.map(count, self.nodes.endpoints.split(",")) for one in some]
        self.assertEqual(leased, [True] * 100)
        self.assertEqual(self.client.get("counter").value, b"100")

    def test_a_bare_stub_replaces_a_value_in_each_kind_of_bucket(self):
        channel = grpc.insecure_channel(self.nodes.endpoints.split(",")[0], [("grpc.enable_http_proxy", 0)])
        stub = client_pb2_grpc.KvStub(self.enterContext(channel))
        for bucket in "default", "linearizable", "typed", "cache":
            for value in b"1", b"2":
                reply = stub.Put(pb.Request(bucket=bucket, key=b"bare", value=value, replace=True), timeout=60)
                self.assertEqual(reply.code, 0, reply.message)
            self.assertEqual(self.client.get("bare", bucket=bucket).values, [b"2"])
        self.assertEqual(stub.Put(pb.Request(key=b"bare", value=b"3", quorum=3), timeout=60).code, 0)
        self.assertEqual(len(self.client.get("bare").values), 2, "a put without `replace` adds a sibling")
        for wrong in {"context": reply.context or b"x"}, {"if_unchanged": True}:
            reply = stub.Put(pb.Request(key=b"bare", replace=True, **wrong), timeout=60)
            self.assertEqual((reply.code, reply.outcome), (henge.Code.INVALID_ARGUMENT, pb.OUTCOME_NOT_APPLIED))

    def test_a_conditional_write_with_a_context_in_each_kind_of_bucket(self):
        for client in map(self.client.bucket, ("default", "linearizable", "typed")):
            client.put_if("form", b"1", context=client.get("form").context)
            seen = client.get("form")
            client.put("form", b"2")
            self.assertRaises(henge.ConditionFailed, client.put_if, "form", b"3", context=seen.context)
            self.assertRaises(henge.ConditionFailed, client.delete_if, "form", context=seen.context)
            self.assertRaises(henge.InvalidArgument, client.delete_if, "form", context=b"")
            self.assertRaises(henge.InvalidArgument, client.put_if, "form", b"3", context=seen.context, version=1)
            client.delete_if("form", context=client.get("form").context)
            self.assertFalse(client.get("form"))

    def test_the_command_writes_only_an_unchanged_key(self):
        def command(*words):
            return run(Path(BUILD, "bin/henge"), "--endpoints", self.nodes.endpoints, "--timeout", "60s", *words)

        self.client.put("edited", b"1")
        condition = "--if-unchanged", "--context", json.loads(command("get", "edited", "-o", "json"))["context"]
        command("put", "edited", "2", *condition)
        self.assertRaisesRegex(AssertionError, "ABORTED", command, "delete", "edited", *condition)
        self.assertEqual(self.client.get("edited").value, b"2")

    def test_all_keys_are_served_while_two_nodes_are_dead(self):
        keys = [f"served:{i}" for i in range(40)]
        self.client.put_many(dict.fromkeys(keys, b"1"), quorum=3, strict=True)
        self.kill(3, 4)
        lone = 0
        for key in keys:
            alive = sum(owner.id <= 3 for owner in self.client.owners(key))
            lone += alive == 1
            read = self.client.get(key)
            self.assertEqual(read.value, b"1")
            self.assertEqual(self.client.put(key, b"2").siblings, 1)
            updated = self.client.update(key, count_up)
            # A busy machine may make a live owner miss a call, so the reply's `facts` are predictable only with a
            # single live owner.
            if alive == 1:
                self.assertEqual((read.facts.partial, updated.facts.leased), (True, False))
            self.assertEqual(self.client.get(key).value, b"3")
            self.client.delete(key)
            self.assertFalse(self.client.get(key))
        self.assertGreater(lone, 0)

    def test_a_delete_without_an_owner_fails(self):
        self.client.put("session", b"logged in", quorum=3, strict=True)
        self.kill(*(owner.id - 1 for owner in self.client.owners("session")))
        receipt = self.client.put("session", b"renewed")
        self.assertTrue(receipt.blind)
        for context in None, receipt.context:
            with self.assertRaisesRegex(henge.Error, "would come back"):
                self.client.delete("session", context=context, timeout=3)


if __name__ == "__main__":
    unittest.main()
