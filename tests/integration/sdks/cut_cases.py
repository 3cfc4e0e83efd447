"""One client that reaches all nodes, while they are cut off from each other."""

import contextlib
import itertools
import signal
import threading
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from callers import CALL_MS, connected
from fixture import TIMEOUT_S, RedisNodes, SdkTest
from proxies import TappedLink

FAILOVER_MS = 500
PARTITION_S = 4  # Long enough for a client to try the nodes again that it has left.


class CutNodes(RedisNodes):
    """Nodes whose peer connections can be cut, also at the moment when a certain value is about to leave a node."""

    def __init__(self, folder: Path, size: int) -> None:
        super().__init__(folder, ("--shards=1",), size=size)
        self._links: dict[tuple[int, int], TappedLink] = {}
        self._trap: tuple[bytes, int, Callable[[], object] | None] | None = None
        self._trapping = threading.Lock()

    def _command(self, i: int) -> list[str]:
        self._links = self._links or {(one, other): TappedLink(self.peer_ports[other], partial(self._tap, one))
                                      for one, other in itertools.permutations(range(self.size), 2)}
        dial = ",".join(f"n{to + 1}=127.0.0.1:{link.port}" for (at, to), link in self._links.items() if at == i)
        return [*super()._command(i), f"--peer-dial={dial}"]

    def __exit__(self, *error: object) -> None:
        super().__exit__(*error)
        for link in self._links.values():
            link.close()

    def _tap(self, dialer: int, data: bytes) -> None:
        with self._trapping:
            if not self._trap or self._trap[0] not in data or self._trap[1] != dialer:
                return
            (_, node, meanwhile), self._trap = self._trap, None
            if meanwhile:
                self.freeze(node)
            self.cut(node)
        if meanwhile:
            try:
                meanwhile()
            finally:
                self.nodes[node].send_signal(signal.SIGCONT)

    def cut(self, *side: int) -> None:
        for (one, other), link in self._links.items():
            link.set_broken((one in side) != (other in side))

    def cut_after_mint(self, node: int, value: str, meanwhile: Callable[[], object] | None = None) -> None:
        """Cuts the node off once it has made a version with this value, and before any peer has that version.

        The node stands still while `meanwhile` runs, so it answers its client only afterwards.
        """
        self._trap = value.encode(), node, meanwhile

    def heal(self) -> None:
        assert self._trap is None, "the value has never left its node"
        self.cut()
        self.await_state()
        self.run(["wait-converged", "--timeout=60s"], 2 * TIMEOUT_S)


class CutTest(SdkTest):
    """The key's first owner makes a version and reaches nobody, so the SDK sends the write to the next owner."""

    Nodes = CutNodes

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.client.create_bucket("strict", mode="strict")
        cls.nodes.await_state()

    @contextlib.contextmanager
    def case(self, bucket: str, key: str) -> Iterator[tuple[Callable[..., str], Callable[..., str], int]]:
        """Yields two callers for a key that holds "first", and its first owner. Heals the cluster afterwards.

        The second caller asks only the second owner. An attempt at the first one would replace the version there.
        """
        first, second, _ = self.client.owners(key)
        self.client.put(key, b"first", bucket=bucket, quorum=3, strict=True)
        with (connected(self.nodes.endpoints, CALL_MS) as writer,
              connected(second.address, CALL_MS, "endpoints_only=1") as other):
            try:
                yield (lambda name, *words: writer(name, bucket, "=".join([key, *words]), CALL_MS),
                       lambda name, *words: other(name, bucket, "=".join([key, *words]), CALL_MS), first.id - 1)
            finally:
                self.nodes.heal()

    def check_replaced(self, bucket: str, retried: list[str], later: list[str], left: list[bytes]) -> None:
        key = f"{self.id()}:{bucket}"
        with self.case(bucket, key) as (writer, other, owner):
            self.nodes.cut_after_mint(owner, "first+")
            self.assertEqual([writer(*retried), other(*later)], ["ok", "ok"])
        self.assertEqual(self.client.get(key, bucket=bucket, quorum=3, strict=True).values, left)

    def test_a_deleted_put_stays_gone(self) -> None:
        for bucket in "default", "strict":
            with self.subTest(bucket):
                self.check_replaced(bucket, ["write", "first+"], ["delete"], [])

    def test_a_deleted_update_stays_gone(self) -> None:
        for bucket in "default", "strict":
            with self.subTest(bucket):
                self.check_replaced(bucket, ["append"], ["delete"], [])

    def test_a_second_put_gets_no_sibling(self) -> None:
        self.check_replaced("default", ["write", "first+"], ["write", "second"], [b"second"])

    def test_a_conditional_put_that_is_refused_after_its_mint_is_unknown(self) -> None:
        key = self.id()
        with self.case("default", key) as (writer, rival, owner):
            self.nodes.cut_after_mint(owner, "first+", meanwhile=lambda: rival("delete"))
            self.assertEqual(writer("write-if", "first+", self.client.get(key).context.hex()), "unknown ABORTED")


class PartitionTest(SdkTest):
    Nodes = CutNodes
    SIZE = 5

    def keys_of_all_owners(self) -> list[str]:
        """Returns keys with the value "0", which have each of the two first nodes at each place among their owners."""
        keys = (f"{self.id()}:{i}" for i in range(500))
        kinds = {tuple(min(owner.id, 3) for owner in self.client.owners(key)): key for key in keys}
        self.client.put_many(dict.fromkeys(kinds.values(), b"0"), quorum=3, strict=True)
        return list(kinds.values())

    def unleased_writes(self) -> float:
        return sum(self.nodes.figure(node, "henge_unleased_writes_total") for node in range(self.SIZE))

    def test_updates_stay_with_the_majority_of_their_owners(self) -> None:
        keys, unleased, rounds = self.keys_of_all_owners(), self.unleased_writes(), 0
        with connected(self.nodes.endpoints, CALL_MS) as call:
            self.nodes.cut(0, 1)
            try:
                end = time.monotonic() + PARTITION_S
                while time.monotonic() < end:
                    self.assertEqual({call("append", "default", key, CALL_MS) for key in keys}, {"ok"})
                    rounds += 1
            finally:
                self.nodes.heal()
        self.assertEqual(self.unleased_writes() - unleased, 0, f"of {rounds * len(keys)} updates")
        for key in keys:
            self.assertEqual(self.client.get(key, quorum=3, strict=True).values, [b"0" + b"+" * rounds])

    def test_a_lone_owner_serves_if_the_others_hang(self) -> None:
        keys = self.keys_of_all_owners()
        with connected(self.nodes.endpoints, FAILOVER_MS) as call:
            self.assertEqual({call("get", "default", key, CALL_MS) for key in keys}, {"ok"})
            self.addCleanup(self.nodes.heal)
            for node in 0, 1:
                self.nodes.freeze(node)
                self.addCleanup(self.nodes.nodes[node].send_signal, signal.SIGCONT)
            for name in "get", "append", "put", "delete":
                self.assertEqual({call(name, "default", key, CALL_MS) for key in keys}, {"ok"}, name)
