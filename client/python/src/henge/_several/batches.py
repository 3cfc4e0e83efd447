"""Batches of gets, puts and deletes."""

from collections.abc import Iterable, Mapping, Sequence
from typing import TypeVar, Unpack

from .. import _checks, _keys
from .._checks import Bytes, Key, Seconds
from .._errors import BatchError, Code, Error, Unavailable, refusal
from .._request import Request, is_read, read_of
from .._results import Read, Receipt
from .._ring import hash_tag
from .._scope import Options, Scope
from .._steps import Steps, gather
from ..v1 import client_pb2 as pb

T = TypeVar("T")
K = TypeVar("K", bound=Key)

SNAPSHOT_KEYS_MAX = 1000
# With these codes a node refuses to read the keys at one instant, and may still serve a get of each.
ONE_BY_ONE = frozenset({Code.INVALID_ARGUMENT, Code.NOT_FOUND, Code.FAILED_PRECONDITION, Code.UNIMPLEMENTED})


def _unless_any_failed(results: dict[K, T | Error], first: Error | None) -> dict[K, T]:
    if first is not None:
        raise BatchError(f"the batch has failed in whole or in part, see .results: {first}", first.code, results)
    return {key: result for key, result in results.items() if not isinstance(result, Error)}


def _batch(scope: Scope, calls: dict[K, Steps[T]]) -> Steps[dict[K, T]]:
    failures: list[Error] = []

    def unless_failed(call: Steps[T]) -> Steps[T]:
        if failures:  # Stop after a failure, because each further group of calls might wait for a whole timeout.
            raise Unavailable(f"not sent, because an earlier key of the batch has failed: {failures[0]}")
        try:
            return (yield from call)
        except Error as error:
            failures.append(error)
            raise

    yield from scope.begin()
    results = dict(zip(calls, (yield from gather([unless_failed(call) for call in calls.values()])), strict=True))
    return _unless_any_failed(results, next(iter(failures), None))


def _may_share_an_instant(scope: Scope, keys: Sequence[bytes]) -> bool:
    if not 2 <= len(keys) <= SNAPSHOT_KEYS_MAX:
        return False
    if (bucket := scope.known_bucket()) is None:
        return True  # The bucket may be newer than the ring, so the node decides.
    return bucket.kind == "typed" and (bucket.placement == "together" or len(set(map(hash_tag, keys))) == 1)


def _at_one_instant(scope: Scope, deadline: float, keys: Sequence[bytes]) -> Steps[list[Read | Error] | None]:
    """Returns the result of each key, or None if the keys must be read one by one."""
    request = Request(scope, deadline, pb.OP_GET_MANY, keys[0], items=[pb.Item(key=key) for key in keys])
    try:
        reply = yield from request.send()
    except Error as error:
        return None if error.code in ONE_BY_ONE else [error] * len(keys)
    return [read_of(key, one) if is_read(one) else refusal(one.code, one.message)
            for key, one in zip(keys, reply.results, strict=True)]


def get_many(scope: Scope, keys: Iterable[K], **options: Unpack[Options]) -> Steps[dict[K, Read]]:
    """Reads many keys at once. Raises BatchError if any key fails.

    In a typed bucket it reads 2 to 1,000 keys with up to 4 MiB of values at one instant, within one timeout, if they
    have one hash tag or the bucket is a together one. `facts.snapshot` of each result tells whether it did. Otherwise
    it reads each key by itself, with a timeout of its own.
    """
    _checks.several(keys, "keys")
    scope, raw = scope.using(options), {key: _checks.key(key) for key in keys}
    deadline = yield from scope.begin()
    all_keys = list(raw.values())
    reads = (yield from _at_one_instant(scope, deadline, all_keys)) if _may_share_an_instant(scope, all_keys) else None
    if reads is None:
        return (yield from _batch(scope, {key: _keys.get(scope, one) for key, one in raw.items()}))
    first = next((read for read in reads if isinstance(read, Error)), None)
    return _unless_any_failed(dict(zip(raw, reads, strict=True)), first)


def put_many(scope: Scope, items: Mapping[K, Bytes], *, ttl: Seconds | None = None, blind: bool = False,
             **options: Unpack[Options]) -> Steps[dict[K, Receipt]]:
    """Writes many keys at once, not atomically. The timeout applies to each key. Raises BatchError if any fails."""
    scope = scope.using(options)
    return _batch(scope, {key: _keys.put(scope, key, value, ttl=ttl, blind=blind)
                          for key, value in dict(items).items()})


def delete_many(scope: Scope, keys: Iterable[K], **options: Unpack[Options]) -> Steps[dict[K, Receipt]]:
    """Deletes many keys at once, not atomically. The timeout applies to each key. Raises BatchError if any fails."""
    _checks.several(keys, "keys")
    scope = scope.using(options)
    return _batch(scope, {key: _keys.delete(scope, key) for key in keys})
