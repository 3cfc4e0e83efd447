"""The client for threads."""

import threading
from collections.abc import Callable, Iterator
from typing import Concatenate, Self, Unpack

from . import _buckets, _cache, _checks, _commands, _keys, _locks, _range, _scan, _update, _watches
from ._checks import Bytes, Key, Seconds
from ._codec import Codec, CodecView, Merge
from ._handle import Handle, P, T, describe, factory, options_of
from ._results import Item
from ._running import CLOSE_S
from ._scope import Options, Scope
from ._several import batches, transactions
from ._steps import Steps, run


def _blocking(call: Callable[Concatenate[Scope, P], Steps[T]],
              operation: str | None = None) -> Callable[Concatenate["Client", P], T]:
    def method(self: "Client", /, *arguments: P.args, **keywords: P.kwargs) -> T:
        with self._scope.call(operation, threading.get_ident(), options_of(operation, arguments, keywords)):
            return run(call(self._scope, *arguments, **keywords))

    describe(method, call)
    return method


class Client(Handle):
    """A client of one cluster. Make one for a process, and share it among its threads.

    It sends each request to an owner of its key, and retries what is safe to retry until the timeout.
    """

    get = _blocking(_keys.get, "get")
    put = _blocking(_keys.put, "put")
    delete = _blocking(_keys.delete, "delete")
    touch = _blocking(_keys.touch, "touch")
    persist = _blocking(_keys.persist, "persist")
    put_if = _blocking(_keys.put_if, "put_if")
    delete_if = _blocking(_keys.delete_if, "delete_if")
    increment = _blocking(_keys.increment, "increment")
    get_many = _blocking(batches.get_many, "get_many")
    put_many = _blocking(batches.put_many, "put_many")
    delete_many = _blocking(batches.delete_many, "delete_many")
    transact = _blocking(transactions.transact, "transact")
    range_page = _blocking(_range.range_page, "range")
    count_range = _blocking(_range.count_range, "count_range")
    delete_range = _blocking(_range.delete_range, "delete_range")
    scan_page = _blocking(_scan.scan_page, "scan")
    update = _blocking(_update.update, "update")
    execute = _blocking(_commands.execute, "execute")
    pipeline = _blocking(_commands.pipeline, "execute")
    transaction = _blocking(_commands.transaction, "execute")
    leader = _blocking(_locks.leader, "get")
    live_map = _blocking(_watches.live_map)
    invalidate = _blocking(_cache.invalidate, "execute")
    buckets = _blocking(_buckets.buckets)
    create_bucket = _blocking(_buckets.create_bucket, "create_bucket")
    set_bucket = _blocking(_buckets.set_bucket, "set_bucket")
    drop_bucket = _blocking(_buckets.drop_bucket, "drop_bucket")
    members = _blocking(_buckets.members)
    owners = _blocking(_buckets.owners)
    connect = _blocking(_buckets.connect)

    lock = factory(_locks.Lock)
    campaign = lock  # An election is a lock whose value names the candidate.
    watch = factory(_watches.Watch)
    get_or_compute = factory(_cache.Cached)

    def scan(self, prefix: Key = "", *, cursor: Bytes = b"", part: int = 0, parts: int = 1,
             **options: Unpack[Options]) -> Iterator[Item]:
        """Yields the keys of a bucket, in ring order. The timeout applies to each page.

        A parallel scan divides the bucket into `parts`, and this call reads number `part`, counted from 0. Each key is
        in exactly one part.
        """
        scan = _scan.Scan(self._scope.using(options), prefix, cursor, part, parts)
        while not scan.done:
            with self._scope.call("scan", threading.get_ident(), options):
                page = run(scan.next_page())
            yield from page

    def range(self, prefix: Key, *, start: Key | None = None, end: Key | None = None, reverse: bool = False,
              limit: int | None = None, cursor: Bytes = b"", on_partial: _range.OnPartial | None = None,
              keys_only: bool = False, **options: Unpack[Options]) -> Iterator[Item]:
        """Yields the keys that begin with `prefix`, sorted by their bytes. The timeout applies to each page.

        The prefix must contain a whole hash tag, as "{user7}:" does, unless the bucket is a together one. The bounds
        are whole keys. `start` is the lower bound and is included, and `end` is the upper bound and is excluded, also
        with `reverse`. With `keys_only` the nodes send no values, and asking an item for its value raises Error.

        A page that fewer than R owners have answered may be stale. `on_partial` then gets its facts, before its items
        come. Without `on_partial`, the logger "henge" gets a warning.
        """
        keys = _range.Range(self._scope.using(options), prefix, start, end, reverse, limit, cursor, keys_only)
        while not keys.done:
            with self._scope.call("range", threading.get_ident(), options):
                page = run(keys.next_items(on_partial))
            yield from page

    def with_codec(self, codec: Codec[T], resolver: Merge[T] | None = None) -> CodecView[T]:
        """Returns a view whose get, put, put_if and update take the values of `codec`, such as the module json.

        `resolver` merges concurrent values, for get and for update.
        """
        return CodecView(self._scope, codec, resolver)

    def close(self, timeout: Seconds = CLOSE_S) -> None:
        """Refuses new calls, lets those in flight end within `timeout`, releases all locks, and disconnects.

        Watches, waits for locks and blocked commands raise Closed at once. A client that is still open when the program
        exits is closed then.
        """
        self._scope.cluster.close(_checks.seconds(timeout, "timeout"))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
