"""The watches at one node, which share one gRPC stream. Any thread may open, read and close a watch."""

import itertools
import queue
import threading
from collections.abc import Callable, Iterator
from time import monotonic
from typing import Any

import grpc

from ._channel import failure_of, without_thread
from ._errors import Code
from ._retry import Cause, Failure
from ._steps import Slot
from .v1 import client_pb2 as pb

SILENCE_MAX_S = 6.0
LOOK_S = 1.0
# The most orders (requests to open, read or close a watch) in one message. Each order has a key of up to 4 KiB.
ORDERS_MAX = 512

Answer = Slot[pb.WatchReply | Failure]


class NodeWatch:
    """One watch at a node. The node sends one reply for each read(), so it notices a slow reader."""

    def __init__(self, orders: "queue.SimpleQueue[tuple[str, NodeWatch] | None]", number: int,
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
        """Ends the watch. Takes no lock, so the garbage collector may call it."""
        self._orders.put(("close", self))

    def fail(self, failure: Failure) -> None:
        self._failure = failure
        if self.answer.value is None:
            self.answer.fill(failure)


class WatchStream:
    """A Kv.WatchMany stream, which ends with its last watch.

    A thread of gRPC runs orders(), and follow() starts another thread for the replies.
    """

    def __init__(self, address: str, on_life: Callable[[], None]) -> None:
        self._address, self._on_life = address, on_life
        self._lock = threading.Lock()
        self._orders: queue.SimpleQueue[tuple[str, NodeWatch] | None] = queue.SimpleQueue()
        self._watches: dict[int, NodeWatch] = {}
        self._numbers = itertools.count(1)
        self._heard_at = monotonic()
        self._ended = False

    def open(self, request: pb.WatchRequest) -> NodeWatch | None:
        """Opens a watch on this stream. Returns None if the stream has ended."""
        watch = NodeWatch(self._orders, next(self._numbers), request)
        with self._lock:
            if self._ended:
                return None
            self._watches[watch.number] = watch
        self._orders.put(("open", watch))
        return watch

    def is_open(self) -> bool:
        return not self._ended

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

    def _add(self, kind: str, watch: NodeWatch, message: pb.WatchOrders) -> None:
        if kind == "open":
            message.open.add(id=watch.number, request=watch.request)
        elif kind == "next":
            message.next.append(watch.number)
        elif self._watches.pop(watch.number, None):
            message.close.append(watch.number)

    def follow(self, call: Any) -> None:
        try:
            threading.Thread(target=self._receive, args=(call,), name="henge watch", daemon=True).start()
        except RuntimeError as error:
            call.cancel()
            self.end(without_thread(self._address, error))

    def _receive(self, call: Any) -> None:
        failure = Failure(Cause.LOST, Code.UNAVAILABLE, f"{self._address}: the connection has ended")
        try:
            for frame in call:
                self._heard_at = monotonic()
                self._on_life()
                for item in frame.items:
                    if item.code and (watch := self._watches.pop(item.id, None)):
                        watch.fail(Failure(Cause.REFUSED, item.code, f"{self._address}: {item.message}"))
                    elif watch := self._watches.get(item.id):
                        watch.answer.fill(item.reply)
        except grpc.RpcError as error:
            failure = failure_of(self._address, error)
        self.end(failure)
