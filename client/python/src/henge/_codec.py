"""Values of the program's own types, which a codec turns into bytes and back."""

import asyncio
import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Generic, Protocol, TypeVar, Unpack

from . import _keys, _update
from ._checks import Bytes, Key, Seconds
from ._errors import Conflict, Undecodable
from ._results import Read, Receipt
from ._scope import Options, Scope
from ._steps import Waker, run
from ._update_plan import Action, Function, Resolver
from .v1 import client_pb2 as pb

V = TypeVar("V")
Merge = Callable[[list[V]], V]


class Codec(Protocol[V]):
    """Converts values to bytes and back. The module json is a Codec. A str from dumps() is stored as UTF-8."""

    def dumps(self, value: V, /) -> str | bytes: ...
    def loads(self, data: bytes, /) -> V: ...


@dataclass(slots=True)
class Decoded(Generic[V]):
    """The result of a get through a codec. bool() tells whether the key has a value. See Read."""

    key: bytes
    values: list[V]
    version: int
    context: bytes = field(repr=False)
    ttl: float | None = field(repr=False)
    facts: pb.Facts = field(repr=False, compare=False)

    @property
    def value(self) -> V | None:
        """The key's only value, or None if it has none. Raises Conflict if the key has several values."""
        if len(self.values) > 1:
            raise Conflict(f"the key {self.key!r} has {len(self.values)} concurrent values: merge .values, or give "
                           "with_codec() a resolver")
        return self.values[0] if self.values else None

    def __bool__(self) -> bool:
        return bool(self.values)


class _Coded(Generic[V]):
    """The codec runs inside each call, so that the hook sees its errors."""

    def __init__(self, scope: Scope, codec: Codec[V], resolver: Merge[V] | None) -> None:
        if not all(callable(getattr(codec, name, None)) for name in ("dumps", "loads")):
            raise TypeError("a codec needs the functions dumps and loads, as the module json has them")
        self._scope, self._codec, self._resolver = scope, codec, resolver

    def _encode(self, value: V) -> bytes:
        data = self._codec.dumps(value)
        return data.encode() if isinstance(data, str) else data

    def _decode(self, key: Key, values: list[bytes]) -> list[V]:
        try:
            return [self._codec.loads(value) for value in values]
        except Exception as error:
            raise Undecodable(f"the codec can't read a value of the key {key!r} ({type(error).__name__}: {error}): "
                              "replace the value with put(), or read it without the codec") from error

    def _decoded(self, read: Read) -> Decoded[V]:
        values = self._decode(read.key, read.values)
        if len(values) > 1 and self._resolver:
            values = [self._resolver(values)]
        return Decoded(read.key, values, read.version, read.context, read.ttl, read.facts)

    def _on_bytes(self, key: Key, function: Callable[[Decoded[V]], V | Action]) -> tuple[Function, Resolver | None]:
        """Returns the function and the resolver for an update of the stored bytes."""
        resolver = self._resolver

        def change(read: Read) -> bytes | Action:
            result = function(self._decoded(read))
            return result if isinstance(result, Action) else self._encode(result)

        return change, None if resolver is None else lambda values: self._encode(resolver(self._decode(key, values)))


class CodecView(_Coded[V]):
    """The calls of a Client that carry values, with a codec. Client.with_codec() makes it."""

    def get(self, key: Key, **options: Unpack[Options]) -> Decoded[V]:
        """Reads a key, and merges its siblings if the view has a resolver."""
        with self._scope.call("get", threading.get_ident(), options):
            return self._decoded(run(_keys.get(self._scope, key, **options)))

    def put(self, key: Key, value: V, *, context: Bytes | None = None, ttl: Seconds | None = None, blind: bool = False,
            **options: Unpack[Options]) -> Receipt:
        """See Client.put()."""
        with self._scope.call("put", threading.get_ident(), options):
            return run(_keys.put(self._scope, key, self._encode(value), context=context, ttl=ttl, blind=blind,
                                 **options))

    def put_if(self, key: Key, value: V, *, version: int | None = None, context: Bytes | None = None,
               ttl: Seconds | None = None, **options: Unpack[Options]) -> Receipt:
        """See Client.put_if()."""
        with self._scope.call("put_if", threading.get_ident(), options):
            return run(_keys.put_if(self._scope, key, self._encode(value), version=version, context=context, ttl=ttl,
                                    **options))

    def update(self, key: Key, function: Callable[[Decoded[V]], V | Action], *, ttl: Seconds | None = None,
               **options: Unpack[Options]) -> Receipt:
        """See Client.update(). The resolver is that of the view."""
        with self._scope.call("update", threading.get_ident(), options):
            return run(_update.update(self._scope, key, *self._on_bytes(key, function), ttl=ttl, **options))


class AsyncCodecView(_Coded[V]):
    """The calls of an AsyncClient that carry values, with a codec. See CodecView."""

    def __init__(self, scope: Scope, codec: Codec[V], resolver: Merge[V] | None, waker: Callable[[], Waker]) -> None:
        super().__init__(scope, codec, resolver)
        self._waker = waker

    async def get(self, key: Key, **options: Unpack[Options]) -> Decoded[V]:
        with self._scope.call("get", asyncio.current_task(), options):
            return self._decoded(await self._waker().run(_keys.get(self._scope, key, **options)))

    async def put(self, key: Key, value: V, *, context: Bytes | None = None, ttl: Seconds | None = None,
                  blind: bool = False, **options: Unpack[Options]) -> Receipt:
        with self._scope.call("put", asyncio.current_task(), options):
            return await self._waker().run(_keys.put(self._scope, key, self._encode(value), context=context, ttl=ttl,
                                                     blind=blind, **options))

    async def put_if(self, key: Key, value: V, *, version: int | None = None, context: Bytes | None = None,
                     ttl: Seconds | None = None, **options: Unpack[Options]) -> Receipt:
        with self._scope.call("put_if", asyncio.current_task(), options):
            return await self._waker().run(_keys.put_if(self._scope, key, self._encode(value), version=version,
                                                        context=context, ttl=ttl, **options))

    async def update(self, key: Key, function: Callable[[Decoded[V]], V | Action], *, ttl: Seconds | None = None,
                     **options: Unpack[Options]) -> Receipt:
        with self._scope.call("update", asyncio.current_task(), options):
            return await self._waker().run(_update.update(self._scope, key, *self._on_bytes(key, function), ttl=ttl,
                                                          **options))
