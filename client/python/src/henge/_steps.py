"""Runs the calls that Client and AsyncClient share, in a thread or in an event loop.

Each call is a generator that never blocks. It yields a Slot and a time, and is resumed once the slot is filled or the
time has come. run() waits in the calling thread, and Waker.run() in an event loop. If the caller is interrupted, both
raise Interrupted in the generator, which may wait a moment more to clean up.
"""

import asyncio
import collections
import contextlib
import functools
import math
import queue
from collections.abc import Callable, Generator, Iterable, Sequence
from time import monotonic
from typing import Any, Generic, TypeVar, cast

from ._errors import Error

T = TypeVar("T")
BATCH_WINDOW = 256
LOOK_S = 3600.0  # The longest single wait. A wait without a deadline repeats waits of this length.
TICK_S = 0.004  # Waits that end within the same tick share one timer of the event loop.


class Interrupted(BaseException):
    """The caller no longer waits for the result."""


class Slot(Generic[T]):
    """A value that any thread hands to one waiter. The waiter must set `wake` before it checks `value`."""

    __slots__ = ("value", "wake")

    def __init__(self) -> None:
        self.value: T | None = None
        self.wake: Callable[[bool], object] | None = None

    def fill(self, value: T) -> None:
        self.value = value
        if self.wake is not None:
            self.wake(True)


Wait = tuple[Slot[Any], float]
Steps = Generator[Wait, None, T]


def sleep(seconds: float) -> Wait:
    return Slot(), monotonic() + seconds


def any_of(slots: Iterable[Slot[Any]]) -> Slot[bool]:
    first: Slot[bool] = Slot()
    for slot in slots:
        slot.wake = first.fill
        if slot.value is not None:
            first.fill(True)
    return first


def gather(calls: Sequence[Steps[T]]) -> Steps[list[T | Error]]:
    """Runs the calls, BATCH_WINDOW at a time, and returns the result or the error of each."""
    results: dict[int, T | Error] = {}
    waits: dict[int, Wait] = {}
    try:
        while len(results) < len(calls):
            now = monotonic()
            due = [i for i, (slot, until) in waits.items() if slot.value is not None or until <= now]
            due += range(len(results) + len(waits), min(len(results) + BATCH_WINDOW, len(calls)))
            for i in due:
                try:
                    waits[i] = next(calls[i])
                except (StopIteration, Error) as end:
                    results[i] = end if isinstance(end, Error) else end.value
                    waits.pop(i, None)
            if waits:
                yield any_of(slot for slot, _ in waits.values()), min(until for _, until in waits.values())
    finally:
        for i in waits:
            calls[i].close()
    return [results[i] for i in range(len(calls))]


def _interrupt(steps: Steps[Any]) -> Steps[None]:
    with contextlib.suppress(Interrupted):
        yield steps.throw(Interrupted())
        yield from steps


def _begun(steps: Steps[None]) -> Steps[None] | None:
    """Runs `steps` up to the first wait, and returns the remaining steps. Returns None if they end without a wait."""

    def rest(first: Wait) -> Steps[None]:
        yield first
        yield from steps

    first = next(steps, None)
    return None if first is None else rest(first)


def run(steps: Steps[T]) -> T:
    try:
        return _drive(steps)
    except Error:
        raise
    except BaseException:
        _drive(_interrupt(steps))
        raise
    finally:
        steps.close()


def _drive(steps: Steps[T]) -> T:
    try:
        while True:
            slot, until = next(steps)
            woken: queue.SimpleQueue[bool] = queue.SimpleQueue()
            slot.wake = woken.put
            if slot.value is None:
                with contextlib.suppress(queue.Empty):
                    woken.get(timeout=max(until - monotonic(), 0))
    except StopIteration as end:
        return cast(T, end.value)


def _resume(waiter: asyncio.Future[None]) -> None:
    if not waiter.done():
        waiter.set_result(None)


class Waker:
    """Runs calls in the current event loop. All replies of one frame wake the loop only once."""

    def __init__(self) -> None:
        self.loop = asyncio.get_running_loop()
        self._due: collections.deque[asyncio.Future[None]] = collections.deque()
        self._posted = False
        self._clean_ups: set[asyncio.Task[None]] = set()  # Keeps the tasks alive. The loop has only weak references.
        self._timers: dict[int, tuple[asyncio.TimerHandle, set[asyncio.Future[None]]]] = {}

    async def run(self, steps: Steps[T]) -> T:
        is_handed_over = False
        try:
            return await self._drive(steps)
        except asyncio.CancelledError:
            # The clean-up runs in a task of its own, so that a second cancellation can't end it. anyio cancels again at
            # each await.
            if (clean_up := _begun(_interrupt(steps))) is not None:
                task = self.loop.create_task(self.run(clean_up))
                self._clean_ups.add(task)
                task.add_done_callback(self._clean_ups.discard)
                is_handed_over = True
                await asyncio.shield(task)
            raise
        finally:
            if not is_handed_over:
                steps.close()

    async def _drive(self, steps: Steps[T]) -> T:
        try:
            while True:
                slot, until = next(steps)
                waiter = self.loop.create_future()
                slot.wake = functools.partial(self._wake, waiter)
                if slot.value is None:
                    tick = math.ceil(until / TICK_S)
                    if tick not in self._timers:
                        timer = self.loop.call_later(tick * TICK_S - monotonic(), self._end_tick, tick)
                        self._timers[tick] = timer, set()
                    timer, waiters = self._timers[tick]
                    waiters.add(waiter)
                    try:
                        await waiter
                    finally:
                        waiters.discard(waiter)
                        if not waiters and not timer.cancelled():
                            self._end_tick(tick)
        except StopIteration as end:
            return cast(T, end.value)

    def _end_tick(self, tick: int) -> None:
        timer, waiters = self._timers.pop(tick)
        timer.cancel()
        for waiter in waiters:
            _resume(waiter)

    def _wake(self, waiter: asyncio.Future[None], _: bool) -> None:
        self._due.append(waiter)
        if not self._posted:
            self._posted = True
            with contextlib.suppress(RuntimeError):  # The loop is closed, so nobody waits.
                self.loop.call_soon_threadsafe(self._resume_due)

    def _resume_due(self) -> None:
        self._posted = False
        while self._due:
            _resume(self._due.popleft())
