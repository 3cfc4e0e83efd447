"""The watches at one node, which share one gRPC stream. Any thread may open, read and close a watch."""

import itertools
import queue
import threading
from collections.abc import Callable, Iterator
from time import monotonic
from typing import Any, Protocol

import grpc

from ._channel import failure_of
from ._errors import Code
from ._retry import Cause, Failure
from ._steps import Slot
from .v1 import client_pb2 as pb

SILENCE_MAX_S = 6.0
LOOK_S = 1.0
# The most orders (requests to open, read or close a watch) in one message. Each order has a key of up to 4 KiB.
ORDERS_MAX = 512

Answer = Slot[pb.WatchReply | Failure]


class NodeWatch(Protocol):
    """One watch at a node. The node sends one reply for each read(), so it notices a slow reader."""

    patience: float  # The node counts as gone after this many seconds without an answer.

    def read(self) -> Answer: ...

    def close(self) -> None:
        """Ends the watch. Takes no lock, so the garbage collector may call it."""


class _Shared:
    patience = float("inf")  # A single watch needs no timeout, because the WatchStream detects a silent node.

    def __init__(self, orders: "queue.SimpleQueue[tuple[str, _Shared] | None]", number: int,
                 request: pb.WatchRequest) -> None:
        self.number, self.request, self._orders = number, request, orders
        self.answer: Answer = Slot()
        self._failure: Failure | None = None

    def read(self) -> Answer:
        answer: Answer = Slot()
        self.answer = answer
        if self._failure:
            answer.fill(self._failure)
        self._orders.put(("next", self))
        return answer

    def close(self) -> None:
        self._orders.put(("close", self))

    def fail(self, failure: Failure) -> None:
        self._failure = failure
        if self.answer.value is None:
            self.answer.fill(failure)


class WatchStream:
    """A Kv.WatchMany stream, which ends with its last watch.

    A thread of gRPC runs orders(), and another thread runs receive().
    """

    def __init__(self, address: str) -> None:
        self.is_unknown = False  # True if the node doesn't know WatchMany, because its release is before 0.4.
        self._address = address
        self._lock = threading.Lock()
        self._orders: queue.SimpleQueue[tuple[str, _Shared] | None] = queue.SimpleQueue()
        self._watches: dict[int, _Shared] = {}
        self._numbers = itertools.count(1)
        self._heard_at = monotonic()
        self._ended = False

    def open(self, request: pb.WatchRequest) -> NodeWatch | None:
        """Opens a watch on this stream. Returns None if the stream has ended."""
        watch = _Shared(self._orders, next(self._numbers), request)
        with self._lock:
            if self._ended:
                return None
            self._watches[watch.number] = watch
        self._orders.put(("open", watch))
        return watch

    def end(self, failure: Failure) -> None:
        with self._lock:
            self._ended = True
            watches, self._watches = self._watches, {}
        self._orders.put(None)
        for watch in watches.values():
            watch.fail(failure)

    def orders(self) -> Iterator[bytes]:
        while not self._ended:
            message = pb.WatchOrders()
            try:
                order = self._orders.get(timeout=LOOK_S)
                for count in itertools.count(1):
                    if order:
                        self._add(*order, message)
                    if count == ORDERS_MAX or self._orders.empty():
                        break
                    order = self._orders.get()
            except queue.Empty:
                pass
            if monotonic() > self._heard_at + SILENCE_MAX_S:
                self.end(Failure(Cause.SILENT, Code.UNAVAILABLE, f"{self._address}: no answer in time"))
            with self._lock:
                self._ended |= not self._watches
            if data := message.SerializeToString():
                yield data

    def _add(self, kind: str, watch: _Shared, message: pb.WatchOrders) -> None:
        if kind == "open":
            message.open.add(id=watch.number, request=watch.request)
        elif kind == "next":
            message.next.append(watch.number)
        elif self._watches.pop(watch.number, None):
            message.close.append(watch.number)

    def receive(self, call: Any) -> None:
        failure = Failure(Cause.LOST, Code.UNAVAILABLE, f"{self._address}: the connection has ended")
        try:
            for frame in call:
                self._heard_at = monotonic()
                for item in frame.items:
                    if item.code and (watch := self._watches.pop(item.id, None)):
                        watch.fail(Failure(Cause.REFUSED, item.code, f"{self._address}: {item.message}"))
                    elif watch := self._watches.get(item.id):
                        watch.answer.fill(item.reply)
        except grpc.RpcError as error:
            self.is_unknown = error.code() == grpc.StatusCode.UNIMPLEMENTED
            failure = failure if self.is_unknown else failure_of(self._address, error)
        self.end(failure)


class SingleWatch:
    """A watch with its own Kv.Watch stream, for nodes without WatchMany. A thread of its own runs receive()."""

    patience = SILENCE_MAX_S

    def __init__(self, address: str) -> None:
        self.cancel: Callable[[], None] = lambda: None
        self._address = address
        self._wanted: queue.SimpleQueue[Answer | None] = queue.SimpleQueue()

    def read(self) -> Answer:
        answer: Answer = Slot()
        self._wanted.put(answer)
        return answer

    def close(self) -> None:
        self.cancel()
        self._wanted.put(None)

    def receive(self, call: Any) -> None:
        ended = Failure(Cause.LOST, Code.UNAVAILABLE, f"{self._address}: the connection has ended")
        while answer := self._wanted.get():
            try:
                answer.fill(next(call, ended))
            except grpc.RpcError as error:
                answer.fill(failure_of(self._address, error))
