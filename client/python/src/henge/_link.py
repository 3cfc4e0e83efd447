"""One connection to a node, with its pipelined stream. Owned by the Node; any thread may send."""

import contextlib
import itertools
import queue
import threading
from collections.abc import Callable, Iterator
from time import monotonic
from typing import Any

import grpc
from google.protobuf.message import Message

from ._channel import failure_of
from ._credentials import Credentials
from ._errors import Code
from ._retry import Cause, Failure
from ._single_calls import Kind, M, SingleCall, SingleCalls
from ._steps import Slot, Steps, run
from ._validity import ReplaceValidity
from ._watch_stream import NodeWatch, WatchStream
from .v1 import admin_pb2
from .v1 import client_pb2 as pb

FRAME_REQUESTS_MAX = 1024
FRAME_BYTES = 1 << 20  # A frame ends with the request that takes it past this size.
CLOCK_DRIFT_MAX = 1 / 2000
OPEN_POLL_S = 0.1
SLOW_BYTES_PER_S, UPLOAD_MAX_S = 256 << 10, 4.0


class Link:
    def __init__(self, address: str, credentials: Credentials, dial: Callable[[], grpc.Channel], patience: float,
                 on_silence: Callable[[], object]) -> None:
        """`on_silence` is called when a call has had no answer for `patience` seconds, or has ended without one."""
        self.address, self.credentials = address, credentials
        self.dialed_at = monotonic()
        self.missed_at = float("-inf")  # Since when an answer is missing. Only a time after heard_at() counts.
        self.is_superseded = False  # True once the link has been replaced for its silence.
        self.replace_validity = ReplaceValidity()
        self.greeting_took = 0.0
        metadata = () if credentials.token is None else (("authorization", f"Bearer {credentials.token}"),)
        self.calls = SingleCalls(address, dial, metadata)
        self._patience, self._on_silence = patience, on_silence
        # A large reply on a slow network looks like silence. So a call that has been moved for silence asks for more
        # patience while it waits here.
        self.patience_for: dict[object, float] = {}
        self._watches: WatchStream | None = None
        self._watching = threading.Lock()
        self._ids = itertools.count(1)
        # The ids of the requests to send. A 0 ends the stream.
        self._outbox: queue.SimpleQueue[int] = queue.SimpleQueue()
        self._unsent: dict[int, bytes] = {}
        self._waiting: dict[int, Slot[pb.Reply | Failure]] = {}
        self._on_success: dict[int, Callable[[], None]] = {}
        self._ended = False
        self._clock = (float("-inf"), 0.0)  # How far the node's clock is ahead of ours, and when that was measured.
        self._probe: SingleCall[admin_pb2.RingReply] | None = None

    def close(self) -> None:
        self.calls.close()
        self.end_watches()

    def heard_at(self) -> float:
        return max(self.dialed_at, self.calls.heard_at)

    def is_silent(self) -> bool:
        return self.missed_at >= self.heard_at()

    def upload_time(self) -> float:
        """Returns how long a slow network may need for the requests that the node has not reacted to."""
        return min(self.calls.unheard_bytes / SLOW_BYTES_PER_S, UPLOAD_MAX_S)

    def given_up_at(self) -> float:
        """Returns when another connection may replace this one, if it stays silent."""
        return self.missed_at + max([self._patience, *self.patience_for.copy().values()]) + self.upload_time()

    @contextlib.contextmanager
    def patient(self, seconds: float) -> Iterator[None]:
        """Lets the connection be silent for so long, until the end of the with block."""
        call = object()
        try:
            self.patience_for[call] = seconds
            yield
        finally:
            self.patience_for.pop(call, None)

    def is_awaited(self) -> bool:
        """Returns whether any call or watch waits for this connection."""
        return bool(self._waiting or self.calls.awaited - {self._probe} or (self._watches and self._watches.is_open()))

    def note_no_answer(self, since: float) -> None:
        if not self.is_silent():
            self.missed_at = max(since, self.heard_at())
            self._on_silence()

    def probe(self) -> float:
        """Asks for the ring as a sign of life, unless that question is still open. Returns when it was asked."""
        if self._probe and self._probe.slot.value is None:
            return self._probe.begun
        if self._probe:
            self.calls.forget(self._probe)
        self._probe = SingleCall(Kind.URGENT, "Admin/GetRing", admin_pb2.RingRequest(), admin_pb2.RingReply, 0)
        self.calls.begin(self._probe)
        return self._probe.begun

    @contextlib.contextmanager
    def begin(self, call: SingleCall[M]) -> Iterator[SingleCall[M]]:
        """Starts a single call, and gives it up at the end of the with block."""
        try:
            self.calls.begin(call)
            yield call
        finally:
            if call.slot.value is None and call.kind is not Kind.BLOCKING:
                self.note_no_answer(call.begun)
            self.calls.forget(call)

    def ask(self, kind: Kind, method: str, request: Message, reply: type[M], timeout: float) -> Steps[M | Failure]:
        with self.begin(SingleCall(kind, method, request, reply, timeout)) as call:
            while call.slot.value is None and (now := monotonic()) < call.deadline:
                yield call.slot, min(now + self._patience, call.deadline)
                if call.slot.value is None:
                    self.note_no_answer(call.begun)
            return call.slot.value or self.calls.give_up(call)

    def watch(self, request: pb.WatchRequest) -> NodeWatch:
        with self._watching:
            while not (watch := self._watches and self._watches.open(request)):
                self._watches = stream = WatchStream(self.address, self.calls.note_life)
                if watch := stream.open(request):
                    self.calls.open_stream("Kv/WatchMany", stream.orders(), pb.WatchFrame, stream.follow)
                    break
        if self.calls.is_closed:
            self.end_watches()
        return watch

    def end_watches(self) -> None:
        """Makes the watches go on at another connection."""
        if self._watches:
            self._watches.end(self.calls.gone)

    def send(self, frame: pb.ClientFrame, on_success: Callable[[], None] | None = None) -> Slot[pb.Reply | Failure]:
        """Gives the frame's only request an id, and queues it. The link's thread calls `on_success` at its reply."""
        frame.requests[0].id = number = next(self._ids)
        slot: Slot[pb.Reply | Failure] = Slot()
        self._unsent[number] = frame.SerializeToString()
        self._waiting[number] = slot
        if on_success:
            self._on_success[number] = on_success
        if self._ended:
            slot.fill(self.calls.gone)
        else:
            self._outbox.put(number)
        return slot

    def calls_in_flight(self) -> int:
        return len(self._waiting)

    def forget(self, number: int) -> None:
        self._unsent.pop(number, None)
        self._waiting.pop(number, None)
        self._on_success.pop(number, None)

    def node_time(self, ours: float) -> float:
        """Returns a lower bound for the node's clock at the moment when monotonic() shows `ours`."""
        lead, heard = self._clock
        return ours + lead - (ours - heard) * CLOCK_DRIFT_MAX

    def _hear(self, time_us: int) -> None:
        self.calls.note_life()
        now = monotonic()
        self._clock = (max(time_us / 1e6, self.node_time(now)) - now, now)

    def _frames(self) -> Iterator[bytes]:
        """Yields the queued one-request frames, concatenated. Protobuf parses a concatenation as one frame."""
        parts, size = [], 0
        while number := self._outbox.get():
            parts.append(self._unsent.pop(number, b""))
            size += len(parts[-1])
            if size and (self._outbox.empty() or size >= FRAME_BYTES or len(parts) >= FRAME_REQUESTS_MAX):
                self.calls.unheard_bytes += size
                yield b"".join(parts)
                parts, size = [], 0

    def _open_session(self) -> Steps[Any]:
        stream: Slot[Any] = Slot()
        self.calls.open_stream("Kv/Session", self._frames(), pb.ServerFrame, stream.fill)
        while stream.value is None and not self.calls.is_closed:
            yield stream, monotonic() + OPEN_POLL_S
        return stream.value

    def serve(self, cluster: str, on_ready: Callable[[], None], on_version: Callable[[int], None]) -> Failure:
        """Opens the request stream, and delivers its replies until it ends. Returns why it has ended."""
        self.calls.metadata += (("henge-cluster", cluster),)
        opened = monotonic()
        if (stream := run(self._open_session())) is None:
            return self.calls.gone
        message = self.calls.gone.message
        try:
            greeting = dict(stream.initial_metadata() or ())
            self.greeting_took = monotonic() - opened
            if greeting.get("henge-cluster") == cluster:
                self._hear(int(greeting["henge-time-us"]))
                on_ready()
            for frame in stream:
                self._hear(frame.time_us)
                on_version(frame.state_version)
                for reply in frame.replies:
                    if slot := self._waiting.pop(reply.id, None):
                        if not reply.code and (on_success := self._on_success.get(reply.id)):
                            on_success()
                        slot.fill(reply)
        except grpc.RpcError as error:
            message = failure_of(self.address, error).message
        return Failure(Cause.LOST, Code.UNAVAILABLE, message)

    def end(self, failure: Failure) -> None:
        """Fails the requests in flight, and ends the stream."""
        self._ended = True
        self._outbox.put(0)
        for number, slot in self._waiting.copy().items():
            slot.fill(self.calls.gone if self._unsent.pop(number, None) else failure)
            self._waiting.pop(number, None)

    def supersede(self) -> None:
        """Makes the waiting calls fail over, because another connection has replaced this silent one."""
        self.is_superseded = True
        failure = Failure(Cause.SILENT, Code.DEADLINE_EXCEEDED, f"{self.address}: no answer in time")
        self.end(failure)
        self.calls.fail_over(failure)
