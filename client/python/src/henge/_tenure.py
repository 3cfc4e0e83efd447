"""One attempt to hold a lock: the wait, the renewals and the release. A dedicated thread renews the lock."""

import contextlib
import secrets
import threading
from collections.abc import Callable
from dataclasses import dataclass
from time import monotonic

from ._errors import TRANSIENT, Code, Error, LockHeld, LockLost, refusal
from ._request import Request
from ._retry import Failure, budget_us, refused
from ._scope import Scope
from ._steps import Steps, run, sleep
from .v1 import client_pb2 as pb

# The fraction of the TTL for which the client considers the lock held. The rest allows for clock drift, and gives the
# application time to stop.
TRUSTED_SHARE = 0.9
NODE_WAIT_MAX_S = 5.0
# The time to answer, beyond the time that the node may wait for the lock. It covers an election and a write.
ANSWER_S = 1.0
GRANT_S = 0.2
LEAVE_S = 1.0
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
        self._may_be_listed = False
        self._confirmed = float("-inf")  # When the last successful grant or renewal was sent.
        self._why = "it was not renewed within its TTL"
        self._released = threading.Event()
        self.token = 0

    def _time_left(self) -> float:
        return self._confirmed + TRUSTED_SHARE * self._of.ttl - monotonic()

    def held(self) -> bool:
        return not self._released.is_set() and self._time_left() > 0

    def loss(self) -> LockLost:
        return LockLost(f"the lock {self._of.key!r} is lost: {self._why}")

    def acquire(self) -> Steps[None]:
        """Waits for the lock and starts its renewals. If this method raises, the caller must call leave()."""
        wait_until = monotonic() + self._of.wait
        # Even a caller that takes only a free lock gets its whole timeout to reach a node.
        deadline, pause = max((yield from self._of.scope.begin()), wait_until), 0.0
        while failure := (yield from self._ask(wait_until)):
            if failure.code == Code.ABORTED:
                if monotonic() >= wait_until:
                    raise LockHeld(failure.message)
                pause = 0
            elif failure.code not in TRANSIENT or monotonic() >= deadline:
                raise refusal(failure.code, failure.message)
            else:
                yield sleep(pause)
                pause = min(pause + PAUSE_S, PAUSE_MAX_S)
        threading.Thread(target=self._keep, name="henge lock", daemon=True).start()

    def _ask(self, wait_until: float) -> Steps[Failure | None]:
        of, cluster, asked = self._of, self._of.scope.cluster, monotonic()
        if not (choice := cluster.choose(cluster.ring.owners(of.scope.bucket, of.key), self._tried)):
            return cluster.why_none()
        node, link = choice
        wait = max(min(wait_until - asked, of.ttl / 3, NODE_WAIT_MAX_S), 0)
        # The node waits for the lock until just before the request's timeout (its budget). So the last request gets a
        # timeout only slightly above the remaining wait, or the node would wait longer than the caller asked.
        budget = (int((wait + GRANT_S) * 1e6) if 0 < wait_until - asked <= wait
                  else budget_us(wait + ANSWER_S, node.health.round_trip()))
        request = pb.Request(bucket=of.scope.bucket, key=of.key, value=of.value, wait=wait > 0, budget_us=budget,
                             asks_others=cluster.has_other(node), holder=self._fields["holder"],
                             ttl_ms=self._fields["ttl_ms"])
        was_listed, self._may_be_listed = self._may_be_listed, True
        reply = yield from link.ask("Kv/Lock", request, pb.Reply, wait + ANSWER_S)
        if isinstance(reply, Failure):
            return reply
        cluster.note_version(node, reply.facts.state_version)
        if reply.facts.needed:
            self._tried.pop()
        if reply.outcome == pb.OUTCOME_NOT_APPLIED and not (reply.facts.needed and request.wait):
            self._may_be_listed = was_listed
        if reply.code:
            return refused(cluster.code_of_refusal(reply.code, reply.facts.state_version), reply.message)
        if monotonic() - asked >= of.ttl * 2 / 3:
            return refused(Code.DEADLINE_EXCEEDED, "the lock was granted too late for its ttl: give a longer one")
        self.token, self._confirmed = reply.version, asked
        return None

    def _keep(self) -> None:
        due = self._confirmed + self._of.ttl / 3
        while not self._released.wait(max(min(due - monotonic(), self._time_left()), 0)):
            asked, left = monotonic(), self._time_left()
            if left <= 0:
                if self._of.on_lost:
                    self._of.on_lost(self.loss())
                return
            try:
                run(Request(self._of.scope, asked + left, pb.OP_RENEW, self._of.key, version=self.token,
                            **self._fields).send())
                if self._time_left() > 0:  # A lock that has once counted as lost stays lost.
                    self._confirmed, due = asked, asked + self._of.ttl / 3
            except Error as error:
                self._why, due = f"it could not be renewed: {error}", monotonic() + self._of.ttl / 10
                if error.code in (Code.FAILED_PRECONDITION, Code.NOT_FOUND, Code.CANCELLED):
                    self._confirmed = float("-inf")

    def _unlock(self, timeout: float) -> Steps[pb.Reply]:
        self._of.scope.cluster.check_process()
        return Request(self._of.scope, monotonic() + timeout, pb.OP_UNLOCK, self._of.key, version=self.token,
                       holder=self._fields["holder"]).send()

    def leave(self) -> Steps[None]:
        """Gives up the lock or this client's place in the queue of waiters, with a short timeout. Ignores errors."""
        self._released.set()
        if not self._may_be_listed:
            return
        with contextlib.suppress(Error):  # The lock and the place in the queue both expire with the TTL anyway.
            try:
                yield from self._unlock(LEAVE_S)
            except Error as error:
                # The unlock may have reached the node before the Lock call did, so try once more.
                if error.code == Code.FAILED_PRECONDITION and not self.token:
                    yield sleep(GRANT_S)
                    yield from self._unlock(LEAVE_S)

    def release(self) -> Steps[None]:
        was_held = self.held()
        self._released.set()
        if not was_held:
            raise self.loss()
        try:
            yield from self._unlock(min(self._of.scope.timeout, self._of.ttl))
        except Error as error:
            # Other errors are ignored: the lock has protected the work, and expires with its TTL.
            if error.code == Code.FAILED_PRECONDITION:
                self._why = str(error)
                raise self.loss() from None
