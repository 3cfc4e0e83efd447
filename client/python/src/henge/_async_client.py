"""The client for asyncio."""

import asyncio
from collections.abc import AsyncIterator, Callable, Coroutine
from typing import Any, Concatenate, Self, Unpack

from . import _buckets, _cache, _commands, _keys, _locks, _range, _update, _watches
from ._checks import Bytes, Key
from ._handle import Handle, P, T, describe, factory
from ._results import Item
from ._scan import Scan
from ._scope import Options, Scope
from ._steps import Steps, Waker


def _awaited(
        call: Callable[Concatenate[Scope, P], Steps[T]]
) -> Callable[Concatenate["AsyncClient", P], Coroutine[Any, Any, T]]:
    async def method(self: "AsyncClient", /, *arguments: P.args, **keywords: P.kwargs) -> T:
        waker = self._waker
        if waker is None or waker.loop is not asyncio.get_running_loop():
            self._waker = waker = Waker()
        return await waker.run(call(self._scope, *arguments, **keywords))

    describe(method, call)
    return method


class AsyncClient(Handle):
    """A client for asyncio, with the same calls as Client. It works in any event loop.

    If the task of a write is cancelled, the outcome of the write is unknown.
    """

    _waker: Waker | None = None

    get = _awaited(_keys.get)
    put = _awaited(_keys.put)
    delete = _awaited(_keys.delete)
    touch = _awaited(_keys.touch)
    persist = _awaited(_keys.persist)
    put_if = _awaited(_keys.put_if)
    delete_if = _awaited(_keys.delete_if)
    increment = _awaited(_keys.increment)
    get_many = _awaited(_keys.get_many)
    put_many = _awaited(_keys.put_many)
    delete_many = _awaited(_keys.delete_many)
    range_page = _awaited(_range.range_page)
    update = _awaited(_update.update)
    execute = _awaited(_commands.execute)
    pipeline = _awaited(_commands.pipeline)
    transaction = _awaited(_commands.transaction)
    leader = _awaited(_locks.leader)
    live_map = _awaited(_watches.live_map)
    invalidate = _awaited(_cache.invalidate)
    buckets = _awaited(_buckets.buckets)
    create_bucket = _awaited(_buckets.create_bucket)
    set_bucket = _awaited(_buckets.set_bucket)
    drop_bucket = _awaited(_buckets.drop_bucket)
    members = _awaited(_buckets.members)
    owners = _awaited(_buckets.owners)
    connect = _awaited(_buckets.connect)

    lock = factory(_locks.AsyncLock)
    campaign = lock  # An election is a lock whose value names the candidate.
    watch = factory(_watches.AsyncWatch)
    get_or_compute = factory(_cache.AsyncCached)

    async def scan(self, prefix: Key = "", *, cursor: Bytes = b"", part: int = 0, parts: int = 1,
                   **options: Unpack[Options]) -> AsyncIterator[Item]:
        """Yields the keys of a bucket to `async for`. See Client.scan()."""
        scan = Scan(self._scope.using(options), prefix, cursor, part, parts)
        while not scan.done:
            for item in await Waker().run(scan.next_page()):
                yield item

    async def range(self, prefix: Key, *, start: Key | None = None, end: Key | None = None, reverse: bool = False,
                    limit: int | None = None, cursor: Bytes = b"", on_partial: _range.OnPartial | None = None,
                    **options: Unpack[Options]) -> AsyncIterator[Item]:
        """Yields the sorted keys with a prefix to `async for`. See Client.range()."""
        keys = _range.Range(self._scope.using(options), prefix, start, end, reverse, limit, cursor)
        while not keys.done:
            for item in await Waker().run(keys.next_items(on_partial)):
                yield item

    async def close(self) -> None:
        """Ends all calls and watches, and stops renewing locks."""
        await asyncio.to_thread(self._scope.cluster.close)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
