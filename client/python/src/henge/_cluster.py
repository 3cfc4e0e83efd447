"""The connections that a client and its views share, and the choice of a node for each call. Thread-safe."""

import atexit
import os
import random
import threading
import zlib
from collections.abc import Container, Sequence
from dataclasses import dataclass
from time import monotonic

from ._background import Background
from ._bounds import InFlight, RetryQuota
from ._channel import without_thread
from ._errors import DENIALS, TRANSIENT, Closed, Code, Forked, Unavailable, WrongCluster, refusal
from ._latency import RecentLatency
from ._link import Link
from ._log import Log
from ._node import TRIAL_INTERVAL_S, DialSettings, Node
from ._process import fit_to_green_threads, forks
from ._results import Member
from ._retry import Cause, Failure
from ._ring import Ring
from ._running import CLOSE_S, CLOSED, Caller, Hook, Running
from ._steps import Slot, Steps, sleep
from .v1 import admin_pb2
from .v1 import client_pb2 as pb

SETTLE_S = 0.25  # How long connect() waits for the other nodes once the first is connected.
CONNECT_POLL_S, CONNECT_POLL_MAX_S = 0.005, 0.1
FETCH_S = 2.0
THREAD_PAUSE_S = 0.1
JOIN_S = 5.0  # A node's thread takes longer to end only while the reading of a file hangs.


@dataclass(frozen=True)
class Settings:
    endpoints: list[str]
    endpoints_only: bool
    cluster: str | None
    first_connection_max: float  # The longest that a call waits for the client's first connection.
    dials: DialSettings
    in_flight_max: int
    in_flight_bytes_max: int
    hook: Hook | None
    serves_loops: bool  # True for an AsyncClient.


class Cluster:
    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.failover_timeout = settings.dials.failover_timeout
        self.ring = Ring(admin_pb2.RingReply(cluster=settings.cluster))
        self.newest_version = 0  # The highest cluster state version that any node has reported.
        self.closed = False  # True once a close has stopped waiting for calls.
        # Draws the operation ids. os.urandom() would release the GIL at each request, so the sending thread would send
        # frames before they are full.
        self.random = random.Random()
        self.quota = RetryQuota()
        self.in_flight = InFlight(settings.in_flight_max, settings.in_flight_bytes_max, settings.serves_loops)
        self.running = Running()
        self.log = Log()
        self.background = Background(self.log)
        self._pid = 0  # The id of the process that has connected, or 0 before the first call.
        self._thread: threading.Thread | None = None
        self._settled = False
        self._lock = threading.Lock()
        self._nodes: dict[str, Node] = {}  # The nodes by address. The dict is replaced as a whole, under the lock.
        self._asking: set[Node] = set()  # The nodes that are being asked for a newer ring.

    def connect(self, deadline: float, closing: Slot[bool] | None = None) -> Steps[None]:
        """Connects on the first call and not in the constructor, so that a server can fork its workers in between.

        Raises Closed as soon as `closing` is filled.
        """
        if self.closed or self._pid != os.getpid():
            self._start()
        if self._settled:
            return
        begun = monotonic()
        until = min(deadline, begun + self.settings.first_connection_max)
        while True:
            nodes, now = self._nodes.values(), monotonic()
            if self.closed or (closing and closing.value):
                raise Closed(CLOSED)
            if ready := any(node.link for node in nodes):
                until = min(until, now + min(SETTLE_S, (deadline - now) / 2))
            if now >= until or not any(self._may_connect(node, ready, begun) for node in nodes):
                break
            yield sleep(min(CONNECT_POLL_S + (now - begun) / 10, CONNECT_POLL_MAX_S, until - now))
        for node in nodes if not (ready and self.settings.cluster) else ():
            if node.foreign and node.failure and node.address in self.settings.endpoints:
                raise WrongCluster(f"{node.failure.message}: check the endpoints")
        if not ready:
            failure = self.why_none(begun)
            if forks.is_doubtful and all(not node.failure or node.failure.cause is Cause.SILENT for node in nodes):
                raise Forked(f"{failure.message}. This process was forked while gRPC may have run, which it doesn't "
                             "survive: start processes with 'spawn' or 'forkserver'")
            lasting = (node.failure.code for node in nodes if node.failure and node.failure.code not in TRANSIENT)
            raise refusal(next(lasting, failure.code), failure.message)
        self._settled = True

    @staticmethod
    def _may_connect(node: Node, is_any_ready: bool, since: float) -> bool:
        if node.link:
            return False
        if not (failure := node.failure):
            return True
        return not is_any_ready and (failure.code in TRANSIENT or (failure.code in DENIALS and not node.denial(since)))

    def check_process(self) -> None:
        if forks.is_spoiled():
            raise Forked("this process was forked while a henge client was connected, which gRPC doesn't survive: make "
                         "the first call after the fork, or start processes with 'spawn' or 'forkserver'")

    def _start(self) -> None:
        self.check_process()
        fit_to_green_threads()
        # gevent may have patched the process since the client was made, as under gunicorn --preload. The lock and the
        # queue must then be replaced by gevent's versions.
        if self._pid == 0 and self.background.predates_patch():
            self._lock, self.background = threading.Lock(), Background(self.log)
        with self._lock:
            if self.closed:
                raise Closed(CLOSED)
            if self._pid == 0:
                self._start_background()
                self.random.seed()  # Without a new seed, all forked workers of a server would draw the same op ids.
                forks.note_connected(self)
                self._keep(self.settings.endpoints)
                self._pid = os.getpid()
                atexit.register(self.close)

    def _start_background(self) -> None:
        if self._thread and self._thread.is_alive():  # An interrupt has cut the first call short.
            return
        self._thread = threading.Thread(target=self._run_background, name="henge background", daemon=True)
        try:
            self._thread.start()
        except RuntimeError as error:
            raise Unavailable(f"{error}: raise the process's limit on threads") from None

    def _run_background(self) -> None:
        self.background.run()
        if not self.closed:
            self.close()

    def is_ours(self) -> bool:
        """Returns False in a forked child, whose parent owns the connections and the locks."""
        return self._pid in (0, os.getpid())

    def close(self, timeout: float = CLOSE_S, closer: Caller = None) -> None:
        if not self.is_ours():
            return
        try:
            if not self.closed:
                self.running.close(timeout, closer or threading.get_ident())
        finally:
            self._disconnect()

    def _disconnect(self) -> None:
        with self._lock:
            self.closed = True
        self.abandon()
        for node in self._nodes.values():
            node.close()
        until = monotonic() + JOIN_S
        for node in self._nodes.values():
            if node.thread.is_alive() and node.thread is not threading.current_thread():
                node.thread.join(max(until - monotonic(), 0))
        atexit.unregister(self.close)
        forks.note_closed(self)
        self.log.flush()

    def abandon(self) -> None:
        """Asks the background thread to close the client. Takes no lock, so the garbage collector may call it."""
        self.background.stop()

    def note_version(self, node: Node, version: int) -> None:
        if version > self.ring.version and node not in self._asking:
            self.newest_version = max(self.newest_version, version)
            self._asking.add(node)
            self.background.start(self._follow_ring(node))

    def _follow_ring(self, node: Node) -> Steps[None]:
        if self.newest_version > self.ring.version and (link := node.link):
            yield from node.fetch_ring(link, FETCH_S)  # If this fetch fails, the next reply triggers another.
        self._asking.discard(node)

    def note_new_credentials(self) -> None:
        for node in self._nodes.values():
            node.check_credentials()

    def install(self, reply: admin_pb2.RingReply) -> str:
        with self._lock:
            if self.ring.cluster in ("", reply.cluster) and reply.version > self.ring.version and not self.closed:
                self.ring = Ring(reply)
                self.newest_version = max(self.newest_version, reply.version)
                if not self.settings.endpoints_only:
                    self._keep([*(node.address for node in reply.nodes), *self.settings.endpoints])
            return self.ring.cluster

    def _keep(self, addresses: list[str]) -> None:
        before = self._nodes
        self._nodes = {address: before.get(address) or Node(address, self.settings.dials, self)
                       for address in addresses}
        for address in self._nodes.keys() - before.keys():
            self.background.start(self._start_node(self._nodes[address]))
        for address in before.keys() - self._nodes.keys():
            before[address].close()

    def _start_node(self, node: Node) -> Steps[None]:
        while node.thread.ident is None and not self.closed:
            try:
                node.thread.start()
            except RuntimeError as error:
                node.failure = without_thread(node.address, error)
                yield sleep(THREAD_PAUSE_S)

    def choose(self, owners: Sequence[Member], tried: list[str],
               request: pb.Request | None = None) -> tuple[Node, Link] | None:
        """Returns the first healthy owner that the call has not tried, or else the next best node.

        If `request` is given, a node that has lately been much quicker is preferred (P61). The chosen node is added to
        `tried`.
        """
        nodes, now = self._nodes, monotonic()
        best = nodes.get(owners[0].address) if owners and not tried else None
        link = best.link if best else None
        choice = (best, link) if best and link and best.health.avoid_until <= now else None
        if not (choice := choice or self._next_best(owners, tried, request, now)):
            return None
        health = choice[0].health
        if health.suspect:
            health.avoid_until = now + TRIAL_INTERVAL_S
        elif request and (latency := health.latency_of(request)) and not latency.is_quick():
            quicker = self._quicker_than(latency, owners, tried, request, now)
            if quicker and not latency.take_trial(now):
                choice = quicker
        tried.append(choice[0].address)
        del tried[:-len(nodes)]
        return choice

    def _next_best(self, owners: Sequence[Member], tried: list[str], request: pb.Request | None,
                   now: float) -> tuple[Node, Link] | None:
        nodes = self._nodes
        places = {owner.address: place for place, owner in enumerate(owners)}
        turns = {address: turn for turn, address in enumerate(tried)}
        # An endpoint may be an owner under another address, which the client can't recognize. The conditional writes of
        # a key should meet at one node, so they try the endpoints in an order that depends only on the key.
        first = zlib.crc32(request.key) if request and request.if_unchanged else self.random.getrandbits(32)
        for place, address in enumerate(sorted(nodes)):
            places.setdefault(address, len(owners) + (first + place) % len(nodes))

        def rank(choice: tuple[Node, Link]) -> tuple[float, ...]:
            address, health = choice[0].address, choice[0].health
            return tried[-1:] == [address], health.avoid_until > now, turns.get(address, -1), places[address]

        return min(((node, link) for node in nodes.values() if (link := node.link)), key=rank, default=None)

    def _quicker_than(self, latency: RecentLatency, owners: Sequence[Member], tried: list[str], request: pb.Request,
                      now: float) -> tuple[Node, Link] | None:
        nodes, quicker = self._nodes, None
        others = [node for owner in owners if (node := nodes.get(owner.address))]
        if len(others) < len(owners):
            # With endpoints_only, another endpoint may forward the call to an owner that this client can't ask.
            others += self.random.sample(list(nodes.values()), len(nodes))
        for node in others:
            health, link = node.health, node.link
            if not link or health.suspect or health.avoid_until > now or node.address in tried:
                continue
            if (its := health.latency_of(request)) and latency.is_much_slower_than(its, now):
                latency, quicker = its, (node, link)
        return quicker

    def has_other(self, than: Node) -> bool:
        return any(node.link and node is not than for node in self._nodes.values())

    def has_healthy_node(self, besides: Container[str]) -> bool:
        """Returns whether a node answers whose address isn't in `besides`."""
        return any(node.address not in besides and (link := node.link) and not (node.health.suspect or link.is_silent())
                   for node in self._nodes.values())

    def size(self) -> int:
        """Returns the number of nodes that the client dials."""
        return len(self._nodes)

    def has_untried_owner(self, owners: Sequence[Member], tried: list[str]) -> bool:
        """Returns whether an owner that the call has not tried is connected, and not suspected to be down.

        A recent refusal doesn't count against it, since a node that is cut off from the owners of one key may reach
        those of another. A client that doesn't dial all owners counts any node, since that may forward the call.
        """
        nodes, has_all_owners = self._nodes, True
        for owner in owners:
            if not (node := nodes.get(owner.address)):
                has_all_owners = False
            elif node.address not in tried and node.link and not node.health.suspect:
                return True
        return not has_all_owners and any(node.address not in tried and node.link and not node.health.suspect
                                          for node in nodes.values())

    def not_connected(self, members: Sequence[Member]) -> list[str]:
        """Returns the names of the members whose connection is down."""
        nodes = self._nodes
        return [member.name for member in members if (node := nodes.get(member.address)) and not node.link]

    def why_none(self, since: float) -> Failure:
        """Returns why no node is connected: a denial only if all nodes have refused credentials read after `since`."""
        if self.closed:
            return Failure(Cause.UNSENT, Code.CANCELLED, CLOSED)
        nodes = self._nodes.values()
        reasons = (failure.message if (failure := node.failure) else f"{node.address}: no answer yet" for node in nodes)
        message = f"no node is connected: {'; '.join(reasons)}"
        denials = [denial for node in nodes if (denial := node.denial(since))]
        if not denials or len(denials) < len(nodes):
            return Failure(Cause.UNSENT, Code.UNAVAILABLE, message)
        return Failure(Cause.UNSENT, denials[0].code, message, may_pass=any(denial.may_pass for denial in denials))

    def code_of_refusal(self, code: int, version: int) -> int:
        """Turns a refusal by a node with an older cluster state into UNAVAILABLE, so that the call is retried.

        Such a node may refuse what other nodes serve, such as a call to a new bucket.
        """
        by_state = code in (Code.NOT_FOUND, Code.INVALID_ARGUMENT, Code.FAILED_PRECONDITION)
        return Code.UNAVAILABLE if by_state and 0 < version < self.newest_version else code
