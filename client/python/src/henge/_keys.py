"""The calls on single keys. Client and AsyncClient offer them as methods."""

import dataclasses
from time import monotonic
from typing import Any, Unpack

from . import _checks
from ._checks import Bytes, Key, Seconds
from ._errors import Code, InvalidArgument, NotApplied, Unavailable
from ._request import COVERS_NOTHING, Request, read_of
from ._results import Read, Receipt
from ._retry import Attempts, refused
from ._scope import Options, Scope
from ._steps import Steps
from .v1 import client_pb2 as pb

COVERS_NO_VALUE = "this context covers no value: read the key, and pass that context"


def get(scope: Scope, key: Key, **options: Unpack[Options]) -> Steps[Read]:
    """Reads a key. The result for an absent key has no values, but it has a causal context for a later write."""
    scope, raw = scope.using(options), _checks.key(key)
    deadline = yield from scope.begin()
    return read_of(raw, (yield from Request(scope, deadline, pb.OP_GET, raw).send()))


def put(scope: Scope, key: Key, value: Bytes, *, context: Bytes | None = None, ttl: Seconds | None = None,
        blind: bool = False, **options: Unpack[Options]) -> Steps[Receipt]:
    """Replaces the values that `context` covers. Without a context, replaces all current values of the key.

    A `ttl` of None selects the bucket's TTL, and 0 means that the value never expires. A `blind` put replaces nothing:
    the value becomes a sibling.
    """
    return _mutate(scope.using(options), pb.OP_PUT, _checks.key(key), context, blind, value=_checks.data(value),
                   ttl_ms=_checks.ttl_ms(ttl))


def delete(scope: Scope, key: Key, *, context: Bytes | None = None, **options: Unpack[Options]) -> Steps[Receipt]:
    """Deletes the values that `context` covers. Without a context, deletes all current values of the key."""
    return _mutate(scope.using(options), pb.OP_DELETE, _checks.key(key), context, blind=False)


def _mutate(scope: Scope, op: pb.Op, key: bytes, context: Bytes | None, blind: bool, **fields: Any) -> Steps[Receipt]:
    given = b"" if context is None else _checks.data(context, "context")
    if given == COVERS_NOTHING:
        if op != pb.OP_PUT:
            raise InvalidArgument(COVERS_NO_VALUE)
        given, blind = b"", True
    deadline = yield from scope.begin()
    if given or blind:
        return (yield from Request(scope, deadline, op, key, context=given, **fields).write())
    bucket = scope.known_bucket()
    may_be_versioned = bucket is None or bucket.kind == "versioned"
    if may_be_versioned and scope.cluster.ring.replacing_writes:
        return (yield from Request(scope, deadline, op, key, replace=True, **fields).write())
    # Before cluster version 0.6, the client must read the key to get the context of the values that it replaces.
    rounds = Attempts(deadline, scope.cluster.quota)
    while may_be_versioned:
        seen = yield from _read_before(scope, deadline, key, may_be_blind=op == pb.OP_PUT)
        if seen is not None and (seen.facts.linearizable or seen.facts.typed):
            break
        if seen is not None and seen.facts.without_owner and op == pb.OP_DELETE:
            raise Unavailable("no owner of the key answers, and their values would come back after a delete: try again")
        try:
            receipt = yield from Request(scope, deadline, op, key, context=seen and seen.context, **fields).write()
        except NotApplied as error:
            if error.code != Code.FAILED_PRECONDITION or op != pb.OP_PUT:
                raise
            # Other writers have added so many concurrent versions since the read that the key takes no more. Read it
            # again.
            yield from rounds.retry(refused(Code.UNAVAILABLE, str(error)))
        else:
            receipt.blind = seen is None
            return receipt
    # Linearizable and typed buckets get no context, because it would turn the write into a compare-and-set.
    return (yield from Request(scope, deadline, pb.OP_SET if op == pb.OP_PUT else op, key, **fields).write())


def _read_before(scope: Scope, deadline: float, key: bytes, may_be_blind: bool) -> Steps[pb.Reply | None]:
    """Reads the key before a put or delete that has no context.

    Returns None if the cluster can't serve the read and the write is a sloppy (not strict) put. Such a put must stay
    available, so it goes on without a causal context (P14).
    """
    sloppy = not scope.is_strict()
    may_be_blind &= sloppy
    quorums = [None, 1] if sloppy and scope.quorum == 1 else [None]
    for quorum in quorums:
        left, last = deadline - monotonic(), quorum == quorums[-1]
        time = min(left / 2, scope.cluster.failover_timeout) if not last else left / (1 + may_be_blind)
        reader = scope if scope.quorum == quorum else dataclasses.replace(scope, quorum=quorum)
        request = Request(reader, monotonic() + time, pb.OP_GET, key)
        request.gives_way = may_be_blind
        try:
            return (yield from request.send())
        except Unavailable as error:
            if error.code == Code.RESOURCE_EXHAUSTED or (last and not may_be_blind):
                raise
    return None


def _write(scope: Scope, op: pb.Op, key: Key, **fields: Any) -> Steps[Receipt]:
    raw = _checks.key(key)
    deadline = yield from scope.begin()
    return (yield from Request(scope, deadline, op, raw, **fields).write())


def touch(scope: Scope, key: Key, ttl: Seconds | None = None, **options: Unpack[Options]) -> Steps[Receipt]:
    """Makes the key's values expire `ttl` from now, by default the bucket's TTL. Raises NotFound if it has no value."""
    return _write(scope.using(options), pb.OP_TOUCH, key, ttl_ms=_checks.ttl_ms(ttl))


def persist(scope: Scope, key: Key, **options: Unpack[Options]) -> Steps[Receipt]:
    """Removes the expiry of the key's values. Raises NotFound if the key has no value."""
    return _write(scope.using(options), pb.OP_PERSIST, key)


def _write_if(scope: Scope, key: Key, deletes: bool, version: int | None, equals: Bytes | None, context: Bytes | None,
              **fields: Any) -> Steps[Receipt]:
    if [version, equals, context].count(None) != 2:
        raise InvalidArgument("give either version=, equals= or context=; an absent key has version 0")
    if context is not None:
        if (seen := _checks.data(context, "context")) in (b"", COVERS_NOTHING):
            raise InvalidArgument(COVERS_NO_VALUE)
        return _write(scope, pb.OP_DELETE if deletes else pb.OP_PUT, key, context=seen, if_unchanged=True, **fields)
    if equals is not None:
        fields.update(condition=pb.CONDITION_VALUE, expected=_checks.data(equals))
    elif version is not None:
        fields.update(condition=pb.CONDITION_VERSION if version else pb.CONDITION_ABSENT,
                      version=_checks.integer(version, "version", 0, 2**64 - 1))
    return _write(scope, pb.OP_DELETE_IF if deletes else pb.OP_SET, key, **fields)


def put_if(scope: Scope, key: Key, value: Bytes, *, version: int | None = None, equals: Bytes | None = None,
           ttl: Seconds | None = None, context: Bytes | None = None, **options: Unpack[Options]) -> Steps[Receipt]:
    """Writes the value only if a condition holds. Otherwise raises ConditionFailed.

    `context` works in any bucket. It requires that nobody has written the key since the read that returned the context.
    `version=0` works in any bucket too, and requires that the key has no value. Other versions, and `equals`, need a
    linearizable bucket.
    """
    return _write_if(scope.using(options), key, False, version, equals, context, value=_checks.data(value),
                     ttl_ms=_checks.ttl_ms(ttl))


def delete_if(scope: Scope, key: Key, *, version: int | None = None, equals: Bytes | None = None,
              context: Bytes | None = None, **options: Unpack[Options]) -> Steps[Receipt]:
    """Deletes the key only if a condition holds. Otherwise raises ConditionFailed. See put_if()."""
    return _write_if(scope.using(options), key, True, version, equals, context)


def increment(scope: Scope, key: Key, by: int = 1, *, ttl: Seconds | None = None,
              **options: Unpack[Options]) -> Steps[int]:
    """Adds to a counter in a typed or linearizable bucket, and returns the sum. Only a new counter gets `ttl`."""
    scope, raw = scope.using(options), _checks.key(key)
    scope.refuse_sites("increment()")
    fields = {"delta": _checks.delta(by), "ttl_ms": _checks.ttl_ms(ttl)}
    deadline = yield from scope.begin()
    return (yield from Request(scope, deadline, pb.OP_INCREMENT, raw, **fields).send()).number
