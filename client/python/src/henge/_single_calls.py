"""The gRPC channels of a link, and the single calls on them. Any thread may begin a call and give it up.

A worker thread does all that enters gRPC, because a KeyboardInterrupt in there leaves the channel stuck. The bounds
are those of "Connections" in docs/reference/other-languages.md: a node takes 1,024 calls at once on a connection, and
cuts a connection that cancels thousands in a second.
"""

import collections
import enum
import functools
import queue
import threading
from collections.abc import Callable
from time import monotonic
from typing import Any, Generic, TypeVar

import grpc
from google.protobuf.message import Message

from ._bounds import last_begin
from ._channel import failure_of, without_thread
from ._errors import DENIALS, Code
from ._retry import Cause, Failure
from ._steps import Slot

M = TypeVar("M", bound=Message)

CALLS_PER_CHANNEL = 900
# The first channel keeps this share for the calls that don't block. Further blocking commands get further channels.
PLAIN_CALLS_MAX = 500
CANCELS_MAX = 500
CANCEL_COUNT_S = 1.0


class Kind(enum.Enum):
    READ = enum.auto()  # Waits for its turn.
    WRITE = enum.auto()  # Waits for its turn. Another node can't repeat it, so it stays with a silent node.
    BLOCKING = enum.auto()  # May wait at the node for as long as it likes.
    URGENT = enum.auto()  # Begins at once. The client makes only few of these.


class SingleCall(Generic[M]):
    def __init__(self, kind: Kind, method: str, request: Message, reply: type[M], timeout: float,
                 beside: "SingleCall[Any] | None" = None) -> None:
        """With `beside`, the call takes the connection of that other call, and so reaches the same node."""
        self.kind, self.method, self.reply, self.beside = kind, method, reply, beside
        self.begun = monotonic()
        self.deadline = self.begun + timeout
        self.slot: Slot[M | Failure] = Slot()
        self.channel: int = 0  # The worker sets the number of the channel that has the call.
        self._data = request.SerializeToString()
        self._type: Callable[..., Message] = type(request)
        self._budget_us: int = getattr(request, "budget_us", 0)

    def data(self) -> bytes:
        """Returns the request, with a budget that is shorter by the time that the call has waited."""
        if not self._budget_us:
            return self._data
        left = max(self._budget_us - int((monotonic() - self.begun) * 1e6), 1)
        return self._data + self._type(budget_us=left).SerializeToString()  # The last value of a field wins.

    def grpc_timeout(self) -> float | None:
        """gRPC cancels a call at its deadline. So only a change of a bucket has one, whose request has no budget."""
        return self.deadline - monotonic() if self.kind is Kind.WRITE and not self._budget_us else None


class SingleCalls:
    def __init__(self, address: str, dial: Callable[[], grpc.Channel], metadata: tuple[tuple[str, str], ...]) -> None:
        self.metadata = metadata
        self.heard_at = float("-inf")  # When the first channel has last shown life.
        self.unheard_bytes = 0  # What has been sent since then.
        self.answered_at = float("-inf")  # When a single call has last got its answer, on any channel.
        self.gone = Failure(Cause.UNSENT, Code.UNAVAILABLE, f"{address}: the connection has ended")
        self.awaited: set[SingleCall[Any]] = set()
        self.is_closed = False
        self._address, self._dial = address, dial
        # Whoever pops a call from this dict decides whether it is sent.
        self._unsent: dict[SingleCall[Any], bool] = {}
        self._tasks: queue.SimpleQueue[Callable[[], object] | None] = queue.SimpleQueue()
        # The rest belongs to the worker.
        self._channels: list[grpc.Channel] = []
        self._futures: dict[SingleCall[Any], Any] = {}
        self._queued: collections.OrderedDict[SingleCall[Any], None] = collections.OrderedDict()
        self._plain = 0  # The number of open reads and writes.
        self._blocking: collections.Counter[int] = collections.Counter()  # The open blocking calls of each channel.
        self._cancels, self._count_began = 0, monotonic()
        self.worker = threading.Thread(target=self._work, name=f"henge calls {address}", daemon=True)

    def close(self) -> None:
        self.is_closed = True
        self._tasks.put(None)

    def note_life(self) -> None:
        self.heard_at, self.unheard_bytes = monotonic(), 0

    def begin(self, call: SingleCall[Any]) -> None:
        """The caller must call forget() afterwards."""
        self.awaited.add(call)
        self._unsent[call] = True
        self._tasks.put(functools.partial(self._admit, call))
        if self.is_closed:
            self._fail_unsent(call, self.gone)

    def withdraw(self, call: SingleCall[Any]) -> None:
        """Fails the call unless it has been sent."""
        self._fail_unsent(call, self._no_turn())

    def give_up(self, call: SingleCall[M]) -> M | Failure:
        """Returns the answer, or else why there is none. The call isn't sent from now on."""
        self.withdraw(call)
        return call.slot.value or Failure(Cause.SILENT, Code.DEADLINE_EXCEEDED, f"{self._address}: no answer in time")

    def forget(self, call: SingleCall[Any]) -> None:
        self._unsent.pop(call, None)
        self.awaited.discard(call)
        self._tasks.put(functools.partial(self._drop, call))

    def fail_over(self, failure: Failure) -> None:
        """Ends the waits of the calls that another node may take."""
        for call in self.awaited.copy():
            self._fail_unsent(call, self.gone)
            if call.kind is not Kind.WRITE and call.slot.value is None:
                call.slot.fill(failure)

    def open_stream(self, method: str, requests: object, reply: type[Message], then: Callable[[Any], object]) -> None:
        """Opens a stream on the first channel, and passes it to `then`. Does nothing if the link closes first."""

        def start() -> None:
            stub: Any = self._channel(0).stream_stream(f"/henge.v1.{method}", None, reply.FromString)
            then(stub(requests, metadata=self.metadata))

        self._tasks.put(start)

    def _no_turn(self) -> Failure:
        return Failure(Cause.UNSENT, Code.DEADLINE_EXCEEDED, f"{self._address}: the call didn't get its turn in time, "
                       "because the node has yet to answer earlier ones")

    def _fail_unsent(self, call: SingleCall[Any], why: Failure) -> None:
        if self._unsent.pop(call, False):
            call.slot.fill(why)

    def _work(self) -> None:
        try:
            while task := self._tasks.get():
                task()
                del task  # An idle worker must not keep the last request or reply.
        except RuntimeError as error:
            # gRPC can't go on with a channel for which it has failed to start a thread.
            self.gone = Failure(Cause.UNSENT, Code.UNAVAILABLE, without_thread(self._address, error).message)
        self.is_closed = True
        for call in self.awaited.copy():
            self._fail_unsent(call, self.gone)
            if call.slot.value is None:
                call.slot.fill(Failure(Cause.LOST, self.gone.code, self.gone.message))
        # gRPC ends its threads only once no channel is left. A process that is forked before then can't use gRPC.
        while self._channels:
            self._channels.pop().close()
        self._futures.clear()

    def _channel(self, number: int) -> grpc.Channel:
        while len(self._channels) <= number:
            self._channels.append(self._dial())
        return self._channels[number]

    def _admit(self, call: SingleCall[Any]) -> None:
        if call.kind in (Kind.READ, Kind.WRITE) and self._plain >= PLAIN_CALLS_MAX:
            self._queued[call] = None
        else:
            self._start(call)

    def _start(self, call: SingleCall[Any]) -> None:
        if not self._unsent.pop(call, False):
            return
        if call.kind is Kind.BLOCKING:
            while self._blocking[call.channel] >= CALLS_PER_CHANNEL - (0 if call.channel else PLAIN_CALLS_MAX):
                call.channel += 1
            self._blocking[call.channel] += 1
        elif call.kind is not Kind.URGENT:
            self._plain += 1
        elif call.beside:
            call.channel = call.beside.channel
        stub: Any = self._channel(call.channel).unary_unary(f"/henge.v1.{call.method}", None, call.reply.FromString)
        data = call.data()
        self.unheard_bytes += len(data)
        self._futures[call] = future = stub.future(data, call.grpc_timeout(), self.metadata)
        future.add_done_callback(functools.partial(self._deliver, call))

    def _deliver(self, call: SingleCall[Any], end: Any) -> None:
        """Runs in a thread of gRPC."""
        answer = end.result() if end.code() == grpc.StatusCode.OK else failure_of(self._address, end)
        if not isinstance(answer, Failure) or answer.code in DENIALS:
            self.answered_at = monotonic()
            if call.channel == 0:
                self.note_life()
        call.slot.fill(answer)
        self._tasks.put(functools.partial(self._note_end, call))

    def _note_end(self, call: SingleCall[Any]) -> None:
        del self._futures[call]
        if self.heard_at >= self._count_began + CANCEL_COUNT_S:
            self._cancels, self._count_began = 0, monotonic()
        if call.kind is Kind.BLOCKING:
            self._blocking[call.channel] -= 1
        elif call.kind is not Kind.URGENT:
            self._plain -= 1
        while self._queued and self._plain < PLAIN_CALLS_MAX:
            first, _ = self._queued.popitem(last=False)
            if monotonic() >= last_begin(first.begun, first.deadline):
                self.withdraw(first)
            self._start(first)

    def _drop(self, call: SingleCall[Any]) -> None:
        self._queued.pop(call, None)
        if call in self._futures and self._cancels < CANCELS_MAX:
            self._cancels += self._futures[call].cancel()
