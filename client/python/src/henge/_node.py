"""One node as the client sees it: a thread that keeps it connected, and its health. Owned by the Cluster.

"Connections" in docs/reference/other-languages.md says when a new connection replaces a working one.
"""

import contextlib
import dataclasses
import functools
import logging
import queue
import random
import threading
from collections.abc import Callable, Container
from time import monotonic
from typing import Protocol

from ._channel import dial, without_thread
from ._credentials import Credentials, CredentialSource
from ._errors import DENIALS, Code
from ._latency import RecentLatency
from ._link import Link
from ._log import Log
from ._retry import Cause, Failure
from ._single_calls import Kind
from ._steps import Slot, Steps, run
from .v1 import admin_pb2
from .v1 import client_pb2 as pb

RECONNECT_FIRST_S, RECONNECT_MAX_S = 0.05, 1.0
DIAL_GAP_S, DIAL_GAP_MAX_S = 0.1, 2.0  # The time between two dials, unless the first one has failed.
QUICK_DIALS = 4  # After so many dials without an answer, the time between them grows.
DIALS_MAX = 8
# A dial gets this many connect timeouts for its ring, and as many again for its greeting. So gRPC gives up first:
# version 1.51 leaks the socket of a channel that is closed while it connects. For that reason, too, a dial that nobody
# needs any more runs to its end.
DIAL_TIMEOUTS = 1.5
# A connection on which only watches, locks and blocked commands wait is probed after this long without life. A watch
# shows life every 2 s.
QUIET_S = 2.5
LOST_S = 1.0  # The log calls a node lost once it has left a probe unanswered for this long.
LOOK_S = 0.5
AVOID_S = 0.1
TRIAL_INTERVAL_S = 1.0
SLOW_ANYWHERE = frozenset({pb.OP_LOCK, pb.OP_RENEW, pb.OP_UNLOCK, pb.OP_COUNT_RANGE, pb.OP_DELETE_RANGE})
FAILURES_TO_SUSPECT = 3
ROUND_TRIP_MAX_S = 0.5  # The cap on round trip estimates. Slower answers are due to the node's work, not its distance.


class Health:
    """The recent latency and failures of one node.

    Threads share it without a lock: a lost update only sends a call to another node.
    """

    def __init__(self, greeting_took: float = 0) -> None:
        self.served_at = float("-inf")
        self.avoid_until = 0.0
        # True if the node is suspected to be down. It then gets only one trial call every TRIAL_INTERVAL_S.
        self.suspect = False
        self.reads, self.writes = RecentLatency(), RecentLatency()
        self._greeting_took = greeting_took
        self._failures = 0

    def latency_of(self, request: pb.Request) -> RecentLatency | None:
        """Returns the latency (of reads or of writes) that decides whether the request skips this node as slow (P61).

        Returns None if the request must go to the key's first owner, however slow that owner is.
        """
        if request.op in (pb.OP_GET, pb.OP_GET_MANY):
            return self.reads
        # These requests stay with the first owner. Conditional writes at two owners would compete for the key's lease.
        # Locks, steps through a range, and writes that wait for other sites are slow at any node, so another node would
        # not help.
        keeps = request.if_unchanged or request.sites or request.op in SLOW_ANYWHERE
        return None if keeps else self.writes

    def round_trip(self) -> float:
        """Estimates the round trip from the node's quickest recent answers.

        Without such answers, uses the time that the node took to accept the request stream.
        """
        reads, writes = self.reads.latency, self.writes.latency
        return min(min(reads, writes) or reads or writes or self._greeting_took, ROUND_TRIP_MAX_S)

    def note_served(self) -> None:
        self.served_at, self._failures = monotonic(), 0
        if self.suspect:
            self.suspect, self.avoid_until = False, 0

    def note_refusal(self) -> None:
        self.avoid_until = max(self.avoid_until, monotonic() + AVOID_S)

    def note_failure(self, timeout: float) -> None:
        """Counts a failed call.

        The node is suspected to be down only after several failures, because one failure may be due to the call's key.
        """
        self._failures += 1
        if self._failures >= FAILURES_TO_SUSPECT:
            self.note_silence(timeout)

    def note_silence(self, timeout: float) -> None:
        if self.served_at + timeout <= monotonic():
            self.suspect, self.avoid_until = True, monotonic() + TRIAL_INTERVAL_S


@dataclasses.dataclass(frozen=True)
class DialSettings:
    credentials: CredentialSource
    use_proxy: bool
    connect_timeout: float
    failover_timeout: float


class Owner(Protocol):
    """What a node needs of the Cluster."""

    log: Log

    def install(self, reply: admin_pb2.RingReply) -> str: ...
    def note_version(self, node: "Node", version: int) -> None: ...
    def note_new_credentials(self) -> None: ...
    def has_healthy_node(self, besides: Container[str]) -> bool: ...
    def size(self) -> int: ...


def _judged(failure: Failure, read: Credentials, has_changed: bool = False) -> Failure:
    """Makes a denial transient if there are other credentials, or soon may be. Says why none could be read."""
    if failure.code in DENIALS and (has_changed or read.is_provisional):
        failure = dataclasses.replace(failure, code=Code.UNAVAILABLE)
    if not read.problem:
        return failure
    return dataclasses.replace(failure, message=f"{failure.message}. The client lacks new credentials: {read.problem}",
                               may_pass=True)


# The credentials as they were read after a denial, and whether they are worth another attempt at this node.
Verdict = Slot[tuple[Credentials, bool]]


class Node:
    """The node's thread makes all changes to its links. Other threads post events to it."""

    def __init__(self, address: str, settings: DialSettings, owner: Owner) -> None:
        self.address = address
        self.health = Health()
        self.link: Link | None = None  # Set while the node takes requests.
        self.failure: Failure | None = None  # Why the node takes no requests.
        self._failure_dialed_at = 0.0  # When the dial began that has ended with `failure`.
        self.foreign = False
        self._settings, self._owner = settings, owner
        self._events: queue.SimpleQueue[Callable[[], object]] = queue.SimpleQueue()
        self._is_closed = self._is_lost = False
        self._dials: list[Link] = []  # The links that are not ready yet, oldest first.
        self._retired: dict[Link, float] = {}  # The replaced links, each with the time of its replacement.
        self._threads: list[threading.Thread] = []
        self._dialed_at = self._rests_until = float("-inf")
        self._pause = RECONNECT_FIRST_S
        self._vain_dials = 0  # The dials since the node last had a working link.
        # Each refused link, with the slot that learns whether there are other credentials.
        self._refusals: list[tuple[Link, Verdict | None]] = []
        self._refused_since = float("inf")  # Since when refusals wait for a slow function for the token.
        self._is_outdated = False  # True if `link` is to be replaced for its credentials.
        self._await_dial: list[Verdict] = []
        self.thread = threading.Thread(target=self._stay_connected, name=f"henge {address}", daemon=True)

    def close(self) -> None:
        self._is_closed = True
        self._wake()

    def denial(self, since: float) -> Failure | None:
        """Returns the failure if the node has refused credentials that were read after `since`.

        After an earlier refusal the node is dialed again soon, because the credentials may have changed.
        """
        dialed_at, failure = self._failure_dialed_at, self.failure
        if failure is None or failure.code not in DENIALS:
            return None
        if dialed_at >= since:
            return failure
        if self._rests_until > self._dialed_at + DIAL_GAP_S:
            self._rests_until = self._dialed_at + DIAL_GAP_S
            self._wake()
        return None

    def check_credentials(self) -> None:
        if link := self.link:
            self._events.put(lambda: self._refusals.append((link, None)))

    def weigh_denial(self, link: Link, failure: Failure, deadline: float, denied: set[str]) -> Steps[Failure]:
        """Makes a refusal of the link's credentials transient if they have changed, and replaces the link then.

        Otherwise this node joins `denied`, the addresses that have denied the call. Other nodes may have other rules.
        """
        if failure.code not in DENIALS:
            return failure
        verdict: Verdict = Slot()
        self._events.put(lambda: self._refusals.append((link, verdict)))
        while verdict.value is None and not self._is_closed and (now := monotonic()) < deadline:
            yield verdict, min(deadline, now + LOOK_S)
        if verdict.value:
            failure = _judged(failure, *verdict.value)
        if failure.code not in DENIALS:
            return failure
        denied.add(self.address)
        return dataclasses.replace(failure, is_local_denial=self._owner.has_healthy_node(besides=denied),
                                   may_pass=failure.may_pass or len(denied) < self._owner.size())

    def fetch_ring(self, link: Link, timeout: float, kind: Kind = Kind.URGENT) -> Steps[str | Failure]:
        """Fetches the ring from this node and passes it to the owner. Returns the cluster's id."""
        reply = yield from link.ask(kind, "Admin/GetRing", admin_pb2.RingRequest(), admin_pb2.RingReply, timeout)
        if isinstance(reply, Failure):
            return reply
        ours = self._owner.install(reply)
        self.foreign = reply.cluster != ours
        if self.foreign:
            return Failure(Cause.UNSENT, Code.FAILED_PRECONDITION,
                           f"{self.address} belongs to cluster {reply.cluster}, and this client works with {ours}")
        return ours

    def _wake(self) -> None:
        self._events.put(lambda: None)

    def _log_loss(self, why: str | None) -> None:
        """Logs that the node is lost, or with None that it is back, unless the last line has said so."""
        was_lost, self._is_lost = self._is_lost, why is not None
        if self._is_closed or was_lost == (why is not None):
            return
        if why is None:
            self._owner.log.write(logging.INFO, "the node %s is back", self.address)
        else:
            self._owner.log.write(logging.WARNING, "lost the node %s: %s", self.address, why)

    def _stay_connected(self) -> None:
        while not self._is_closed:
            self._handle_events(self._tend())
        link, self.link = self.link, None
        for one in filter(None, (link, *self._dials, *self._retired)):
            one.end(Failure(Cause.LOST, Code.UNAVAILABLE, one.calls.gone.message))
            one.close()
        for thread in self._threads:
            thread.join()

    def _handle_events(self, until: float) -> None:
        with contextlib.suppress(queue.Empty):
            self._events.get(timeout=max(until - monotonic(), 0))()
            for _ in range(self._events.qsize()):
                self._events.get()()

    def _tend(self) -> float:
        """Does what is due, and returns when to look again."""
        if self._refusals:
            self._judge_refusals()
        now = monotonic()
        for link, retired_at in list(self._retired.items()):
            # A call may have chosen the link just before its replacement, and not have begun yet.
            if now >= retired_at + LOOK_S and not link.is_awaited():
                del self._retired[link]
                link.close()
        for link in self._dials:
            if now >= link.dialed_at + 2 * DIAL_TIMEOUTS * self._settings.connect_timeout:
                link.close()
        is_alone = not self._owner.has_healthy_node(besides=(self.address,))
        if self.link:
            self._listen(self.link, is_alone, now)
        due = self._next_dial(is_alone)
        if len(self._dials) >= DIALS_MAX:
            return now + LOOK_S
        if due <= now:
            self._dial()
            return now
        return min(due, now + LOOK_S)

    def _listen(self, link: Link, is_alone: bool, now: float) -> None:
        if is_alone and now >= link.heard_at() + QUIET_S and link.is_awaited():
            link.note_no_answer(now)
        if not link.is_silent():
            self._log_loss(None)
        elif now >= link.probe() + LOST_S + link.upload_time():
            self._log_loss("it doesn't answer")

    def _next_dial(self, is_alone: bool) -> float:
        """Returns when to dial next. A client that has another healthy node doesn't leave a silent connection."""
        link, gap = self.link, max(self._settings.failover_timeout, DIAL_GAP_S)
        gap = max(gap, min(gap * (1 + self._vain_dials - QUICK_DIALS), DIAL_GAP_MAX_S))
        further = max(self._dialed_at + gap, self._rests_until)
        if link is None or self._is_outdated:
            if not self._dials:
                return self._rests_until
            return further if is_alone else float("inf")
        if is_alone and link.is_silent():
            return max(link.given_up_at(), further)
        self._pause, self._vain_dials = RECONNECT_FIRST_S, 0
        return float("inf")

    def _dial(self) -> None:
        """Begins a link. Its new channel resolves the host name again, and starts without gRPC's backoff."""
        settings, credentials = self._settings, self._settings.credentials.read()
        channel = functools.partial(dial, self.address, credentials, settings.use_proxy, settings.connect_timeout)
        link = Link(self.address, credentials, channel, settings.failover_timeout, self._wake)
        self._dials.append(link)
        self._dialed_at, self._vain_dials = link.dialed_at, self._vain_dials + 1
        self._threads = [thread for thread in self._threads if thread.is_alive()]
        reader = threading.Thread(target=self._serve, args=(link,), name=f"henge replies {self.address}", daemon=True)
        try:
            for thread in link.calls.worker, reader:
                thread.start()
                self._threads.append(thread)
        except RuntimeError as error:
            self._note_end(link, without_thread(self.address, error))

    def _serve(self, link: Link) -> None:
        """Runs in the link's own thread."""
        end = run(self.fetch_ring(link, DIAL_TIMEOUTS * self._settings.connect_timeout))
        if not isinstance(end, Failure):
            end = link.serve(end, lambda: self._events.put(functools.partial(self._note_ready, link)),
                             functools.partial(self._owner.note_version, self))
        self._events.put(functools.partial(self._note_end, link, end))

    def _note_ready(self, link: Link) -> None:
        old = self.link
        self._dials.remove(link)
        is_given_up = old is not None and old.is_silent() and monotonic() >= old.given_up_at()
        if old and not self._is_outdated and not is_given_up:
            link.close()
            return
        self.health = Health(link.greeting_took)
        self.link, self.failure, self._pause, self._vain_dials = link, None, RECONNECT_FIRST_S, 0
        if old:
            self._retired[old] = monotonic()
            if is_given_up:
                self._log_loss("its connection is silent, so a new one takes over")
                old.supersede()
            old.end_watches()
        self._log_loss(None)
        self._is_outdated, self._refused_since = False, float("inf")
        self._answer_refusals(link.credentials, True)

    def _note_end(self, link: Link, failure: Failure) -> None:
        if link is self.link:
            self.link, self.failure = None, failure
            self._retired[link] = monotonic()  # Its single calls may still get their answers.
            self._log_loss(failure.message.removeprefix(f"{self.address}: "))
            self._rest(monotonic())
        elif link in self._dials:
            self._dials.remove(link)
            link.close()
            if self.link is None:
                self.failure, self._failure_dialed_at = _judged(failure, link.credentials), link.dialed_at
            self._is_outdated &= failure.code not in DENIALS
            self._answer_refusals(link.credentials, failure.code not in DENIALS)
            self._rest(link.dialed_at)
        link.end(failure)

    def _rest(self, since: float) -> None:
        self._rests_until = since + self._pause * random.SystemRandom().uniform(0.5, 1)
        self._pause = min(2 * self._pause, RECONNECT_MAX_S)

    def _judge_refusals(self) -> None:
        """Reads the credentials once for all refusals so far."""
        refusals, self._refusals = self._refusals, []
        since = min(self._refused_since, monotonic())
        present = self._settings.credentials.read(asked_after=since)
        self._refused_since = since if present.is_provisional else float("inf")
        for refused, verdict in refusals:
            has_changed = present != refused.credentials
            needs_dial = has_changed and self.link is not None and present != self.link.credentials
            if needs_dial and verdict and not self._is_outdated:
                self._owner.note_new_credentials()
            self._is_outdated |= needs_dial
            if verdict and needs_dial:
                self._await_dial.append(verdict)
            elif verdict:
                verdict.fill((present, has_changed))

    def _answer_refusals(self, dialed_with: Credentials, may_repeat: bool) -> None:
        while self._await_dial:
            self._await_dial.pop().fill((dialed_with, may_repeat))
