"""Locks with fencing tokens, and elections. Both need a linearizable bucket."""

import asyncio
import contextlib
import math
import threading
from collections.abc import Callable, Iterator
from typing import Self, Unpack

from . import _checks, _keys
from ._checks import Bytes, Key, Seconds
from ._errors import InvalidArgument, LockLost
from ._results import Leader
from ._running import Caller
from ._scope import Options, Scope
from ._steps import Steps, Waker, run
from ._tenure import LockSettings, Tenure


class _Lock:
    def __init__(self, scope: Scope, name: Key, *, ttl: Seconds = 10, wait: Seconds | None = None, value: Bytes = b"",
                 on_lost: Callable[[LockLost], object] | None = None, **options: Unpack[Options]) -> None:
        self._settings = LockSettings(scope.using(options), _checks.key(name), _checks.data(value),
                                      _checks.seconds(ttl, "ttl", may_be_zero=False),
                                      math.inf if wait is None else _checks.seconds(wait, "wait"), on_lost)
        self._tenure = Tenure(self._settings)
        self._in_use = threading.Lock()

    @property
    def token(self) -> int:
        """The fencing token, which is greater than the token of each earlier holder.

        The protected resource should refuse a token below the greatest that it has seen.
        """
        return self._tenure.token

    @property
    def held(self) -> bool:
        """Whether the lock is still held. Turns false a tenth of the TTL before another client can get the lock."""
        return self._tenure.held()

    def _begin(self) -> Tenure:
        if not self._in_use.acquire(blocking=False):
            raise RuntimeError("this lock object is in use: call client.lock() for each holder")
        self._tenure = Tenure(self._settings)
        return self._tenure

    def _call(self, operation: str, caller: Caller) -> contextlib.AbstractContextManager[None]:
        return self._settings.scope.call(operation, caller, {})

    def _give_up(self) -> Steps[None]:
        """Cleans up after an acquire that has failed."""
        tenure = self._tenure
        self._in_use.release()
        try:
            yield from tenure.leave()
        finally:
            tenure.forget()

    @contextlib.contextmanager
    def _ending(self) -> Iterator[Tenure]:
        tenure = self._tenure
        try:
            self._in_use.release()
            yield tenure
        finally:
            tenure.forget()


class Lock(_Lock):
    """A lock that `with` acquires, renews and releases.

    `ttl`: how long the lock outlives a holder that has died.
    `wait`: how long to wait for another holder. None waits without limit, and 0 takes only a free lock.
    `value`: what reads and watches of the lock's key show.
    `on_lost`: called in another thread if the lock is lost, or if the client closes.
    """

    def acquire(self) -> Self:
        """Waits for the lock and takes it. Raises LockHeld if another client still holds it when the wait is over."""
        tenure = self._begin()
        try:
            with self._call("lock", threading.get_ident()):
                run(tenure.acquire())
        except BaseException:
            run(self._give_up())
            raise
        return self

    def release(self) -> None:
        """Releases the lock. Raises LockLost if the lock was lost before."""
        self._end(failed=False)

    def _end(self, failed: bool) -> None:
        """Raises no LockLost if the with block has `failed`. A hook that raises can't prevent the release."""
        if not self._in_use.locked():
            return
        with self._ending() as tenure:
            try:
                with self._call("unlock", threading.get_ident()):
                    run(tenure.leave() if failed else tenure.release())
            finally:
                if not tenure.is_over:
                    run(tenure.leave())

    def __enter__(self) -> Self:
        return self.acquire()

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self._end(failed=kind is not None)


class AsyncLock(_Lock):
    """A lock that `async with` acquires, renews and releases. It takes the same arguments as Lock."""

    async def acquire(self) -> Self:
        tenure = self._begin()
        try:
            with self._call("lock", asyncio.current_task()):
                await Waker().run(tenure.acquire())
        except BaseException:
            await Waker().run(self._give_up())
            raise
        return self

    async def release(self) -> None:
        await self._end(failed=False)

    async def _end(self, failed: bool) -> None:
        if not self._in_use.locked():
            return
        with self._ending() as tenure:
            try:
                with self._call("unlock", asyncio.current_task()):
                    await Waker().run(tenure.leave() if failed else tenure.release())
            finally:
                if not tenure.is_over:
                    await Waker().run(tenure.leave())

    async def __aenter__(self) -> Self:
        return await self.acquire()

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        await self._end(failed=kind is not None)


def leader(scope: Scope, name: Key, **options: Unpack[Options]) -> Steps[Leader | None]:
    """Returns the winner of an election or the holder of a lock, or None. watch(name) shows each change."""
    read = yield from _keys.get(scope, name, **options)
    if not read.facts.linearizable:
        raise InvalidArgument("an election needs a linearizable bucket: name one with bucket=")
    return Leader(read.values[0], read.version) if read else None
