"""What is under way in a client: its calls, its waits and its locks. A close ends them in this order. Thread-safe."""

import asyncio
import contextlib
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from time import monotonic
from typing import Any, Protocol

from ._errors import Closed
from ._steps import Slot, Steps, gather, run, sleep

CLOSED = "the client is closed: make a new one"
CLOSE_S = 5.0
ON_LOST_S = 1.0  # How long a close waits for the functions that it tells of lost locks.
RELEASE_S = 2.0
POLL_S = 0.01

# The thread of a blocking call, or the task of an awaited one.
Caller = int | asyncio.Task[Any] | None


@dataclass(frozen=True)
class Call:
    """What the hook learns about a call."""

    operation: str
    bucket: str


Hook = Callable[[Call], contextlib.AbstractContextManager[object]]


class OpenLock(Protocol):
    """A lock that is held or awaited."""

    token: int

    def lose(self, why: str) -> threading.Thread | None: ...
    def leave(self, deadline: float) -> Steps[None]: ...


class Running:
    def __init__(self) -> None:
        self.is_closing = False
        self.calls: set[Underway] = set()
        self.locks: set[OpenLock] = set()
        self._waits: set[Slot[bool]] = set()

    @contextlib.contextmanager
    def until_close(self) -> Iterator[Slot[bool]]:
        """Yields a slot that is filled as soon as the client begins to close."""
        closing: Slot[bool] = Slot()
        try:
            self._waits.add(closing)
            if self.is_closing:
                closing.fill(True)
            yield closing
        finally:
            self._waits.discard(closing)

    def refuse_and_end_waits(self) -> None:
        self.is_closing = True
        for closing in self._waits.copy():
            closing.fill(True)

    def close(self, timeout: float, closer: Caller) -> None:
        self.refuse_and_end_waits()
        run(self._await_calls(monotonic() + timeout, closer))
        locks = sorted(self.locks.copy(), key=lambda lock: not lock.token)  # Held locks matter more than waits.
        # A holder must learn of the loss before another client can get the lock.
        threads, until = [lock.lose("the client was closed") for lock in locks], monotonic() + ON_LOST_S
        for thread in filter(None, threads):
            thread.join(max(until - monotonic(), 0))
        deadline = monotonic() + RELEASE_S
        run(gather([lock.leave(deadline) for lock in locks]))

    def _await_calls(self, until: float, closer: Caller) -> Steps[None]:
        while monotonic() < until and any(call.can_end_without(closer) for call in self.calls.copy()):
            yield sleep(POLL_S)


class Underway:
    """A with block around one call. It raises Closed if the client takes no more calls."""

    __slots__ = ("_is_refusable", "_running", "caller")

    def __init__(self, running: Running, caller: Caller, is_refusable: bool) -> None:
        self._running, self.caller, self._is_refusable = running, caller, is_refusable

    def __enter__(self) -> None:
        running = self._running
        running.calls.add(self)
        if running.is_closing and self._is_refusable:
            # A call from the function of an update, or from a cached function, is a part of the outer call.
            is_nested = any(call is not self and call.caller == self.caller for call in running.calls.copy())
            if not is_nested:
                running.calls.discard(self)
                raise Closed(CLOSED)

    def __exit__(self, *_: object) -> None:
        self._running.calls.discard(self)

    def can_end_without(self, closer: Caller) -> bool:
        """Returns False if this call would go on only after the close, as when a signal handler has interrupted it."""
        if isinstance(self.caller, asyncio.Task):
            return self.caller is not closer and self.caller.get_loop().is_running()
        return self.caller != closer


@contextlib.contextmanager
def hooked(hook: Hook, call: Call, underway: Underway) -> Iterator[None]:
    """Runs the hook around a call. The hook sees the call's exception, but can't suppress it."""
    failure = None
    with hook(call):
        try:
            with underway:
                yield
        except BaseException as error:
            failure = error
            raise
    if failure is not None:
        raise failure
