"""Two clients that update a cart and a counter, while nodes are killed, frozen and cut off."""

import collections
import concurrent.futures
import signal
import threading
import time

from callers import CALL_MS, connected
from fixture import TIMEOUT_S, SdkTest
from links import LinkedNodes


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
        print(f"items {dict(collections.Counter(shoppers.items.values()))}, increments {dict(ends)}")
        self.assertTrue(ends["ok"] <= count <= ends["ok"] + ends["unknown"], (count, ends))
