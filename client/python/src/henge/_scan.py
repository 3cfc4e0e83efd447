"""A scan, page by page. Any node gathers a page from the owners."""

from time import monotonic

from . import _checks
from ._results import Item
from ._retry import Attempts, Cause, Failure, budget_us, refused
from ._scope import Scope
from ._steps import Steps
from .v1 import client_pb2 as pb


class Scan:
    def __init__(self, scope: Scope, prefix: _checks.Key, cursor: _checks.Bytes) -> None:
        self._scope = scope
        self._request = pb.ScanPageRequest(bucket=scope.bucket, prefix=_checks.key(prefix, may_be_empty=True),
                                           cursor=_checks.data(cursor, "cursor"), quorum=scope.quorum,
                                           strict=scope.strict, knows_types=True, knows_collections=True,
                                           knows_tablets=True)
        self.done = False

    def next_page(self) -> Steps[list[Item]]:
        attempts = Attempts((yield from self._scope.begin()), self._scope.cluster.quota)
        while isinstance(page := (yield from self._ask(attempts)), Failure):
            yield from attempts.retry(page)
        cursor, self._request.cursor, self.done = self._request.cursor, page.cursor, page.done
        return [Item(one.key, one.values[:], one.version, one.context, one.expires_at_ms[:], page.now_ms, one.type,
                     {field.name: field.value for field in one.fields}, one.members_omitted, cursor)
                for one in page.entries]

    def _ask(self, attempts: Attempts) -> Steps[pb.ScanPageReply | Failure]:
        cluster = self._scope.cluster
        if not (choice := cluster.choose((), attempts.tried)):
            return cluster.why_none()
        node, link = choice
        time = attempts.deadline - monotonic()
        self._request.asks_others = cluster.has_other(node)
        if self._request.asks_others:  # the node returns what it has by then, so this loses no work
            time = min(time, attempts.stretched(2 * cluster.settings.failover_timeout))
        attempts.round_trip = node.health.round_trip()
        self._request.budget_us = budget_us(time, attempts.round_trip)
        page = yield from link.ask("Kv/Scan", self._request, pb.ScanPageReply, time)
        if isinstance(page, Failure):
            if page.cause is Cause.SILENT:
                node.health.note_silence(time)
            return page
        node.health.note_served()
        return refused(self._scope.code_without_version(page.code, attempts.count), page.message) if page.code else page
