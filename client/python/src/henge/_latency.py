"""The recent latency of one kind of call at one node, and whether such calls should prefer another node (P61).

The rules are those of RecentLatency in the C++ SDK. This module does no I/O and reads no clock.
"""

WINDOW_S, WINDOW_ANSWERS_MIN = 0.4, 2  # A measuring window ends once it has lasted this long and has this many answers.
MARGIN_S = 0.005
# An answer has a weight of 1/USUAL_PARTS in the moving average, and is capped at OUTLIER_FACTOR times that average.
USUAL_PARTS, OUTLIER_FACTOR = 8, 4
MEMORY_S = 60.0  # Measurements expire after this time, because the node may have become quick.
CALLS_PER_TRIAL, LATENCIES_PER_TRIAL, TRIAL_PAUSE_MAX_S = 32, 10, 2.0


class RecentLatency:
    """Tracks the shortest answer time of a node in the last one or two time windows.

    With the minimum, one slow key doesn't make a node look slow, and one quick answer makes the node count as quick
    again. Threads share this object without a lock: a lost update only sends a call to another node.
    """

    def __init__(self) -> None:
        self.latency = 0.0  # In seconds. It is 0 until the first window has ended.
        self._usual = 0.0  # The moving average of the answer times.
        self._previous_min = self._window_min = self._window_began = 0.0
        self._window_answers = 0
        self._answered_at = self._tried_at = float("-inf")
        self._avoided = 0  # The number of calls that have avoided this node since its last trial call.

    def note_answer(self, took: float, now: float) -> None:
        usual = self._usual
        self._usual = usual + (min(took, OUTLIER_FACTOR * usual + MARGIN_S) - usual) / USUAL_PARTS if usual else took
        if not self._window_answers:
            self._window_began, self._window_min = now - took, took
        self._window_min = min(self._window_min, took)
        self._window_answers += 1
        if self._window_answers >= WINDOW_ANSWERS_MIN and now - self._window_began >= WINDOW_S:
            self._previous_min, self._window_answers = self._window_min, 0
        self.latency, self._answered_at = min(self._previous_min, self._window_min), now

    def is_quick(self) -> bool:
        """Returns whether the latency is so low that no other node can be much quicker."""
        return self.latency <= MARGIN_S

    def is_much_slower_than(self, other: "RecentLatency", now: float) -> bool:
        """Returns whether this node's shortest time is more than twice the usual time of `other`, plus a margin.

        The usual time is the moving average. The shortest time of `other` would be an unfair measure: an avoided node
        gets only a few trial calls, which seldom match the best of many. A node without recent answers counts as quick,
        so that calls go there and measure it.
        """
        usual = max(other._usual, other.latency)  # The average lags behind when all nodes become slow.
        return self.latency > 2 * (usual if now - other._answered_at < MEMORY_S else 0) + MARGIN_S

    def take_trial(self, now: float) -> bool:
        """Counts a call that would avoid this node for being slow.

        Returns True if the call should go here anyway, to measure the node again.
        """
        self._avoided += 1
        pause = min(LATENCIES_PER_TRIAL * self.latency, TRIAL_PAUSE_MAX_S)
        if self._avoided < CALLS_PER_TRIAL or now - self._tried_at < pause:
            return False
        self._avoided, self._tried_at = 0, now
        return True
