"""The client for asyncio."""

import asyncio
from collections.abc import AsyncIterator, Callable, Coroutine
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Concatenate, Self, Unpack

from . import _buckets, _cache, _checks, _commands, _keys, _locks, _range, _scan, _update, _watches
from ._checks import Bytes, Key, Seconds
from ._codec import AsyncCodecView, Codec, Merge
from ._handle import Handle, P, T, describe, factory, options_of
from ._results import Item
from ._running import CLOSE_S
from ._scope import Options, Scope
from ._several import batches, transactions
from ._steps import Steps, Waker


def _awaited(
        call: Callable[Concatenate[Scope, P], Steps[T]], operation: str | None = None
) -> Callable[Concatenate["AsyncClient", P], Coroutine[Any, Any, T]]:
    async def method(self: "AsyncClient", /, *arguments: P.args, **keywords: P.kwargs) -> T:
        waker = self._present_waker()
        with self._scope.call(operation, asyncio.current_task(waker.loop), options_of(operation, arguments, keywords)):
            return await waker.run(call(self._scope, *arguments, **keywords))

    describe(method, call)
    return method


class AsyncClient(Handle):
    """A client for asyncio, with the same calls as Client. It works in any event loop.

    If the task of a write is cancelled, the outcome of the write is unknown.
    """

    _serves_loops = True
    _waker: Waker | None = None

    get = _awaited(_keys.get, "get")
    put = _awaited(_keys.put, "put")
    delete = _awaited(_keys.delete, "delete")
    touch = _awaited(_keys.touch, "touch")
    persist = _awaited(_keys.persist, "persist")
    put_if = _awaited(_keys.put_if, "put_if")
    delete_if = _awaited(_keys.delete_if, "delete_if")
    increment = _awaited(_keys.increment, "increment")
    get_many = _awaited(batches.get_many, "get_many")
    put_many = _awaited(batches.put_many, "put_many")
    delete_many = _awaited(batches.delete_many, "delete_many")
    transact = _awaited(transactions.transact, "transact")
    range_page = _awaited(_range.range_page, "range")
    count_range = _awaited(_range.count_range, "count_range")
    delete_range = _awaited(_range.delete_range, "delete_range")
    scan_page = _awaited(_scan.scan_page, "scan")
    update = _awaited(_update.update, "update")
    execute = _awaited(_commands.execute, "execute")
    pipeline = _awaited(_commands.pipeline, "execute")
    transaction = _awaited(_commands.transaction, "execute")
    leader = _awaited(_locks.leader, "get")
    live_map = _awaited(_watches.live_map)
    invalidate = _awaited(_cache.invalidate, "execute")
    buckets = _awaited(_buckets.buckets)
    create_bucket = _awaited(_buckets.create_bucket, "create_bucket")
    set_bucket = _awaited(_buckets.set_bucket, "set_bucket")
    drop_bucket = _awaited(_buckets.drop_bucket, "drop_bucket")
    members = _awaited(_buckets.members)
    owners = _awaited(_buckets.owners)
    connect = _awaited(_buckets.connect)

    lock = factory(_locks.AsyncLock)
    campaign = lock  # An election is a lock whose value names the candidate.
    watch = factory(_watches.AsyncWatch)
    get_or_compute = factory(_cache.AsyncCached)

    def _present_waker(self) -> Waker:
        waker = self._waker
        if waker is None or waker.loop is not asyncio.get_running_loop():
            self._waker = waker = Waker()
        return waker

    async def scan(self, prefix: Key = "", *, cursor: Bytes = b"", part: int = 0, parts: int = 1,
                   **options: Unpack[Options]) -> AsyncIterator[Item]:
        """Yields the keys of a bucket to `async for`. See Client.scan()."""
        scan = _scan.Scan(self._scope.using(options), prefix, cursor, part, parts)
        while not scan.done:
            with self._scope.call("scan", asyncio.current_task(), options):
                page = await Waker().run(scan.next_page())
            for item in page:
                yield item

    async def range(self, prefix: Key, *, start: Key | None = None, end: Key | None = None, reverse: bool = False,
                    limit: int | None = None, cursor: Bytes = b"", on_partial: _range.OnPartial | None = None,
                    keys_only: bool = False, **options: Unpack[Options]) -> AsyncIterator[Item]:
        """Yields the sorted keys with a prefix to `async for`. See Client.range()."""
        keys = _range.Range(self._scope.using(options), prefix, start, end, reverse, limit, cursor, keys_only)
        while not keys.done:
            with self._scope.call("range", asyncio.current_task(), options):
                page = await Waker().run(keys.next_items(on_partial))
            for item in page:
                yield item

    def with_codec(self, codec: Codec[T], resolver: Merge[T] | None = None) -> AsyncCodecView[T]:
        """Returns a view whose calls take the values of `codec`. See Client.with_codec()."""
        return AsyncCodecView(self._scope, codec, resolver, self._present_waker)

    async def close(self, timeout: Seconds = CLOSE_S) -> None:
        """Lets the calls in flight end within `timeout`, releases all locks, and disconnects. See Client.close()."""
        cluster, seconds = self._scope.cluster, _checks.seconds(timeout, "timeout")
        if cluster.is_ours():
            cluster.running.refuse_and_end_waits()
            executor = ThreadPoolExecutor(1, "henge close")  # All threads of the loop's own executor may be busy.
            closed = executor.submit(cluster.close, seconds, asyncio.current_task())
            executor.shutdown(wait=False)
            # The shield keeps a cancellation from dropping a close that has yet to begin.
            await asyncio.shield(asyncio.wrap_future(closed))

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
