"""The gRPC channels to a node, with its pipelined stream. Owned by the Node's thread; any thread may send.

Callers' threads never enter gRPC: a KeyboardInterrupt in there leaves the channel stuck.
"""

import contextlib
import dataclasses
import itertools
import queue
import threading
from collections.abc import Callable, Iterator
from time import monotonic
from typing import Any, TypeVar

import grpc
from google.protobuf.message import Message

from ._channel import Dialer, failure_of
from ._errors import Code
from ._retry import Cause, Failure
from ._steps import Slot, Steps, filled
from ._validity import ReplaceValidity
from ._watch_stream import NodeWatch, SingleWatch, WatchStream
from .v1 import client_pb2 as pb

M = TypeVar("M", bound=Message)

FRAME_REQUESTS_MAX = 1024
FRAME_BYTES = 1 << 20  # A frame ends with the request that takes it past this size.
# A node takes 1,024 calls on one connection. Further calls would wait for blocked commands to end.
CALLS_PER_CHANNEL = 1000
CLOCK_DRIFT_MAX = 1 / 2000


class Link:
    def __init__(self, address: str, dialer: Dialer) -> None:
        self.address = address
        self._channel = dialer.dial(address)
        self._dialer = dialer
        # The calls in flight on each channel. The worker thread adds channels.
        self._calls: dict[grpc.Channel, set[Any]] = {self._channel: set()}
        self._watches: WatchStream | None = None
        self._watching = threading.Lock()
        self.replace_validity = ReplaceValidity()
        self._metadata = dialer.metadata()
        self._gone = Failure(Cause.UNSENT, Code.UNAVAILABLE, f"{address}: the connection has ended")
        self._ids = itertools.count(1)
        # The ids of the requests to send. A 0 ends the stream.
        self._outbox: queue.SimpleQueue[int] = queue.SimpleQueue()
        self._unsent: dict[int, bytes] = {}
        self._waiting: dict[int, Slot[pb.Reply | Failure]] = {}
        self._ended = False
        self._clock = (float("-inf"), 0.0)  # How far the node's clock is ahead of ours, and when that was measured.
        self.greeting_took = 0.0
        self._starting = threading.Lock()  # gRPC can't start a call while its channel closes.
        self._closed = False
        self._tasks: queue.SimpleQueue[Callable[[], object] | None] = queue.SimpleQueue()
        self.worker = threading.Thread(target=self._work, name=f"henge calls {address}", daemon=True)
        self.worker.start()

    def _work(self) -> None:
        while task := self._tasks.get():
            task()
        with self._starting:
            for channel in self._calls:
                channel.close()
        if self._watches:
            self._watches.end(self._gone)
        # gRPC ends its threads only once no channel is left. A process that is forked before then can't use gRPC.
        self._calls.clear()
        del self._channel

    def close(self) -> None:
        self._closed = True
        self._tasks.put(None)

    def _call(self, kind: str, method: str, reply: type[Message], start: Callable[[Any], Any]) -> Any:
        """Picks a channel with room for another call, and calls `start` with its stub. Runs on the worker thread."""
        free = (channel for channel, calls in self._calls.items() if len(calls) < CALLS_PER_CHANNEL)
        channel = next(free, None) or self._dialer.dial(self.address)
        calls = self._calls.setdefault(channel, set())
        call = start(getattr(channel, kind)(f"/henge.v1.{method}", response_deserializer=reply.FromString))
        calls.add(call)
        call.add_done_callback(calls.discard)
        return call

    def _open(self, start: Callable[[], Any]) -> Callable[[], None]:
        """Queues `start` for the worker thread, which skips it if the link closes first. Returns a cancel function."""
        calls = []
        self._tasks.put(lambda: calls.append(start()))
        return lambda: self._tasks.put(lambda: calls and calls.pop().cancel())

    @contextlib.contextmanager
    def begin(self, method: str, request: Message, reply: type[M], timeout: float) -> Iterator[Slot[M | Failure]]:
        """Starts a unary call, and yields the slot for its result. Cancels the call at the end of the with block."""
        slot: Slot[M | Failure] = Slot()
        data, was_closed = request.SerializeToString(), self._closed

        def start() -> Any:
            call = self._call("unary_unary", method, reply, lambda stub: stub.future(data, timeout, self._metadata))
            call.add_done_callback(lambda end: slot.fill(
                end.result() if end.code() == grpc.StatusCode.OK else failure_of(self.address, end)))
            return call

        cancel = None if was_closed else self._open(start)
        try:
            if self._closed:
                slot.fill(self._gone if was_closed else dataclasses.replace(self._gone, cause=Cause.LOST))
            yield slot
        finally:
            if cancel:
                cancel()

    def ask(self, method: str, request: Message, reply: type[M], timeout: float) -> Steps[M | Failure]:
        with self.begin(method, request, reply, timeout) as slot:
            return (yield from filled(slot))

    def watch(self, request: pb.WatchRequest) -> NodeWatch:
        with self._watching:
            if self._watches and self._watches.is_unknown:
                single = SingleWatch(self.address)
                single.cancel = self._follow("unary_stream", "Kv/Watch", pb.WatchReply, request.SerializeToString(),
                                             single.receive)
                return single
            while not (watch := self._watches and self._watches.open(request)):
                self._watches = stream = WatchStream(self.address)
                if watch := stream.open(request):
                    self._follow("stream_stream", "Kv/WatchMany", pb.WatchFrame, stream.orders(), stream.receive)
                    break
            if self._closed and self._watches:
                self._watches.end(self._gone)
            return watch

    def _follow(self, kind: str, method: str, reply: type[Message], requests: object,
                receive: Callable[[Any], None]) -> Callable[[], None]:
        def start() -> Any:
            call = self._call(kind, method, reply, lambda stub: stub(requests, metadata=self._metadata))
            threading.Thread(target=receive, args=(call,), name="henge watch", daemon=True).start()
            return call

        return self._open(start)

    def send(self, frame: pb.ClientFrame) -> Slot[pb.Reply | Failure]:
        """Gives the frame's only request an id, and queues it."""
        frame.requests[0].id = number = next(self._ids)
        slot: Slot[pb.Reply | Failure] = Slot()
        self._unsent[number] = frame.SerializeToString()
        self._waiting[number] = slot
        if self._ended:
            slot.fill(self._gone)
        else:
            self._outbox.put(number)
        return slot

    def calls_in_flight(self) -> int:
        return len(self._waiting)

    def forget(self, number: int) -> None:
        self._unsent.pop(number, None)
        self._waiting.pop(number, None)

    def node_time(self, ours: float) -> float:
        """Returns a lower bound for the node's clock at the moment when monotonic() shows `ours`."""
        lead, heard = self._clock
        return ours + lead - (ours - heard) * CLOCK_DRIFT_MAX

    def _hear(self, time_us: int) -> None:
        now = monotonic()
        self._clock = (max(time_us / 1e6, self.node_time(now)) - now, now)

    def _frames(self) -> Iterator[bytes]:
        """Yields the queued one-request frames, concatenated. Protobuf parses a concatenation as one frame."""
        parts, size = [], 0
        while number := self._outbox.get():
            parts.append(self._unsent.pop(number, b""))
            size += len(parts[-1])
            if size and (self._outbox.empty() or size >= FRAME_BYTES or len(parts) >= FRAME_REQUESTS_MAX):
                yield b"".join(parts)
                parts, size = [], 0

    def serve(self, cluster: str, on_ready: Callable[[], None], on_version: Callable[[int], None]) -> Failure:
        """Opens the request stream, and delivers its replies until it ends. Returns why it has ended."""
        self._metadata += (("henge-cluster", cluster),)
        message = self._gone.message
        try:
            with self._starting:
                if self._closed:
                    return self._gone
                stub: Any = self._channel.stream_stream("/henge.v1.Kv/Session", None, pb.ServerFrame.FromString)
                stream = stub(self._frames(), metadata=self._metadata)
            opened = monotonic()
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
                        slot.fill(reply)
        except grpc.RpcError as error:
            message = failure_of(self.address, error).message
        return Failure(Cause.LOST, Code.UNAVAILABLE, message)

    def end(self, failure: Failure) -> None:
        """Fails the requests in flight after the stream has ended."""
        self._ended = True
        self._outbox.put(0)
        for number, slot in self._waiting.copy().items():
            slot.fill(self._gone if self._unsent.pop(number, None) else failure)
