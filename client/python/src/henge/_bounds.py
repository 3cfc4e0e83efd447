"""The limits on retries and on calls in flight, which all calls of a client share. Thread-safe."""

import collections
import threading
from time import monotonic

from ._errors import Code, Unavailable
from ._steps import Slot, Steps

RETRY_TOKENS = 500
RETRY_COST = 14
TOKENS_PER_S = 250  # The retry quota also refills with time, so that retries never stop for good.
LATE_SHARE = 0.2
UNUSED_TURN_S = 0.01


def last_begin(begun: float, deadline: float) -> float:
    """Returns until when a call may wait for its turn. A later attempt would likely end with an unknown outcome."""
    return deadline - LATE_SHARE * (deadline - begun)


class RetryQuota:
    """A token bucket that keeps retries from adding to an overload.

    When most calls fail, the tokens run out, and retries wait for new ones.
    """

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._tokens, self._counted_at = float(RETRY_TOKENS), monotonic()

    def take(self, now: float) -> bool:
        with self._lock:
            self.refund(max(now - self._counted_at, 0) * TOKENS_PER_S)
            self._counted_at = now
            if self._tokens < RETRY_COST:
                return False
            self._tokens -= RETRY_COST
            return True

    def refund(self, tokens: float) -> None:
        if self._tokens < RETRY_TOKENS:
            with self._lock:
                self._tokens = min(self._tokens + tokens, RETRY_TOKENS)


class InFlight:
    """Limits the number and the bytes of the calls in flight. Calls beyond the limits wait for their turn.

    A call of any size is admitted if no other call is in flight. An event loop resumes no task until it has begun all
    tasks of a burst. So with `serves_loops` the reader of the replies ends turns, and a new call may take one that lies
    unused. Threads need neither, and thousands of them would keep that reader waiting for the lock.
    """

    def __init__(self, calls_max: int, bytes_max: int, serves_loops: bool) -> None:
        self.serves_loops = serves_loops
        self._calls_max, self._bytes_max = calls_max, bytes_max
        self._lock = threading.RLock()
        self._sizes: dict[object, int] = {}  # The size of each call in flight, in bytes.
        self._bytes = 0
        # The waiting calls, oldest first. A plain dict gets slow when many of its first entries are removed.
        self._waiting: collections.OrderedDict[object, tuple[int, Slot[bool]]] = collections.OrderedDict()
        # The calls that have got a turn and have not run since, each with the time of that grant, oldest first.
        self._unused: collections.OrderedDict[object, float] = collections.OrderedDict()

    def _admit(self, call: object, size: int) -> bool:
        if self._sizes and (len(self._sizes) >= self._calls_max or self._bytes + size > self._bytes_max):
            return False
        self._sizes[call] = size
        self._bytes += size
        return True

    def _queue(self, call: object, size: int) -> Slot[bool]:
        turn: Slot[bool] = Slot()
        self._waiting[call] = size, turn
        return turn

    def _revoke_unused_turn(self) -> bool:
        if not self._unused or monotonic() < next(iter(self._unused.values())) + UNUSED_TURN_S:
            return False
        self._bytes -= self._sizes.pop(self._unused.popitem(last=False)[0], 0)
        return True

    def enter(self, call: object, size: int, deadline: float) -> Steps[None]:
        """Waits until the call is admitted. The caller must call leave() afterwards, even if this method raises."""
        with self._lock:
            if not self._waiting and self._admit(call, size):
                return
            if self.serves_loops and self._revoke_unused_turn() and self._admit(call, size):
                return
            turn = self._queue(call, size)
        until = last_begin(monotonic(), deadline)
        while monotonic() < until:
            if turn.value and not self.serves_loops:
                return
            if turn.value:
                with self._lock:
                    if self._unused.pop(call, None) is not None or self._admit(call, size):
                        return
                    turn = self._queue(call, size)
                    self._waiting.move_to_end(call, last=False)
            yield turn, until
        raise Unavailable(f"the call didn't get its turn in time, with {len(self._sizes):,} calls of {self._bytes:,} "
                          "bytes in flight: start fewer at once, give a longer timeout, or raise in_flight_max or "
                          "in_flight_bytes_max", Code.RESOURCE_EXHAUSTED)

    def leave(self, call: object) -> None:
        turns = []
        with self._lock:
            self._bytes -= self._sizes.pop(call, 0)
            self._waiting.pop(call, None)
            self._unused.pop(call, None)
            while self._waiting and self._admit(first := next(iter(self._waiting)), self._waiting[first][0]):
                turns.append(self._waiting.pop(first)[1])
                self._unused[first] = monotonic()
        for turn in turns:
            turn.fill(True)
