"""Single calls from bare stubs that the network delivers after their client has given up."""

import contextlib
import runpy
import sys
import time
import unittest

import grpc
from fixture import TIMEOUT_S, TOP, SdkTest, henge
from henge.v1 import client_pb2 as pb
from henge.v1 import client_pb2_grpc

sys.path.insert(1, str(TOP / "tests/integration/resp"))
from links import Link  # isort: skip

DELAY_S = 3
VALID_S = 0.5
TOO_LATE = henge.Code.DEADLINE_EXCEEDED, pb.OUTCOME_NOT_APPLIED


class Lost(grpc.RpcError):
    def code(self) -> grpc.StatusCode:
        return grpc.StatusCode.UNAVAILABLE

    def details(self) -> str:
        return "the connection broke"


class LateCallTest(SdkTest):
    def stub(self, port: int) -> client_pb2_grpc.KvStub:
        channel = grpc.insecure_channel(f"127.0.0.1:{port}", [("grpc.enable_http_proxy", 0)])
        return client_pb2_grpc.KvStub(self.enterContext(channel))

    def test_a_delayed_put_erases_nothing(self) -> None:
        calls = []
        for bucket in "default", "linearizable", "typed", "cache":
            link = self.enterContext(contextlib.closing(Link(self.nodes.client_ports[0])))
            stub = self.stub(link.port)
            clock = stub.Get(pb.Request(bucket=bucket, key=b"delayed"), timeout=TIMEOUT_S)
            link.delay_s = DELAY_S
            put = pb.Request(bucket=bucket, key=b"delayed", value=b"old", replace=True, clock_id=clock.clock_id,
                             valid_until_us=clock.time_us + int(VALID_S * 1e6))
            calls.append((bucket, link, stub.Put.future(put, timeout=TIMEOUT_S)))
        time.sleep(VALID_S)  # As client.proto says, the client writes the key again only after that time.
        for bucket, link, _ in calls:
            link.delay_s = 0
            self.client.put("delayed", b"new", bucket=bucket)
        for bucket, _, call in calls:
            with self.subTest(bucket):
                reply = call.result()
                self.assertEqual(self.client.get("delayed", bucket=bucket).values, [b"new"])
                self.assertEqual((reply.code, reply.outcome), TOO_LATE)

    def test_a_time_on_the_clock_of_another_node_is_refused(self) -> None:
        one, other = map(self.stub, self.nodes.client_ports[:2])

        def put(clock: pb.Reply) -> pb.Reply:
            return other.Put(pb.Request(key=b"foreign", value=b"1", replace=True, clock_id=clock.clock_id,
                                        valid_until_us=clock.time_us + int(TIMEOUT_S * 1e6)), timeout=TIMEOUT_S)

        refusal = put(one.Get(pb.Request(key=b"foreign"), timeout=TIMEOUT_S))
        self.assertEqual((refusal.code, refusal.outcome), TOO_LATE)
        self.assertFalse(self.client.get("foreign", quorum=3))
        self.assertEqual(put(refusal).code, 0, "the refusal tells the node's own clock")

    def test_the_example_repeats_a_put_only_once_its_lost_attempt_is_harmless(self) -> None:
        example = runpy.run_path(str(TOP / "client/examples/client.py"))
        one, other = map(self.stub, self.nodes.client_ports[:2])
        sent, late = [], []

        def put(request: pb.Request, timeout: float) -> pb.Reply:
            sent.append(pb.Request.FromString(request.SerializeToString()))
            if len(sent) == 1:
                raise Lost
            if len(sent) == 2:
                late.append(one.Put(sent[0], timeout=timeout))
            return other.Put(request, timeout=timeout)

        example["clock"].hear(one.Get(pb.Request(key=b"example"), timeout=TIMEOUT_S))
        example["mutate"](put, key=b"example", value=b"1", replace=True)
        self.assertEqual([(reply.code, reply.outcome) for reply in late], [TOO_LATE])
        # The second attempt still has a time on the clock of the first node.
        self.assertEqual([(put.attempt, put.retry) for put in sent[:3]], [(1, False), (2, True), (3, True)])
        self.assertEqual(self.client.get("example", quorum=3).values, [b"1"])


if __name__ == "__main__":
    unittest.main()
