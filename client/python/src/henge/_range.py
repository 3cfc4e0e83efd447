"""Reads, counts or deletes a range of keys. An owner of its hash tag checks and serves each page or step."""

import logging
from collections.abc import Callable
from typing import Unpack

from . import _checks
from ._errors import Closed, Code, Error, InvalidArgument, NotApplied, OutcomeUnknown
from ._request import Request
from ._results import Item, KeyItem, Page
from ._running import CLOSED
from ._scan import fetch_page, items_of
from ._scope import Options, Scope
from ._steps import Steps
from .v1 import client_pb2 as pb

LIMIT_MAX = (1 << 63) - 1
PAGE_KEYS_MAX = 10_000  # A node sends at most this many keys in a page.
PAGE_KEYS = 1000  # The most keys that range() asks for at once, whatever its limit is.
OnPartial = Callable[[pb.Facts], object]


def range_page(scope: Scope, prefix: _checks.Key, *, start: _checks.Key | None = None, end: _checks.Key | None = None,
               reverse: bool = False, limit: int = PAGE_KEYS, cursor: _checks.Bytes = b"", keys_only: bool = False,
               **options: Unpack[Options]) -> Steps[Page]:
    """Returns one page of range().

    Large values or many deleted keys make a page short or even empty. Only the page's `done` marks the end.
    """
    keys = Range(scope.using(options), prefix, start, end, reverse, limit, cursor, keys_only)
    return keys.next_page(PAGE_KEYS_MAX)


class Range:
    def __init__(self, scope: Scope, prefix: _checks.Key, start: _checks.Key | None, end: _checks.Key | None,
                 reverse: bool, limit: int | None, cursor: _checks.Bytes, keys_only: bool) -> None:
        self._scope = scope
        self._left = LIMIT_MAX if limit is None else _checks.integer(limit, "limit", 1, LIMIT_MAX)
        self._request = pb.RangeRequest(bucket=scope.bucket, prefix=_checks.key(prefix, may_be_empty=True),
                                        start=_bound(start), end=_bound(end), reverse=bool(reverse),
                                        cursor=_checks.data(cursor, "cursor"), quorum=scope.quorum,
                                        mode=pb.QUORUM_MODE_STRICT if scope.strict else pb.QUORUM_MODE_SLOPPY,
                                        keys_only=bool(keys_only))
        self._partial = _PartialReport(scope)
        self.done = False

    def next_page(self, keys_max: int = PAGE_KEYS) -> Steps[Page]:
        self._request.limit = min(self._left, keys_max)
        try:
            reply = yield from fetch_page(self._scope, "Kv/Range", self._request, pb.RangeReply, self._request.prefix)
        except NotApplied as error:
            if error.code != Code.UNIMPLEMENTED:
                raise
            raise NotApplied("this node is of a release without ranges: upgrade the cluster to 0.6",
                             error.code) from None
        page = Page(self._items_of(reply), reply.cursor, reply.done, reply.facts)
        self._left -= len(page)
        self._request.cursor, self.done = reply.cursor, reply.done or self._left <= 0
        return page

    def _items_of(self, reply: pb.RangeReply) -> list[Item]:
        cursor, facts = self._request.cursor, reply.facts
        if self._request.keys_only:
            return [KeyItem(entry.key, cursor, facts) for entry in reply.entries]
        return items_of(reply, cursor)

    def next_items(self, on_partial: OnPartial | None) -> Steps[Page]:
        """Reads the next page for a loop. Reports a partial page, since an empty one has no item that could tell."""
        page = yield from self.next_page()
        self._partial.note(page.facts, on_partial)
        return page


class _PartialReport:
    """Passes the facts of each partial page or step of one loop to the caller, or else warns once."""

    def __init__(self, scope: Scope) -> None:
        self._bucket, self._has_warned = scope.bucket_name(), False

    def note(self, facts: pb.Facts, on_partial: OnPartial | None) -> None:
        if facts.partial and on_partial is not None:
            on_partial(facts)
        elif facts.partial and not self._has_warned:
            self._has_warned = True
            logging.getLogger("henge").warning(
                "only %d of the %d owners that a range in the bucket %s asks for answered: it may lack keys, and show "
                "deleted keys or older values", facts.primaries, facts.needed, self._bucket)


def count_range(scope: Scope, prefix: _checks.Key, *, start: _checks.Key | None = None, end: _checks.Key | None = None,
                cursor: _checks.Bytes = b"", on_partial: OnPartial | None = None,
                **options: Unpack[Options]) -> Steps[int]:
    """Returns the number of keys that range() would yield. The node counts in steps, and each step has the timeout.

    An error has the `count` so far, and the `cursor` with which the same call goes on. See range() for `on_partial`.
    An empty `end` raises InvalidArgument, because only None stands for no bound here.
    """
    return _in_steps(scope.using(options), pb.OP_COUNT_RANGE, prefix, start, end, cursor, on_partial)


def delete_range(scope: Scope, prefix: _checks.Key, *, start: _checks.Key | None = None, end: _checks.Key | None = None,
                 cursor: _checks.Bytes = b"", on_partial: OnPartial | None = None,
                 **options: Unpack[Options]) -> Steps[int]:
    """Deletes the keys that range() would yield, not atomically, and returns their number. See count_range().

    Once any key may have been deleted, a failure raises OutcomeUnknown. The number lacks the keys of an attempt whose
    reply was lost.
    """
    return _in_steps(scope.using(options), pb.OP_DELETE_RANGE, prefix, start, end, cursor, on_partial)


def _in_steps(scope: Scope, op: pb.Op, prefix: _checks.Key, start: _checks.Key | None, end: _checks.Key | None,
              first: _checks.Bytes, on_partial: OnPartial | None) -> Steps[int]:
    count, cursor, has_deleted, partial = 0, _checks.data(first, "cursor"), False, _PartialReport(scope)
    try:
        key, bounds = _checks.key(prefix, may_be_empty=True), {"start": _bound(start), "end": _bound(end)}
        if end is not None and not bounds["end"]:
            raise InvalidArgument("the end is empty, which would select all keys from the start on: give a whole key, "
                                  "or None for no bound")
        if op == pb.OP_DELETE_RANGE:
            scope.refuse_sites("delete_range()")
        while True:
            request = Request(scope, (yield from scope.begin()), op, key, range={**bounds, "cursor": cursor})
            reply = yield from request.send()
            count, cursor = count + reply.number, reply.cursor
            has_deleted |= op == pb.OP_DELETE_RANGE and (count > 0 or request.attempts.doubt is not None)
            partial.note(reply.facts, on_partial)
            if reply.done:
                return count
            if scope.cluster.running.is_closing:
                raise Closed(CLOSED)
    except Error as cause:
        error = cause
        if has_deleted:
            error = OutcomeUnknown(f"the delete has stopped after {count:,} keys, and goes on with this error's "
                                   f".cursor: {cause}", cause.code)
        error.count, error.cursor = count, cursor
        raise error from None


def _bound(key: _checks.Key | None) -> bytes:
    return b"" if key is None else _checks.key(key, may_be_empty=True)
