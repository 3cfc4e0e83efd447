"""One attempt to hold a lock: the wait, the renewals and the release. The background thread renews the lock."""

import contextlib
import logging
import math
import secrets
import threading
from collections.abc import Callable
from dataclasses import dataclass
from time import monotonic

from ._errors import TRANSIENT, Closed, Code, Error, LockHeld, LockLost, refusal
from ._link import Link
from ._request import Request
from ._retry import Cause, Failure, budget_us, refused
from ._running import CLOSED
from ._scope import Scope
from ._steps import Slot, Steps, any_of, sleep
from .v1 import client_pb2 as pb

# The fraction of the TTL for which the client considers the lock held. The rest allows for clock drift, and gives the
# application time to stop.
TRUSTED_SHARE = 0.9
NODE_WAIT_MAX_S = 5.0
# The time to answer, beyond the time that the node may wait for the lock. It covers an election and a write.
ANSWER_S = 1.0
GRANT_S = 0.2
LEAVE_S = 2.0
PAUSE_S, PAUSE_MAX_S = 0.02, 0.16


@dataclass(frozen=True)
class LockSettings:
    scope: Scope
    key: bytes
    value: bytes
    ttl: float
    wait: float
    on_lost: Callable[[LockLost], object] | None


class Tenure:
    def __init__(self, settings: LockSettings) -> None:
        self._of = settings
        self._fields = {"holder": secrets.randbits(64) | 1, "ttl_ms": round(settings.ttl * 1000)}
        self._tried: list[str] = []
        self._denied: set[str] = set()
        self._may_be_listed = False
        self._confirmed = float("-inf")  # When the last successful grant or renewal was sent.
        self._why = "it was not renewed within its TTL"
        self.is_over = False  # True once the lock is released or lost.
        self._stop_renewals: Slot[bool] = Slot()
        self._told = threading.Lock()  # Whoever takes it tells of the loss.
        self.token = 0

    def _time_left(self) -> float:
        return self._confirmed + TRUSTED_SHARE * self._of.ttl - monotonic()

    def held(self) -> bool:
        return not self.is_over and self._time_left() > 0

    def loss(self) -> LockLost:
        return LockLost(f"the lock {self._of.key!r} is lost: {self._why}")

    def acquire(self) -> Steps[None]:
        """Waits for the lock and starts its renewals. If this method raises, the caller must call leave()."""
        scope, begun = self._of.scope, monotonic()
        # Even a caller that takes only a free lock gets its whole timeout to reach a node.
        wait_until, pause = begun + self._of.wait, 0.0
        deadline = max(begun + scope.timeout, wait_until)
        scope.cluster.running.locks.add(self)
        with scope.cluster.running.until_close() as closing:
            # An endless wait would hide a wrong address.
            yield from scope.cluster.connect(deadline if deadline < math.inf else begun + scope.timeout, closing)
            while not closing.value and (failure := (yield from self._ask(begun, wait_until, closing))):
                if failure.code == Code.ABORTED:
                    if monotonic() >= wait_until:
                        raise LockHeld(failure.message)
                    pause = 0
                    self._denied.clear()
                elif failure.is_local_denial and monotonic() < deadline:
                    pause = 0
                elif failure.code not in TRANSIENT or monotonic() >= deadline:
                    raise refusal(failure.code, failure.message)
                else:
                    yield sleep(pause)
                    pause = min(pause + PAUSE_S, PAUSE_MAX_S)
            if closing.value:
                raise Closed(CLOSED)
        scope.cluster.background.start(self._keep())

    def _ask(self, begun: float, wait_until: float, closing: Slot[bool]) -> Steps[Failure | None]:
        of, cluster, asked = self._of, self._of.scope.cluster, monotonic()
        if not (choice := cluster.choose(cluster.ring.owners(of.scope.bucket, of.key), self._tried)):
            return cluster.why_none(begun)
        node, link = choice
        wait = max(min(wait_until - asked, of.ttl / 3, NODE_WAIT_MAX_S), 0)
        # The node waits for the lock until just before the request's timeout (its budget). So the last request gets a
        # timeout only slightly above the remaining wait, or the node would wait longer than the caller asked.
        budget = (int((wait + GRANT_S) * 1e6) if 0 < wait_until - asked <= wait
                  else budget_us(wait + ANSWER_S, node.health.round_trip()))
        frame, until = pb.ClientFrame(), asked + wait + ANSWER_S
        # A request that comes after this client has given up must not take the lock.
        request = frame.requests.add(op=pb.OP_LOCK, bucket=of.scope.bucket, key=of.key, value=of.value, wait=wait > 0,
                                     budget_us=budget, asks_others=cluster.has_other(node),
                                     valid_until_us=max(int(link.node_time(until) * 1e6), 1), **self._fields)
        was_listed, self._may_be_listed = self._may_be_listed, True
        reply = yield from self._send(link, frame, until, closing, is_first=not was_listed)
        if isinstance(reply, Failure):
            return reply
        cluster.note_version(node, reply.facts.state_version)
        if reply.facts.needed:
            self._tried.pop()
        if reply.outcome == pb.OUTCOME_NOT_APPLIED and not (reply.facts.needed and request.wait):
            self._may_be_listed = was_listed
        if reply.code:
            failure = refused(cluster.code_of_refusal(reply.code, reply.facts.state_version), reply.message)
            return (yield from node.weigh_denial(link, failure, monotonic() + of.scope.timeout, self._denied))
        if monotonic() - asked >= of.ttl * 2 / 3:
            return refused(Code.DEADLINE_EXCEEDED, "the lock was granted too late for its ttl: give a longer one")
        self.token, self._confirmed = reply.version, asked
        return None

    def _send(self, link: Link, frame: pb.ClientFrame, until: float, closing: Slot[bool],
              is_first: bool) -> Steps[pb.Reply | Failure]:
        slot = link.send(frame)
        try:
            if is_first:
                yield any_of([slot, closing]), min(until, monotonic() + self._of.scope.cluster.failover_timeout)
                if slot.value is None:
                    # The lock may just be taken. So the silence counts only from now, when a probe follows.
                    link.note_no_answer(monotonic())
            while slot.value is None and not closing.value and monotonic() < until:
                yield any_of([slot, closing]), until
        finally:
            link.forget(frame.requests[0].id)
        if slot.value is None and closing.value:
            return Failure(Cause.SILENT, Code.CANCELLED, CLOSED)
        return slot.value or Failure(Cause.SILENT, Code.DEADLINE_EXCEEDED, f"{link.address}: no answer in time")

    def _keep(self) -> Steps[None]:
        due, code = self._confirmed + self._of.ttl / 3, Code.DEADLINE_EXCEEDED
        while True:
            yield self._stop_renewals, min(due, monotonic() + self._time_left())
            asked, left = monotonic(), self._time_left()
            if self.is_over:
                return
            if left <= 0:
                self._of.scope.cluster.running.locks.discard(self)
                # A node's message may name the key, which doesn't belong into a log.
                self._tell(f"no renewal has succeeded ({code.name})")
                return
            try:
                yield from Request(self._of.scope, asked + left, pb.OP_RENEW, self._of.key, version=self.token,
                                   **self._fields).send()
                if self._time_left() > 0:  # A lock that has once counted as lost stays lost.
                    self._confirmed, due = asked, asked + self._of.ttl / 3
            except Error as error:
                if self.is_over:
                    return
                self._why, code = f"it could not be renewed: {error}", error.code
                due = monotonic() + self._of.ttl / 10
                if code in (Code.FAILED_PRECONDITION, Code.NOT_FOUND, Code.CANCELLED):
                    self._confirmed = float("-inf")

    def _end(self) -> None:
        self.is_over = True
        self._stop_renewals.fill(True)

    def lose(self, why: str) -> threading.Thread | None:
        """Takes the lock from its holder. Returns the thread that calls `on_lost`."""
        was_ours = self.token and not self.is_over
        self._end()
        if not was_ours:
            return None
        self._why = why
        return self._tell(why, logging.INFO)

    def _tell(self, why: str, level: int = logging.WARNING) -> threading.Thread | None:
        if not self._told.acquire(blocking=False):
            return None
        log, bucket = self._of.scope.cluster.log, self._of.scope.bucket_name()
        log.write(level, "lost a lock in the bucket %s: %s", bucket, why)
        if self._of.on_lost is None:
            return None
        # The function gets a thread of its own, so that it can't hold up the renewals of other locks.
        thread = threading.Thread(target=self._of.on_lost, args=(self.loss(),), name="henge lock", daemon=True)
        try:
            thread.start()
        except RuntimeError:  # The process is out of threads, or is exiting.
            try:
                self._of.on_lost(self.loss())
            except Exception as error:
                log.write(logging.ERROR, "on_lost has failed for a lock in the bucket %s", bucket, cause=error)
            return None
        return thread

    def _unlock(self, deadline: float) -> Steps[pb.Reply]:
        self._of.scope.cluster.check_process()
        return Request(self._of.scope, deadline, pb.OP_UNLOCK, self._of.key, version=self.token,
                       holder=self._fields["holder"]).send()

    def forget(self) -> None:
        """Stops the renewals without telling a node. The lock and the place in its queue expire with the TTL."""
        self._end()
        self._of.scope.cluster.running.locks.discard(self)

    def leave(self, deadline: float | None = None) -> Steps[None]:
        """Gives up the lock or this client's place in the queue of waiters, with a short timeout. Ignores errors."""
        self._end()
        deadline = deadline or monotonic() + LEAVE_S
        with contextlib.suppress(Error):
            try:
                if self._may_be_listed:
                    yield from self._unlock(deadline)
            except Error as error:
                # The unlock may have reached the node before the Lock call did, so try once more.
                if error.code != Code.FAILED_PRECONDITION or self.token or monotonic() + GRANT_S >= deadline:
                    raise
                yield sleep(GRANT_S)
                yield from self._unlock(deadline)
            self._may_be_listed = False
        self.forget()

    def release(self) -> Steps[None]:
        was_held = self.held()
        self._end()
        if not was_held:
            raise self.loss()
        try:
            yield from self._unlock(monotonic() + min(self._of.scope.timeout, self._of.ttl))
        except Error as error:
            # Other errors are ignored: the lock has protected the work, and expires with its TTL.
            if error.code == Code.FAILED_PRECONDITION:
                self._why = str(error)
                raise self.loss() from None
