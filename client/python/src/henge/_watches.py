"""Watches of a key or a prefix: as an iterator of changes, and as a mapping that stays current."""

import threading
from collections.abc import ItemsView, Iterator, Mapping, ValuesView
from typing import Self, Unpack

from . import _checks
from ._checks import Key
from ._errors import Error
from ._feed import Feed
from ._results import Change
from ._scope import Options, Scope
from ._steps import Steps, Waker, run


class _Watch:
    def __init__(self, scope: Scope, key: Key | None = None, *, prefix: Key | None = None,
                 **options: Unpack[Options]) -> None:
        self._feed = Feed(scope.using(options), key, prefix)

    def close(self) -> None:
        """Ends the iteration. Any thread may call it."""
        self._feed.close()


class Watch(_Watch):
    """Yields the present keys, and then each change. A slow reader misses intermediate states, but never the last.

    The watch survives the loss of nodes. It keeps a copy of the watched keys to find out what changed meanwhile.
    """

    def snapshot(self) -> list[Change]:
        """Waits until the watch knows all present keys, and returns them. The iteration then yields only changes."""
        return run(self._feed.snapshot())

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Change:
        change = run(self._feed.next_change())
        if change is None:
            raise StopIteration
        return change

    def __enter__(self) -> Self:
        run(self._feed.open())
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class AsyncWatch(_Watch):
    """Yields the present keys, and then each change, to `async for`. See Watch."""

    async def snapshot(self) -> list[Change]:
        """Waits until the watch knows all present keys, and returns them. See Watch.snapshot()."""
        return await Waker().run(self._feed.snapshot())

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Change:
        change = await Waker().run(self._feed.next_change())
        if change is None:
            raise StopAsyncIteration
        return change

    async def __aenter__(self) -> Self:
        await Waker().run(self._feed.open())
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()


class LiveMap(Mapping[Key, bytes]):
    """Maps each watched key to its newest value. A thread keeps the map current until close(), so no look-up waits."""

    def __init__(self, feed: Feed) -> None:
        self._feed = feed
        threading.Thread(target=self._follow, name="henge live map", daemon=True).start()

    def _follow(self) -> None:
        try:
            while run(self._feed.next_change()) is not None:
                self._feed.changes.clear()
        except Error as error:
            self._feed.error = error

    @property
    def error(self) -> Error | None:
        """Why the map is out of date, or None if it is current. An outdated map keeps its last values."""
        return self._feed.error

    def close(self) -> None:
        self._feed.close()

    def _present(self) -> dict[bytes, Change]:
        # A forked child lacks the thread that updates the map, and would show old values forever.
        self._feed.scope.cluster.check_process()
        return self._feed.present

    def copy(self) -> dict[Key, bytes]:
        return {key: change.values[0] for key, change in self._present().copy().items()}

    def items(self) -> ItemsView[Key, bytes]:
        return self.copy().items()

    def values(self) -> ValuesView[bytes]:
        return self.copy().values()

    def __getitem__(self, key: Key) -> bytes:
        return self._present()[_checks.key(key)].values[0]

    def __iter__(self) -> Iterator[Key]:
        return iter(self.copy())

    def __len__(self) -> int:
        return len(self._present())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def live_map(scope: Scope, prefix: Key = "", **options: Unpack[Options]) -> Steps[LiveMap]:
    """Returns the keys with a prefix, as a mapping that keeps itself current."""
    feed = Feed(scope.using(options), None, prefix)
    yield from feed.open()
    return LiveMap(feed)
