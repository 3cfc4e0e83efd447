"""One thread that runs all lasting work of a client, such as the renewals of any number of locks."""

import contextlib
import functools
import logging
import queue
from time import monotonic

from ._log import Log
from ._steps import LOOK_S, TICK_S, Slot, Steps

_Due = tuple[Steps[None], Slot[object] | None]


class Background:
    """Runs jobs beside each other, so a job must never block. Any thread may call start() and stop()."""

    def __init__(self, log: Log) -> None:
        self._log = log
        # The jobs to resume, each with the slot that was filled. A None in this queue ends run().
        self._due: queue.SimpleQueue[_Due | None] = queue.SimpleQueue()
        self._waits: dict[Steps[None], tuple[Slot[object], float]] = {}
        self._look_at = 0.0

    def predates_patch(self) -> bool:
        """Returns whether gevent has patched the module queue since this object was made."""
        return not isinstance(self._due, queue.SimpleQueue)

    def start(self, job: Steps[None]) -> None:
        self._due.put((job, None))

    def stop(self) -> None:
        """Takes no lock, so the garbage collector may call it."""
        self._due.put(None)

    def run(self) -> None:
        while self._take_turn():
            if monotonic() >= self._look_at:
                self._resume_late_jobs()
        self._waits.clear()

    def _take_turn(self) -> bool:
        with contextlib.suppress(queue.Empty):
            due = self._due.get(timeout=max(self._look_at - monotonic(), 0))
            if due is None:
                return False
            job, slot = due
            if slot is None or (job in self._waits and self._waits[job][0] is slot):
                self._resume(job)
        return True

    def _resume_late_jobs(self) -> None:
        now = monotonic()
        for job in [job for job, (_, until) in self._waits.items() if until <= now]:
            self._resume(job)
        # This search visits all jobs, so it runs at most once in a tick.
        earliest = min((until for _, until in self._waits.values()), default=now + LOOK_S)
        self._look_at = max(earliest, monotonic() + TICK_S)

    def _resume(self, job: Steps[None]) -> None:
        self._waits.pop(job, None)
        try:
            slot, until = self._waits[job] = next(job)
        except StopIteration:
            return
        except Exception as error:
            self._log.write(logging.ERROR, "a background job of the client has failed", cause=error)
            return
        self._look_at = min(self._look_at, until)
        slot.wake = functools.partial(self._wake, job, slot)
        if slot.value is not None:
            self._wake(job, slot, True)

    def _wake(self, job: Steps[None], slot: Slot[object], _: bool) -> None:
        self._due.put((job, slot))
