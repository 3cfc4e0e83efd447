"""Checks the SDK of one language against behaviours.toml, its manual, and the cluster's guarantees under faults.

Usage: sdk_test.py LANGUAGE [TEST...]     SDK_DIRECTORY=DIRECTORY keeps the installation for further runs.
"""

import collections
import concurrent.futures
import contextlib
import hashlib
import os
import re
import signal
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

from callers import order, started

import behaviours_test  # isort: skip
import contexts_test  # isort: skip
import cuts_test  # isort: skip
from fixture import TIMEOUT_S, TOP, SdkTest, processes  # isort: skip
from links import Link, LinkedNodes  # isort: skip
from wire import Nodes  # isort: skip

LANGUAGE = sys.argv.pop(1)
FENCES = {"go": "go", "java": "java", "node": "ts"}
FAILOVER_MS = 300
CALL_MS = 20_000


def setUpModule():
    global DIRECTORY
    DIRECTORY = Path(os.environ.get("SDK_DIRECTORY")
                     or unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="henge-sdk-")))
    order(LANGUAGE, "build", DIRECTORY)


@contextlib.contextmanager
def connected(endpoints, failover_ms=FAILOVER_MS, *settings):
    with started(DIRECTORY, endpoints, failover_ms, *settings) as call:
        assert call.greeting == "OK", call.greeting
        yield call


class BehaviourTest(behaviours_test.TableTest):
    def test_the_table(self):
        self.check_table(connected)


class CutTest(cuts_test.CutCases):
    caller = staticmethod(connected)


class PartitionTest(cuts_test.PartitionCases):
    caller = staticmethod(connected)


class ContextTest(contexts_test.ContextCases):
    caller = staticmethod(connected)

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


class CallsTest(SdkTest):
    def test_the_tests_of_the_language(self):
        order(LANGUAGE, "test", DIRECTORY, env={**os.environ, "HENGE_ENDPOINTS": self.nodes.endpoints})

    def test_the_examples_of_its_page(self):
        page = (TOP / f"docs/reference/sdks/{LANGUAGE}.md").read_text()
        examples = re.findall(rf"```{FENCES[LANGUAGE]}\n(.*?)```", page, re.DOTALL)
        self.assertNotEqual(examples, [])
        for example in examples:
            file = self.folder / "example"
            file.write_text(example.replace("127.0.0.1:7400", self.nodes.endpoints))
            self.assertNotEqual(order(LANGUAGE, "example", DIRECTORY, file), "")

    def test_a_closed_client_leaves_nothing_behind(self):
        with connected(self.nodes.endpoints) as call:
            self.assertEqual({call("put", "default", key, CALL_MS) for key in range(20)}, {"ok"})
            self.assertGreater(call.sockets(), 0)
            self.assertEqual(call("close", "-", "-", CALL_MS), "ok")
            self.until("the end of its connections", lambda: call.sockets() == 0)
            self.assertRegex(call("put", "default", "late", CALL_MS), "^not-applied ")
            self.assertIn("closed", call("message", "-", "-", 0))

    def test_behind_a_load_balancer_it_dials_nothing_else(self):
        balancer = self.enterContext(contextlib.closing(Link(self.nodes.client_ports[0])))
        with connected(f"127.0.0.1:{balancer.port}", FAILOVER_MS, "endpoints_only=1") as call:
            self.assertEqual({call("put", "default", key, CALL_MS) for key in range(20)}, {"ok"})
            balancer.set_broken(True)
            self.assertNotEqual(call("get", "default", 0, 500), "ok")
            balancer.set_broken(False)
            self.assertEqual(call("get", "default", 0, CALL_MS), "ok")

    def test_wrong_addresses_are_named(self):
        unused = f"127.0.0.1:{processes.free_ports(1)[0]}"
        for address, code in (unused, "UNAVAILABLE"), ("127.0.0.1:port", "INVALID_ARGUMENT"):
            with self.subTest(address), started(DIRECTORY, address, FAILOVER_MS) as call:
                self.assertRegex(call.greeting, f"^{code} .*{address}")

    def test_wrong_arguments_are_explained(self):
        with connected(self.nodes.endpoints) as call:
            for words, ending, message in ((("put", "default", "k" * 5000), "INVALID_ARGUMENT", "key"),
                                           (("put", "none", "k"), "NOT_FOUND", "none"),
                                           (("get", "none", "k"), "NOT_FOUND", "none"),
                                           (("increment", "default", "k"), "[A-Z_]+", "linearizable")):
                self.assertRegex(call(*words, CALL_MS), f"^not-applied {ending}$")
                self.assertIn(message, call("message", "-", "-", 0))


class AccessTest(unittest.TestCase):
    def test_tls_and_tokens(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="henge-sdk-")))
        digest = hashlib.sha256(b"secret").hexdigest()
        (folder / "access.toml").write_text(f'[app]\ntokens = ["sha256:{digest}"]\nbuckets = {{ "*" = "admin" }}\n')
        nodes = self.enterContext(Nodes(folder, ("--access-file", str(folder / "access.toml")), size=1, tls=True))
        authority = f"ca={next(Path(nodes.folder, 'pki').glob('client*ca.crt'))}"
        with connected(nodes.endpoints, FAILOVER_MS, authority, "token=secret") as call:
            self.assertEqual(call("put", "default", "k", CALL_MS), "ok")
        for settings, error in ((authority, "token=wrong"), "^UNAUTHENTICATED .*token"), (("token=secret",), "(?i)TLS"):
            with self.subTest(settings), started(DIRECTORY, nodes.endpoints, FAILOVER_MS, *settings) as call:
                self.assertRegex(call.greeting, error)


class Shoppers:
    """Several clients add items to one cart, and count in one key."""

    def __init__(self):
        self.stop = threading.Event()
        self.items = {}  # The outcome of the call that added each item.
        self.increments = []

    def work(self, name, endpoints):
        with connected(endpoints) as call:
            while not self.stop.is_set():
                item = f"{name}.{len(self.items)}"
                self.items[item] = call("add", "default", f"cart={item}", CALL_MS).split()[0]
                self.increments.append(call("increment", "linearizable", "counter", CALL_MS).split()[0])


class FaultTest(SdkTest):
    @staticmethod
    def Nodes(folder, size):
        return LinkedNodes(folder, ("--shards=1",), size, 0)

    def disturb(self, shoppers):
        def go_on():
            """Waits until the clients have got past the fault, and the other nodes have had time to notice it."""
            wanted, since = shoppers.increments.count("ok") + 20, time.monotonic()
            self.until("progress", lambda: shoppers.increments.count("ok") >= wanted and time.monotonic() > since + 1)

        go_on()
        for node in range(self.SIZE):
            self.nodes.kill(node)
            go_on()
            self.nodes.bring_back(node)
        first = self.client.bucket("linearizable").owners("counter")[0].id - 1
        self.nodes.freeze(first)
        try:
            go_on()
        finally:
            self.nodes.nodes[first].send_signal(signal.SIGCONT)
        go_on()
        with self.nodes.isolated(self.client.owners("cart")[0].id - 1):
            go_on()
        go_on()

    def test_carts_and_a_counter_lose_and_double_nothing(self):
        shoppers = Shoppers()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            workers = [pool.submit(shoppers.work, name, self.nodes.endpoints) for name in "ab"]
            try:
                self.disturb(shoppers)
            finally:
                shoppers.stop.set()
                for worker in workers:
                    worker.result()
        self.nodes.run(["wait-converged", "--timeout=60s"], 2 * TIMEOUT_S)
        cart = {item for value in self.client.get("cart", quorum=3).values for item in value.decode().split(",")}
        self.assertEqual([item for item, end in shoppers.items.items() if end == "ok" and item not in cart], [])
        self.assertEqual([item for item in cart if shoppers.items.get(item) not in ("ok", "unknown")], [])
        ends = collections.Counter(shoppers.increments)
        count = int(self.client.get("counter", bucket="linearizable").value)
        print(f"{LANGUAGE}: items {dict(collections.Counter(shoppers.items.values()))}, increments {dict(ends)}")
        self.assertTrue(ends["ok"] <= count <= ends["ok"] + ends["unknown"], (count, ends))


if __name__ == "__main__":
    unittest.main()
