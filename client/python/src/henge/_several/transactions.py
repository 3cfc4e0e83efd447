"""transact(), and its items. The node keeps the rules, so this module refuses only what it can't send."""

from collections.abc import Iterable
from dataclasses import KW_ONLY, dataclass, field
from typing import Unpack

from .. import _checks
from .._checks import Bytes, Key, Seconds
from .._errors import Error, InvalidArgument
from .._request import Request, size_of
from .._results import Transacted
from .._scope import Options, Scope
from .._steps import Steps
from ..v1 import client_pb2 as pb

BYTES_MAX = 4 << 20
# The node takes 100 items, and says so. Far more of them could make the frame too large, which would end the stream.
SENDABLE_ITEMS_MAX = 65_536


@dataclass(frozen=True)
class _Conditional:
    key: Key
    _: KW_ONLY
    if_absent: bool = False  # Requires that the key has no value.
    # Requires that nobody has written the key since the read or the write that returned this context.
    if_unchanged: Bytes | None = field(default=None, repr=False)


@dataclass(frozen=True)
class Put(_Conditional):
    """An item that replaces what the key holds. A `ttl` of None selects the bucket's TTL, and 0 means no expiry."""

    value: Bytes
    _: KW_ONLY
    ttl: Seconds | None = None


@dataclass(frozen=True)
class Delete(_Conditional):
    """An item that deletes the key, if it is there."""


@dataclass(frozen=True)
class Increment(_Conditional):
    """An item that adds to a counter. Only a new counter gets `ttl`."""

    by: int = 1
    _: KW_ONLY
    ttl: Seconds | None = None


@dataclass(frozen=True)
class Check(_Conditional):
    """An item that changes nothing. Only its condition counts."""


TransactItem = Put | Delete | Increment | Check


def _message_of(item: TransactItem) -> pb.Item:
    match item:
        case Put():
            message = pb.Item(kind=pb.Item.KIND_PUT, value=_checks.data(item.value), ttl_ms=_checks.ttl_ms(item.ttl))
        case Increment():
            message = pb.Item(kind=pb.Item.KIND_INCREMENT, delta=_checks.delta(item.by),
                              ttl_ms=_checks.ttl_ms(item.ttl))
        case Delete():
            message = pb.Item(kind=pb.Item.KIND_DELETE)
        case Check():
            message = pb.Item(kind=pb.Item.KIND_CHECK)
        case _:
            raise TypeError(f"an item must be a henge.Put, Delete, Increment or Check, not {type(item).__name__}")
    message.key, message.if_absent = _checks.key(item.key), bool(item.if_absent)
    if item.if_unchanged is not None:
        message.if_unchanged = _checks.data(item.if_unchanged, "context")
    return message


def _messages_of(items: Iterable[TransactItem]) -> list[pb.Item]:
    messages, size = [], 0
    for index, item in enumerate(items):
        try:
            messages.append(_message_of(item))
        except InvalidArgument as error:
            error.failed_item = index
            raise
        size += size_of(messages[-1])
        if size > BYTES_MAX:
            raise InvalidArgument("the transaction has more than 4 MiB of keys, values and contexts: divide it")
        if index >= SENDABLE_ITEMS_MAX:
            raise InvalidArgument("the transaction has far more than 100 items: divide it")
    if not messages:
        raise InvalidArgument("the transaction has no items: give at least one")
    return messages


def transact(scope: Scope, items: Iterable[TransactItem], **options: Unpack[Options]) -> Steps[Transacted]:
    """Applies all items or none, in a typed bucket. Each is a henge.Put, Delete, Increment or Check of another key.

    There may be 100 items. Their keys must have one hash tag, unless the bucket is a together one. Raises
    ConditionFailed if the `if_absent` or `if_unchanged` of an item doesn't hold. The `failed_item` of an error is the
    index of the item that has caused it, or None.
    """
    _checks.several(items, "items")
    scope, messages = scope.using(options), _messages_of(items)
    request = Request(scope, (yield from scope.begin()), pb.OP_TRANSACT, messages[0].key, items=messages)
    try:
        reply = yield from request.send()
    except Error as error:
        error.failed_item = request.failed_item - 1 if request.failed_item else None
        raise
    return Transacted([one.context for one in reply.results], [one.number for one in reply.results], reply.facts,
                      request.attempts.count)
