"""Runs the caller's coroutines with a Client in threads, or with an AsyncClient in one lasting event loop."""

import asyncio
import inspect
import threading
import time
from collections.abc import AsyncIterator, Coroutine
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, TypeVar

import henge

T = TypeVar("T")
Work = Coroutine[Any, Any, T]

THREADS_MAX = 1200  # Each blocking call in the background needs a thread. Further calls wait for one.
THREAD_NAME = "caller"


async def ended(result: Any) -> Any:
    """Returns the result of a call of either client."""
    return await result if inspect.isawaitable(result) else result


async def each(items: Any) -> AsyncIterator[Any]:
    """Yields the items of an iterator of either client."""
    if hasattr(items, "__aiter__"):
        async for item in items:
            yield item
    else:
        for item in items:
            yield item


class Threads:
    """With a Client the coroutines block and are never suspended, so they need no event loop."""

    Client: Any = henge.Client

    def __init__(self) -> None:
        self._pool = ThreadPoolExecutor(THREADS_MAX, THREAD_NAME)

    def run(self, work: Work[T]) -> T:
        try:
            work.send(None)
        except StopIteration as end:
            result: T = end.value
            return result
        raise AssertionError("a call of the blocking client was suspended")

    def begin(self, work: Work[T]) -> Future[T]:
        return self._pool.submit(self.run, work)

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)


class EventLoop:
    Client: Any = henge.AsyncClient

    def __init__(self) -> None:
        self._loop = asyncio.new_event_loop()
        self._loop.set_default_executor(ThreadPoolExecutor(thread_name_prefix=THREAD_NAME))
        threading.Thread(target=self._loop.run_forever, name=THREAD_NAME, daemon=True).start()

    def run(self, work: Work[T]) -> T:
        return self.begin(work).result()

    def begin(self, work: Work[T]) -> Future[T]:
        return asyncio.run_coroutine_threadsafe(work, self._loop)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)


Driver = Threads | EventLoop
