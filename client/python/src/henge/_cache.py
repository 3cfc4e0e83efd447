"""Caches the results of functions in a cache bucket. One caller at a time computes a value (docs/guide/caches.md)."""

import asyncio
import contextlib
import functools
import inspect
import logging
import math
import threading
from collections.abc import Awaitable, Callable, Coroutine
from dataclasses import dataclass
from time import monotonic
from typing import Any, ParamSpec, TypeVar, Unpack, cast

from . import _checks
from ._checks import Key, Seconds
from ._codec import Codec
from ._commands import execute
from ._errors import TRANSIENT, Code, Error, InvalidArgument, Unavailable
from ._scope import Options, Scope
from ._steps import Slot, Steps, Waker, run, sleep

P = ParamSpec("P")
T = TypeVar("T")

TIME_MAX_S = 30 * 86_400  # The longest lifetime. The meta commands read a greater number as a Unix time.
PAUSE_FIRST_S, PAUSE_MAX_S = 0.005, 0.2
RENEWALS_PER_CLAIM = 3


def _whole_seconds(given: Seconds, name: str, least: int = 0) -> int:
    return _checks.integer(math.ceil(_checks.seconds(given, name)), f"{name} in seconds", least, TIME_MAX_S)


@dataclass(frozen=True)
class _Found:
    key: bytes
    value: bytes | None = None
    # Set if this caller has won the right to compute the value. It is the CAS flag with which to store the value.
    claim: bytes | None = None


class _Cached:
    def __init__(self, scope: Scope, key: str | Callable[..., Key], *, ttl: Seconds = 0, refresh_before: Seconds = 0,
                 compute_timeout: Seconds = 5, wait: Seconds = 30, codec: Codec[Any] | None = None,
                 **options: Unpack[Options]) -> None:
        self._scope, self._codec, self._wait = scope.using(options), codec, _checks.seconds(wait, "wait")
        self._key = key if callable(key) else _checks.text(key, "the pattern of the key")
        self._ttl, refresh = _whole_seconds(ttl, "ttl"), _whole_seconds(refresh_before, "refresh_before")
        if 0 < self._ttl <= refresh:
            raise InvalidArgument("give a refresh_before below the ttl")
        self._claim_s = _whole_seconds(compute_timeout, "compute_timeout", 1)
        self._flags = ("v", "c", "e", f"N{self._claim_s}", f"R{refresh}")

    def _key_maker(self, function: Callable[..., object]) -> Callable[..., Key]:
        if not callable(function):
            raise TypeError("get_or_compute needs a key: write @client.get_or_compute('page:{path}')")
        pattern, signature = self._key, inspect.signature(function)
        if callable(pattern):
            return pattern

        def key(*arguments: object, **keywords: object) -> str:
            bound = signature.bind(*arguments, **keywords)
            bound.apply_defaults()
            return pattern.format(*bound.args, **bound.arguments)

        return key

    def _warn(self, what: str, cause: Exception | None = None) -> None:
        logging.getLogger("henge").warning("a value for the bucket %s %s", self._scope.bucket_of_commands(), what,
                                           exc_info=cause)

    def _find(self, name: Key) -> Steps[_Found]:
        key, deadline, pause = _checks.key(name), monotonic() + self._wait, PAUSE_FIRST_S
        while True:
            try:
                reply = [*(yield from execute(self._scope, "META.GET", key, *self._flags)), b"", b""]
            except Error as error:
                if error.code not in (*TRANSIENT, Code.UNKNOWN) and not str(error).startswith("OOM"):
                    raise
                self._warn(f"is computed without the cache: {error}")
                return _Found(key)
            flags = {flag[:1]: flag[1:] for flag in reply[1].split()}
            value = reply[2] if flags.get(b"e") == b"0" else None
            if value is not None or b"Z" not in flags:
                return _Found(key, value, b"C" + flags[b"c"] if b"W" in flags else None)
            if monotonic() >= deadline:
                raise Unavailable(f"others are still computing {key!r}: give a longer wait", Code.DEADLINE_EXCEEDED)
            yield sleep(min(pause, deadline - monotonic()))
            pause = min(2 * pause, PAUSE_MAX_S)

    def _renew(self, found: _Found, computed: Slot[bool]) -> Steps[None]:
        """Renews this caller's exclusive right to compute the value (`found.claim`), until the value is computed.

        Shortly before the waiting callers would time out, the renewals extend only the key's lifetime (flag p), and no
        longer that right. A waiting caller may then compute the value too, and the first value to arrive is stored.
        """
        yields_at = monotonic() + self._wait - 2 * self._claim_s
        while found.claim:
            yield computed, monotonic() + self._claim_s / RENEWALS_PER_CLAIM
            if computed.value:
                return
            with contextlib.suppress(Error):  # The next renewal may still be in time.
                yield from execute(self._scope, "META.GET", found.key, found.claim, f"N{self._claim_s}",
                                   "p" if monotonic() >= yields_at else "u")

    def _encode(self, result: Any) -> bytes:
        if self._codec is not None:
            result = self._codec.dumps(result)
        elif not isinstance(result, _checks.Bytes):
            raise TypeError(f"a cached function must return bytes, not {type(result).__name__}: or give codec=json")
        return result.encode() if isinstance(result, str) else bytes(result)

    def _decode(self, value: bytes) -> Any:
        return value if self._codec is None else self._codec.loads(value)

    def _settle(self, found: _Found, result: bytes | BaseException) -> Steps[Any]:
        """Stores and returns the result, or passes the right to compute the value on to the next caller.

        If `result` is an exception, returns the earlier value, or raises the exception if there is no such value.
        """
        if found.claim and isinstance(result, bytes):
            try:
                reply = yield from execute(self._scope, "META.SET", found.key, result, found.claim, f"T{self._ttl}")
                if reply[0] != b"HD":
                    self._warn("is not cached: it has changed meanwhile")
                return self._decode(result)
            except Error as error:
                self._warn(f"is not cached: {error}")
        if found.claim and found.value is None:
            with contextlib.suppress(Error):  # If the delete fails, the right to compute the value expires by itself.
                yield from execute(self._scope, "META.DELETE", found.key, found.claim)
        if isinstance(result, bytes):
            return self._decode(result)
        if found.value is None or not isinstance(result, Exception):
            raise result
        self._warn("could not be computed, so the caller gets the earlier one", result)
        return self._decode(found.value)


class Cached(_Cached):
    """A decorator that keeps a function's results in a cache bucket. One caller computes a result while others wait.

    `key` is a format string over the function's arguments, or a function of them. A `ttl` of 0 selects the bucket's
    TTL. In the last `refresh_before` seconds of a value's life, one caller computes the next value. `codec` converts
    results that are not bytes.

    If the computing caller dies, a waiting caller takes over after `compute_timeout`. A waiting caller also takes over
    shortly before its own `wait` ends. If the cache is unreachable, each caller computes the result for itself.
    """

    def __call__(self, function: Callable[P, T]) -> Callable[P, T]:
        key = self._key_maker(function)
        if inspect.iscoroutinefunction(function):
            raise TypeError("an async function needs the get_or_compute of an AsyncClient")

        @functools.wraps(function)
        def cached(*arguments: P.args, **keywords: P.kwargs) -> T:
            with self._scope.call("get_or_compute", threading.get_ident(), {}):
                return cast(T, self._get(key(*arguments, **keywords), lambda: function(*arguments, **keywords)))

        return cached

    def _get(self, key: Key, compute: Callable[[], object]) -> Any:
        found = run(self._find(key))
        if found.value is not None and not found.claim:
            return self._decode(found.value)
        computed: Slot[bool] = Slot()
        try:
            self._scope.cluster.background.start(self._renew(found, computed))
            result: bytes | BaseException = self._encode(compute())
        except BaseException as error:
            result = error
        computed.fill(True)
        return run(self._settle(found, result))


class AsyncCached(_Cached):
    """A decorator that caches the results of an async function. See Client.get_or_compute()."""

    def __call__(self, function: Callable[P, Awaitable[T]]) -> Callable[P, Coroutine[Any, Any, T]]:
        key = self._key_maker(function)

        @functools.wraps(function)
        async def cached(*arguments: P.args, **keywords: P.kwargs) -> T:
            with self._scope.call("get_or_compute", asyncio.current_task(), {}):
                return cast(T, await self._get(key(*arguments, **keywords), lambda: function(*arguments, **keywords)))

        return cached

    async def _get(self, key: Key, compute: Callable[[], Awaitable[object]]) -> Any:
        found = await Waker().run(self._find(key))
        if found.value is not None and not found.claim:
            return self._decode(found.value)
        renewal = asyncio.create_task(Waker().run(self._renew(found, Slot())))
        try:
            result: bytes | BaseException = self._encode(await compute())
        except BaseException as error:
            result = error
        renewal.cancel()
        return await Waker().run(self._settle(found, result))


def invalidate(scope: Scope, key: Key, stale_for: Seconds = 0, **options: Unpack[Options]) -> Steps[None]:
    """Makes the next caller compute a cached value again. Other callers get the old value for at most `stale_for`."""
    seconds = _whole_seconds(stale_for, "stale_for")
    yield from execute(scope, "META.DELETE", _checks.key(key), *(("I", f"T{seconds}") if seconds else ()), **options)
