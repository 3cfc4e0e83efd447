"""A scan, page by page. Any node gathers a page from the owners."""

from time import monotonic
from typing import TypeVar, Unpack

from . import _checks
from ._errors import Code, NotApplied
from ._request import TRIAL_S
from ._results import Item, Page
from ._retry import Attempts, Cause, Failure, budget_us, refused
from ._scope import Options, Scope
from ._single_calls import Kind
from ._steps import Steps
from .v1 import client_pb2 as pb

PARTS_MAX = 16_384
R = TypeVar("R", pb.ScanPageReply, pb.RangeReply)


def scan_page(scope: Scope, prefix: _checks.Key = "", *, cursor: _checks.Bytes = b"", part: int = 0, parts: int = 1,
              **options: Unpack[Options]) -> Steps[Page]:
    """Returns one page of scan(), with the cursor of the next one. A page may be empty: only `done` marks the end."""
    return Scan(scope.using(options), prefix, cursor, part, parts).next_page()


class Scan:
    def __init__(self, scope: Scope, prefix: _checks.Key, cursor: _checks.Bytes, part: int, parts: int) -> None:
        self._scope = scope
        self._request = pb.ScanPageRequest(bucket=scope.bucket, prefix=_checks.key(prefix, may_be_empty=True),
                                           cursor=_checks.data(cursor, "cursor"), quorum=scope.quorum,
                                           strict=scope.strict, knows_types=True, knows_collections=True,
                                           knows_tablets=True, parts=_checks.integer(parts, "parts", 1, PARTS_MAX),
                                           part=_checks.integer(part, "part", 0, parts - 1))
        self.done = False

    def next_page(self) -> Steps[Page]:
        page = yield from fetch_page(self._scope, "Kv/Scan", self._request, pb.ScanPageReply)
        if self._request.parts not in (1, page.parts):
            raise NotApplied("this node is of a release without parallel scans: upgrade the cluster to 0.6, or scan "
                             "in one part", Code.UNIMPLEMENTED)
        cursor, self._request.cursor, self.done = self._request.cursor, page.cursor, page.done
        return Page(items_of(page, cursor), page.cursor, page.done, pb.Facts())


def items_of(page: pb.ScanPageReply | pb.RangeReply, cursor: bytes) -> list[Item]:
    facts = page.facts if isinstance(page, pb.RangeReply) else None
    return [Item(one.key, one.values[:], one.version, one.context, one.expires_at_ms[:], page.now_ms, one.type,
                 {field.name: field.value for field in one.fields}, one.members_omitted, cursor, facts)
            for one in page.entries]


def fetch_page(scope: Scope, method: str, request: pb.ScanPageRequest | pb.RangeRequest, reply: type[R],
               key: bytes | None = None) -> Steps[R]:
    """Asks one node after another until one returns the page. With a `key`, chooses nodes as a get of it would."""
    attempts = Attempts((yield from scope.begin()), scope.cluster.quota)
    while isinstance(page := (yield from _ask(scope, attempts, method, request, reply, key)), Failure):
        yield from attempts.retry(page)
    return page


def _ask(scope: Scope, attempts: Attempts, method: str, request: pb.ScanPageRequest | pb.RangeRequest, reply: type[R],
         key: bytes | None) -> Steps[R | Failure]:
    cluster = scope.cluster
    owners = () if key is None else cluster.ring.owners(scope.bucket, key)
    like = None if key is None else pb.Request(op=pb.OP_GET, key=key)
    if not (choice := cluster.choose(owners, attempts.tried, like)):
        return cluster.why_none(attempts.begun)
    node, link = choice
    time = attempts.deadline - (sent := monotonic())
    attempts.round_trip = node.health.round_trip()
    request.asks_others = cluster.has_other(node)
    if request.asks_others:  # A shorter timeout loses no work: the node then returns a partial page.
        patience = 2 * cluster.failover_timeout
        if node.health.suspect:  # This request is a trial call, which finds out whether the node is back.
            patience = min(patience, TRIAL_S + attempts.round_trip)
        time = min(time, attempts.stretched(patience))
    request.budget_us = budget_us(time, attempts.round_trip)
    with link.patient(attempts.stretched(cluster.failover_timeout)):
        page = yield from link.ask(Kind.READ, method, request, reply, time)
    if isinstance(page, Failure):
        if page.cause is Cause.SILENT:
            node.health.note_silence(time)
        return (yield from node.weigh_denial(link, page, attempts.deadline, attempts.denied))
    node.health.note_served()
    if isinstance(page, pb.RangeReply):
        cluster.note_version(node, page.facts.state_version)
        if not page.code:
            node.health.reads.note_answer((now := monotonic()) - sent, now)
    if not page.code:
        return page
    failure = refused(scope.code_without_version(page.code, attempts.count), page.message)
    return (yield from node.weigh_denial(link, failure, attempts.deadline, attempts.denied))
