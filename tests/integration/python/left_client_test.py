"""A call that has timed out at a frozen node does not begin when that node wakes (T51)."""

import signal
import unittest

import grpc
from fixture import TIMEOUT_S, SdkTest
from henge.v1 import client_pb2 as pb


class LeftClientTest(SdkTest):
    def caller(self, node):
        """Returns a function that runs commands by plain gRPC, without the SDK's time limit for beginning a write."""
        address = f"127.0.0.1:{self.nodes.client_ports[node]}"
        channel = self.enterContext(grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)]))
        execute = channel.unary_unary("/henge.v1.Kv/Execute", pb.ExecuteRequest.SerializeToString)
        return lambda line, timeout=TIMEOUT_S: execute(
            pb.ExecuteRequest(bucket="typed", commands=[{"words": line.split()}]), timeout=timeout)

    def test_the_newer_write_stays(self):
        for node in range(3):
            frozen, other = self.caller(node), self.caller((node + 1) % 3)
            frozen(b"SET order new")
            self.nodes.freeze(node)
            try:
                self.assertRaises(grpc.RpcError, frozen, b"SET order pending", 1)
                self.until("a write", lambda other=other: b"OK" in other(b"SET order paid"))
            finally:
                self.nodes.nodes[node].send_signal(signal.SIGCONT)
            self.nodes.run(["wait-converged", "--timeout=60s"], TIMEOUT_S)
            self.assertIn(b"paid", frozen(b"GET order"))


if __name__ == "__main__":
    unittest.main()
