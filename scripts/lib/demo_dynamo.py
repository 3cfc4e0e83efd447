"""The Dynamo part of scripts/demo: a hint, siblings, and a Merkle repair. It has four nodes of its own, since only a
node that doesn't own a key can keep a hint of it."""

import os
import shlex
import subprocess
import sys

from perf import clusters, processes

NODES = 4
KEYS = 4000
TIMEOUT_S = 120


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


class DynamoCluster(clusters.HengeCluster):
    def _bench_command(self) -> list[str]:
        # Without --in-place, the readiness probe would create and drop a bucket. A node still counts the keys of a
        # dropped bucket for a while.
        return [*super()._bench_command(), "--in-place"]  # type: ignore[no-untyped-call]


class DynamoDemo:
    def __init__(self, cluster: clusters.HengeCluster) -> None:
        self._cluster = cluster

    def hand_a_hint_off(self) -> None:
        say("== Hinted handoff: a write gets its three copies although one of its owners is dead")
        owners = [int(name[1:]) - 1 for name in self._cluster.run(["explain", "greeting"], TIMEOUT_S)["owners"]]
        dead = owners[-1]
        (fallback,) = set(range(NODES)) - set(owners)
        say(f"   the ring gives 'greeting' to {', '.join(f'n{i + 1}' for i in owners)}; SIGKILL for n{dead + 1}")
        self._cluster.kill(dead)
        self._show("put greeting hello --blind --consistency 3")
        say(f"   hints that n{fallback + 1} keeps for n{dead + 1}: {self._await(fallback, 'henge_hints_pending', 1)}")
        self._cluster.start(dead)
        delivered = self._await(fallback, "henge_hints_delivered_total", 1)
        say(f"   n{dead + 1} is back; hints that n{fallback + 1} has delivered: {delivered}")

    def merge_siblings(self) -> None:
        say("== Version vectors: two clients change the same version of a cart, and neither write is lost")
        self._show("put cart tea")
        context = self._read_cart(["tea"])
        self._show("put cart tea,milk --context $SEEN", context)
        self._show("put cart tea,honey --context $SEEN", context)
        context = self._read_cart(["tea,honey", "tea,milk"])
        self._show("put cart tea,honey,milk --context $SEEN", context)
        self._read_cart(["tea,honey,milk"])

    def refill_a_disk(self) -> None:
        say("== Merkle trees: a node loses its disk, and gets its records back although no client reads them")
        self._cluster.fill(KEYS, 100)
        self._cluster.run(["wait-converged"], TIMEOUT_S)
        had = self._await(0, "henge_keys", KEYS // 2)
        say(f"   n1 has {had} keys; SIGKILL, and it starts with an empty directory")
        self._cluster.replace_disk(0)
        has = self._await(0, "henge_keys", had)
        say(f"   n1 has compared its trees with those of the others, and has {has} keys again")

    def _await(self, node: int, metric: str, least: int) -> int:
        seen = [0]

        def is_reached() -> bool:
            seen[0] = int(self._cluster.figure(node, metric) or 0)
            return seen[0] >= least

        self._cluster.await_that(f"{metric} of n{node + 1}", is_reached, TIMEOUT_S)
        return seen[0]

    def _read_cart(self, wanted: list[str]) -> str:
        """Reads and prints the cart, and checks that it has the values `wanted`. Returns the read's causal context."""
        read = self._cluster.run(["get", "cart"], TIMEOUT_S)
        values = sorted(one["value"] for one in read["values"])
        say(f"   henge {'get cart':<44} {'two siblings: ' if len(values) == 2 else ''}{' and '.join(values)}")
        if values != wanted:
            raise processes.Failure(f"the cart has {values}, not {wanted}")
        return str(read["context"])

    def _show(self, command: str, context: str = "") -> None:
        words = self._cluster.henge_command(*shlex.split(command.replace("$SEEN", context)))
        done = subprocess.run(words, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
                              env=processes.environment())
        say(f"   henge {command:<44} {done.stdout.strip().partition(os.linesep)[0]}")
        if done.returncode != 0:
            raise processes.Failure(f"henge {command} ended with status {done.returncode}")


def show(directory: str, build: str) -> None:
    say("== Starting four nodes, to show the techniques of Dynamo")
    with DynamoCluster(directory, build, size=NODES) as cluster:  # type: ignore[no-untyped-call]
        demo = DynamoDemo(cluster)
        demo.hand_a_hint_off()
        demo.merge_siblings()
        demo.refill_a_disk()
