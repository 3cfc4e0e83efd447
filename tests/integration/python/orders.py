"""A shop whose writers change orders and their index in transactions, and whose readers judge all that they see.

Transaction number N of a user puts `order:N`, `open:N` and `last`, increments `count`, and deletes an older order and
an older entry of the index. So `last` and `count` alone tell which keys the user must have. No item has a condition,
so a retry that ran a second time would show in the count.
"""

import collections
import contextlib
import itertools
import threading
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from fixture import TIMEOUT_S, henge, processes

KEPT = {"order": 12, "open": 3}  # How many of the newest keys of each kind stay.
USERS = "{ada}:", "{bob}:"
PAUSE_S = 0.003  # Between two calls of a thread, so that the nodes get their share of a small machine.
STEPS = 5  # The calls that each thread must make before and after a disturbance.
State = dict[str, int]


def changes_of(number: int) -> tuple[list[str], list[str]]:
    """Returns the keys that a transaction sets to its number, and the keys that it deletes."""
    return ([*(f"{kind}:{number:06}" for kind in KEPT), "last"],
            [f"{kind}:{number - kept:06}" for kind, kept in KEPT.items()])


def whole_state(last: int, count: int) -> State:
    """Returns a user's keys after transaction number `last`, if `count` transactions have run since any flush."""
    if not count:
        return {}
    return {"last": last, "count": count} | {f"{kind}:{number:06}": number for kind, kept in KEPT.items()
                                             for number in range(last - min(kept, count) + 1, last + 1)}


def state_of(user: str, records: Iterable[Any]) -> State:
    return {one.key.decode().removeprefix(user): int(one.value) for one in records if one.values}


class Shop:
    """The writers and readers of one bucket. An error in any of them fails `go_on` or the end of `working`."""

    def __init__(self, client: henge.Client, bucket: str) -> None:
        self.writer = self.reader = client.bucket(bucket)
        self.bucket = bucket
        self.acknowledged = dict.fromkeys(USERS, 0)
        self.may_be_flushed = False
        # True where a retry may end as unknown: across a conversion, and in a sloppy bucket that has lost a node.
        self.may_doubt = False
        self.reader_may_lag = False  # True if the readers are at another site than the writers.
        self.send: dict[str, Callable[[str, int], int]] = dict.fromkeys(USERS, self._transact)
        self.steps: collections.Counter[str] = collections.Counter()
        self._threads: dict[str, Future[None]] = {}
        self._stop = threading.Event()

    def _transact(self, user: str, number: int) -> int:
        puts, deletes = changes_of(number)
        items = [henge.Increment(f"{user}count"), *(henge.Put(user + key, b"%d" % number) for key in puts),
                 *(henge.Delete(user + key) for key in deletes)]
        while True:
            with self._doubting():
                return self.writer.transact(items).numbers[0]
            found = state_of(user, self.writer.get_many([f"{user}last", f"{user}count"]).values())
            if found.get("last") == number:
                return found["count"]

    @contextlib.contextmanager
    def _doubting(self) -> Iterator[None]:
        try:
            yield
        except henge.OutcomeUnknown:
            if not self.may_doubt:
                raise
            self.steps["unknown"] += 1

    def _write(self, user: str) -> Iterator[None]:
        count = 0
        for number in itertools.count(1):
            former, count = count, self.send[user](user, number)
            assert count == former + 1 or (self.may_be_flushed and count == 1), (self.bucket, user, former, count)
            self.acknowledged[user] = number
            yield

    def _judge(self, found: State, least: int, facts: Any, keys: list[str] | None = None) -> int:
        """Checks a page, or a batch of gets of `keys`. It must show transaction number `least`, or a later one."""
        last, count = found.get("last", 0), found.get("count", 0)
        wanted = {key: value for key, value in whole_state(last, count).items() if keys is None or key in keys}
        assert facts.snapshot and not facts.partial, (self.bucket, facts)
        assert found == wanted, f"{self.bucket} shows a part of a transaction: {found}, in place of {wanted}"
        assert count == last or self.may_be_flushed, f"{self.bucket} has counted {count} of {last} transactions"
        assert last >= least or (self.may_be_flushed and not found), f"{self.bucket} shows {last} after {least}"
        return max(last, least)

    def _read_pages(self) -> Iterator[None]:
        seen = dict.fromkeys(USERS, 0)
        for turn, user in enumerate(itertools.cycle(USERS)):
            least = seen[user] if self.reader_may_lag else max(seen[user], self.acknowledged[user])
            page = self.reader.range_page(user, reverse=turn % 3 == 0)
            # The node may end a page early, after many deleted keys. Such a page lacks the keys beyond its cursor.
            if page.done:
                seen[user] = self._judge(state_of(user, page), least, page.facts)
                yield

    def _read_batches(self) -> Iterator[None]:
        seen = dict.fromkeys(USERS, 0)
        for user in itertools.cycle(USERS):
            newest = self.acknowledged[user]
            least = seen[user] if self.reader_may_lag else max(seen[user], newest)
            keys = ["count", *(f"{kind}:{max(newest + i, 0):06}" for kind in KEPT for i in range(-3, 4)), "last"]
            reads = self.reader.get_many([user + key for key in keys])
            seen[user] = self._judge(state_of(user, reads.values()), least, reads[f"{user}last"].facts, keys)
            yield

    def _pay(self) -> Iterator[None]:
        """Writes on the condition of a context, which must hold just until the key is written again."""
        former = None
        while True:
            seen = self.writer.get_many(["{till}:a", "{till}:b"])["{till}:a"]
            paid = b"%d" % (int(seen.value or 0) + 1)
            if former is not None:
                with contextlib.suppress(henge.ConditionFailed), self._doubting():
                    self.writer.transact([henge.Put("{till}:a", b"stale", if_unchanged=former)])
                    raise AssertionError(f"{self.bucket} has taken a context from before the last write")
            with self._doubting():
                self.writer.transact([henge.Put("{till}:a", paid, if_unchanged=seen.context),
                                      henge.Put("{till}:b", paid)])
                former = seen.context
            yield

    def _repeat(self, name: str, steps: Iterator[None]) -> None:
        for _ in steps:
            self.steps[name] += 1
            if self._stop.wait(PAUSE_S):
                return

    def go_on(self) -> None:
        """Waits until each writer and each reader has made some more calls."""
        before = self.steps.copy()

        def has_gone_on() -> bool:
            for thread in self._threads.values():
                if thread.done():
                    thread.result()
            return all(self.steps[name] >= before[name] + STEPS for name in self._threads)

        processes.wait_until(has_gone_on, None, f"the shop in {self.bucket}", TIMEOUT_S, 0.01)

    @contextlib.contextmanager
    def working(self) -> Iterator[None]:
        work = {user: self._write(user) for user in USERS} | {"pages": self._read_pages(),
                                                               "batches": self._read_batches()}
        if not self.may_be_flushed:
            work["till"] = self._pay()
        with ThreadPoolExecutor(len(work)) as pool:
            self._threads = {name: pool.submit(self._repeat, name, steps) for name, steps in work.items()}
            try:
                self.go_on()
                yield
                self.go_on()
            finally:
                self._stop.set()
        for thread in self._threads.values():
            thread.result()
        print(f"{self.bucket}: {dict(self.steps)}", flush=True)
        if not self.may_be_flushed:
            self.check(self.writer, self.acknowledged, self.acknowledged)

    def check(self, client: henge.Client, least: State, most: State) -> None:
        """Checks that a bucket at rest has whole transactions of each user, up to a number between the two bounds."""
        for user in USERS:
            found = state_of(user, client.range(user))
            assert found == whole_state(found["last"], found["last"]), (user, found)
            assert least[user] <= found["last"] <= most[user], (user, found["last"], least, most)
            assert client.count_range(user) == len(found)


@contextlib.contextmanager
def working(*shops: Shop) -> Iterator[Callable[[], None]]:
    """Runs the shops around the block. Yields a function that waits until all of them have gone on."""
    def go_on() -> None:
        for shop in shops:
            shop.go_on()

    with contextlib.ExitStack() as stack:
        for shop in shops:
            stack.enter_context(shop.working())
        yield go_on
