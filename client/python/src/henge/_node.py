"""One node as the client sees it: a thread that keeps it connected, and its health. Owned by the Cluster."""

import random
import threading
from collections.abc import Callable
from time import monotonic

from ._channel import Dialer
from ._errors import Code
from ._latency import RecentLatency
from ._link import Link
from ._retry import Cause, Failure
from ._steps import Steps, run
from .v1 import admin_pb2
from .v1 import client_pb2 as pb

RECONNECT_FIRST_S, RECONNECT_MAX_S = 0.05, 1.0
AVOID_S = 0.1
TRIAL_INTERVAL_S = 1.0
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
        if request.op == pb.OP_GET:
            return self.reads
        # These requests stay with the first owner. Conditional writes at two owners would compete for the key's lease.
        # Lock requests and writes that wait for other sites are slow at any node, so another node would not help.
        keeps = request.if_unchanged or request.sites or request.op in (pb.OP_LOCK, pb.OP_RENEW, pb.OP_UNLOCK)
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


class Node:
    def __init__(self, address: str, dialer: Dialer, connect_timeout: float,
                 on_ring: Callable[[admin_pb2.RingReply], str], on_version: Callable[["Node", int], None]) -> None:
        """`on_ring` receives each fetched ring, and returns the id of the client's cluster."""
        self.address = address
        self.health = Health()
        self.link: Link | None = None  # Set while the node takes requests.
        self.failure: Failure | None = None  # Why the node takes no requests.
        self.foreign = False
        self._dialer, self._connect_timeout = dialer, connect_timeout
        self._on_ring, self._on_version = on_ring, on_version
        self._dialed: Link | None = None
        self._closed = threading.Event()
        self._pause = RECONNECT_FIRST_S
        self.thread = threading.Thread(target=self._stay_connected, name=f"henge {address}", daemon=True)

    def close(self) -> None:
        self._closed.set()
        self.link = None
        if self._dialed is not None:
            self._dialed.close()

    def fetch_ring(self, link: Link, timeout: float) -> Steps[str | Failure]:
        """Fetches the ring from this node and passes it to `on_ring`. Returns the cluster's id."""
        reply = yield from link.ask("Admin/GetRing", admin_pb2.RingRequest(), admin_pb2.RingReply, timeout)
        if isinstance(reply, Failure):
            return reply
        ours = self._on_ring(reply)
        self.foreign = reply.cluster != ours
        if self.foreign:
            return Failure(Cause.UNSENT, Code.FAILED_PRECONDITION,
                           f"{self.address} belongs to cluster {reply.cluster}, and this client works with {ours}")
        return ours

    def _stay_connected(self) -> None:
        # Each connection gets a new channel. A new channel resolves the host name again, uses the current certificates,
        # and starts without gRPC's backoff.
        while not self._closed.is_set():
            self._dialed = link = Link(self.address, self._dialer)
            if not self._closed.is_set():
                self.failure = failure = self._serve(link)
                self.link = None
                link.end(failure)
            self._closed.wait(self._pause * random.SystemRandom().uniform(0.5, 1))
            self._pause = min(2 * self._pause, RECONNECT_MAX_S)
            link.close()
            link.worker.join()

    def _serve(self, link: Link) -> Failure:
        def on_ready() -> None:
            self.health = Health(link.greeting_took)
            self.link, self.failure, self._pause = link, None, RECONNECT_FIRST_S

        cluster = run(self.fetch_ring(link, self._connect_timeout))
        if isinstance(cluster, Failure):
            return cluster
        return link.serve(cluster, on_ready, lambda version: self._on_version(self, version))
