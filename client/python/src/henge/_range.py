"""Reads a range of keys, page by page. An owner of the range's hash tag checks the request and gathers each page."""

import logging
from collections.abc import Callable
from typing import Unpack

from . import _checks
from ._errors import Code, NotApplied
from ._results import Page
from ._scan import fetch_page, items_of
from ._scope import Options, Scope
from ._steps import Steps
from .v1 import client_pb2 as pb

LIMIT_MAX = (1 << 63) - 1
PAGE_KEYS_MAX = 10_000  # A node sends at most this many keys in a page.
PAGE_KEYS = 1000  # The most keys that range() asks for at once, whatever its limit is.
OnPartial = Callable[[pb.Facts], object]


def range_page(scope: Scope, prefix: _checks.Key, *, start: _checks.Key | None = None, end: _checks.Key | None = None,
               reverse: bool = False, limit: int = PAGE_KEYS, cursor: _checks.Bytes = b"",
               **options: Unpack[Options]) -> Steps[Page]:
    """Returns one page of range().

    Large values or many deleted keys make a page short or even empty. Only the page's `done` marks the end.
    """
    keys = Range(scope.using(options), prefix, start, end, reverse, limit, cursor)
    return keys.next_page(PAGE_KEYS_MAX)


class Range:
    def __init__(self, scope: Scope, prefix: _checks.Key, start: _checks.Key | None, end: _checks.Key | None,
                 reverse: bool, limit: int | None, cursor: _checks.Bytes) -> None:
        self._scope = scope
        self._left = LIMIT_MAX if limit is None else _checks.integer(limit, "limit", 1, LIMIT_MAX)
        self._request = pb.RangeRequest(bucket=scope.bucket, prefix=_checks.key(prefix, may_be_empty=True),
                                        start=_bound(start), end=_bound(end), reverse=bool(reverse),
                                        cursor=_checks.data(cursor, "cursor"), quorum=scope.quorum,
                                        mode=pb.QUORUM_MODE_STRICT if scope.strict else pb.QUORUM_MODE_SLOPPY)
        self._has_warned = False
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
        page = Page(items_of(reply, self._request.cursor), reply.cursor, reply.done, reply.facts)
        self._left -= len(page)
        self._request.cursor, self.done = reply.cursor, reply.done or self._left <= 0
        return page

    def next_items(self, on_partial: OnPartial | None) -> Steps[Page]:
        """Reads the next page for a loop. Reports a partial page, since an empty one has no item that could tell."""
        page = yield from self.next_page()
        if page.facts.partial and on_partial is not None:
            on_partial(page.facts)
        elif page.facts.partial and not self._has_warned:
            self._has_warned = True
            logging.getLogger("henge").warning(
                "only %d of the %d owners that a range in the bucket %s asks for answered: it may lack keys, and show "
                "deleted keys or older values", page.facts.primaries, page.facts.needed, self._scope.bucket_name())
        return page


def _bound(key: _checks.Key | None) -> bytes:
    return b"" if key is None else _checks.key(key, may_be_empty=True)
