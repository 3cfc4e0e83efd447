"""The client for threads."""

from collections.abc import Callable, Iterator
from typing import Concatenate, Self, Unpack

from . import _buckets, _cache, _commands, _keys, _locks, _range, _update, _watches
from ._checks import Bytes, Key
from ._handle import Handle, P, T, describe, factory
from ._results import Item
from ._scan import Scan
from ._scope import Options, Scope
from ._steps import Steps, run


def _blocking(call: Callable[Concatenate[Scope, P], Steps[T]]) -> Callable[Concatenate["Client", P], T]:
    def method(self: "Client", /, *arguments: P.args, **keywords: P.kwargs) -> T:
        return run(call(self._scope, *arguments, **keywords))

    describe(method, call)
    return method


class Client(Handle):
    """A client of one cluster. Make one for a process, and share it among its threads.

    It sends each request to an owner of its key, and retries what is safe to retry until the timeout.
    """

    get = _blocking(_keys.get)
    put = _blocking(_keys.put)
    delete = _blocking(_keys.delete)
    touch = _blocking(_keys.touch)
    persist = _blocking(_keys.persist)
    put_if = _blocking(_keys.put_if)
    delete_if = _blocking(_keys.delete_if)
    increment = _blocking(_keys.increment)
    get_many = _blocking(_keys.get_many)
    put_many = _blocking(_keys.put_many)
    delete_many = _blocking(_keys.delete_many)
    range_page = _blocking(_range.range_page)
    update = _blocking(_update.update)
    execute = _blocking(_commands.execute)
    pipeline = _blocking(_commands.pipeline)
    transaction = _blocking(_commands.transaction)
    leader = _blocking(_locks.leader)
    live_map = _blocking(_watches.live_map)
    invalidate = _blocking(_cache.invalidate)
    buckets = _blocking(_buckets.buckets)
    create_bucket = _blocking(_buckets.create_bucket)
    set_bucket = _blocking(_buckets.set_bucket)
    drop_bucket = _blocking(_buckets.drop_bucket)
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
        scan = Scan(self._scope.using(options), prefix, cursor, part, parts)
        while not scan.done:
            yield from run(scan.next_page())

    def range(self, prefix: Key, *, start: Key | None = None, end: Key | None = None, reverse: bool = False,
              limit: int | None = None, cursor: Bytes = b"", on_partial: _range.OnPartial | None = None,
              **options: Unpack[Options]) -> Iterator[Item]:
        """Yields the keys that begin with `prefix`, sorted by their bytes. The timeout applies to each page.

        The prefix must contain a whole hash tag, as "{user7}:" does. The bounds are whole keys. `start` is the lower
        bound and is included, and `end` is the upper bound and is excluded, also with `reverse`.

        A page that fewer than R owners have answered may be stale. `on_partial` then gets its facts, before its items
        come. Without `on_partial`, the logger "henge" gets a warning.
        """
        keys = _range.Range(self._scope.using(options), prefix, start, end, reverse, limit, cursor)
        while not keys.done:
            yield from run(keys.next_items(on_partial))

    def close(self) -> None:
        """Ends all calls and watches, and stops renewing locks."""
        self._scope.cluster.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
