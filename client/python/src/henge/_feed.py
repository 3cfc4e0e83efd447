"""The changes of watched keys, across reconnections. A feed has one reader at a time; any thread may close the feed."""

import collections
import logging
import math
import weakref
from time import monotonic

from . import _checks
from ._errors import DENIALS, TRANSIENT, Closed, Code, Error, refusal
from ._link import Link
from ._node import Node
from ._results import Change
from ._retry import Cause, Failure
from ._running import CLOSED
from ._scope import Scope
from ._steps import LOOK_S, Slot, Steps, any_of
from ._watch_stream import Answer
from .v1 import client_pb2 as pb

PAUSE_S, PAUSE_MAX_S = 0.05, 1.0
DENIED_S = 10.0  # For so long a watch that has begun outlasts denials that may pass.
MOVES_MAX = 5


class _Stream:
    """A watch at one node. The watch is closed when this object is garbage collected."""

    def __init__(self, node: Node, link: Link, request: pb.WatchRequest) -> None:
        self._node, self.link = node, link
        self._watch = link.watch(request)
        self._next: Answer | None = None  # The read in flight. It is kept if the reader is cancelled.
        self._has_answered = False
        self.cancel = weakref.finalize(self, self._watch.close)

    def read(self, until: float, scope: Scope, ends: list[Slot[bool]],
             denied: set[str]) -> Steps[pb.WatchReply | Failure]:
        """Waits for the next reply until the time `until`, or until one of the slots in `ends` is filled."""
        if self._next is None:
            self._next = self._watch.read()
        while self._next.value is None and not any(end.value for end in ends) and (now := monotonic()) < until:
            # Only the first reply comes at once.
            patience = LOOK_S if self._has_answered else scope.cluster.failover_timeout
            yield any_of([self._next, *ends]), min(until, now + patience)
            if self._next.value is None and not self._has_answered:
                self.link.note_no_answer(now)
        answer, self._next, self._has_answered = self._next.value, None, True
        if isinstance(answer, Failure):
            # The verdict may take a reading of the credentials and a dial, however short the watch's timeout is.
            deadline = min(until, monotonic() + max(scope.timeout, DENIED_S))
            return (yield from self._node.weigh_denial(self.link, answer, deadline, denied))
        return answer or Failure(Cause.SILENT, Code.UNAVAILABLE, f"{self.link.address}: no answer in time")


class Feed:
    def __init__(self, scope: Scope, key: _checks.Key | None, prefix: _checks.Key | None) -> None:
        watched = key if prefix is None else prefix
        if watched is None or (key is not None and prefix is not None):
            raise TypeError("give either a key or prefix=")
        self.scope = scope
        self.present: dict[bytes, Change] = {}
        self.changes: collections.deque[Change] = collections.deque()
        self.error: Error | None = None  # Why the copy of the watched keys is out of date, or None if it is current.
        self._request = pb.WatchRequest(bucket=scope.bucket, key=_checks.key(watched, key is None), prefix=key is None)
        # The known keys that the incoming snapshot has not listed yet. Those left at its end were deleted.
        self._unnamed: set[bytes] = set()
        self._has_snapshot = False
        self._stream: _Stream | None = None
        self._tried: list[str] = []
        self._failures = 0
        self._moves = 0  # The connections that have been replaced for their silence since the last snapshot.
        self._denied: set[str] = set()
        self._denied_since = math.inf
        self._away_since = monotonic()  # Since when the feed has been without a node.
        self._closed: Slot[bool] = Slot()

    def close(self) -> None:
        self._closed.fill(True)
        self._hang_up()

    def _hang_up(self) -> None:
        stream, self._stream = self._stream, None
        if stream:
            stream.cancel()

    def open(self) -> Steps[None]:
        """Waits for the first snapshot. The timeout applies to each part of the snapshot."""
        cluster, deadline = self.scope.cluster, monotonic() + self.scope.timeout
        with cluster.running.until_close() as closing:
            yield from cluster.connect(deadline, closing)
        while not self._has_snapshot and not self._closed.value:
            known = len(self.present)
            yield from self._advance(deadline)
            if len(self.present) > known:
                deadline = monotonic() + self.scope.timeout
            elif self.error and monotonic() >= deadline:
                raise self.error

    def snapshot(self) -> Steps[list[Change]]:
        yield from self.open()
        self.changes.clear()
        return list(self.present.values())

    def next_change(self) -> Steps[Change | None]:
        """Waits for the next change and returns it. Returns None after close()."""
        if not self._closed.value:
            yield from self.open()
        while not self.changes and not self._closed.value:
            yield from self._advance(float("inf"))
        return None if self._closed.value else self.changes.popleft()

    def _advance(self, deadline: float) -> Steps[None]:
        with self.scope.cluster.running.until_close() as closing:
            answer = yield from self._read(deadline, closing)
            if not isinstance(answer, Failure):
                self._take(answer)
                return
            self._hang_up()
            if self._closed.value:
                return
            if closing.value:
                self.error = Closed(CLOSED)
                raise self.error
            yield any_of([self._closed, closing]), min(monotonic() + self._pause_after(answer), deadline)

    def _pause_after(self, failure: Failure) -> float:
        """Returns the pause before the next attempt, or raises the error that ends the watch."""
        now = monotonic()
        if self.error is None:
            self._away_since = now
        self.error = refusal(self.scope.code_without_version(failure.code, self._failures + 1), failure.message)
        if failure.is_local_denial:
            return 0
        self._failures += 1
        may_pass = self.error.code in TRANSIENT
        if failure.code in DENIALS and failure.may_pass and self._has_snapshot:
            self._denied_since = min(self._denied_since, now)
            may_pass = now < self._denied_since + DENIED_S
        if failure.code in DENIALS:
            self._denied.clear()  # The next attempt asks all nodes again.
        if may_pass:
            return min((self._failures - 1) * PAUSE_S, PAUSE_MAX_S)
        if self._has_snapshot:
            self.scope.cluster.log.write(logging.WARNING, "a watch in the bucket %s has ended: %s",
                                         self.scope.bucket_name(), self.error)
        raise self.error

    def _read(self, deadline: float, closing: Slot[bool]) -> Steps[pb.WatchReply | Failure]:
        cluster, stream = self.scope.cluster, self._stream
        if not stream and not closing.value and (choice := cluster.choose((), self._tried)):
            self._stream = stream = _Stream(*choice, self._request)
        if not stream:
            return cluster.why_none(self._away_since)
        with stream.link.patient(cluster.failover_timeout * (1 << self._moves)):
            answer = yield from stream.read(deadline, self.scope, [self._closed, closing], self._denied)
        if isinstance(answer, Failure) and stream.link.is_superseded:
            self._moves = min(self._moves + 1, MOVES_MAX)
        return answer

    def _take(self, reply: pb.WatchReply) -> None:
        if reply.begins_snapshot:
            self._unnamed = set(self.present)
        for one in reply.changes:
            self._unnamed.discard(one.key)
            self._apply(Change(one.key, one.values[:], one.version))
        if reply.ends_snapshot:
            while self._unnamed:
                self._apply(Change(self._unnamed.pop(), [], 0))
            self._has_snapshot, self._failures, self.error = True, 0, None
            self._denied, self._denied_since, self._moves = set(), math.inf, 0

    def _apply(self, change: Change) -> None:
        if self.present.get(change.key) == (change or None):
            return
        if change:
            self.present[change.key] = change
        else:
            del self.present[change.key]
        self.changes.append(change)
