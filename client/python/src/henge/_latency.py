"""The recent latency of one kind of call at one node, and whether calls should prefer another node for it (P61).

The rules are those of the C++ SDK's RecentLatency. Pure.
"""

WINDOW_S, WINDOW_ANSWERS_MIN = 0.4, 2  # a window ends once it has both
MARGIN_S = 0.005
USUAL_PARTS, OUTLIER_FACTOR = 8, 4  # an answer is one part of the usual time, and at most so many times that time
MEMORY_S = 60.0  # a node that has not answered for so long may have become quick
CALLS_PER_TRIAL, LATENCIES_PER_TRIAL, TRIAL_PAUSE_MAX_S = 32, 10, 2.0


class RecentLatency:
    """The shortest of the last one or two windows, so a slow key doesn't count, and one quick answer clears a node.

    Threads share it without a lock: a lost update only sends a call to another node.
    """

    def __init__(self) -> None:
        self.latency = 0.0  # until the first window has ended
        self._usual = 0.0  # a moving average
        self._previous_min = self._window_min = self._window_began = 0.0
        self._window_answers = 0
        self._answered_at = self._tried_at = float("-inf")
        self._avoided = 0  # calls since the last trial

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
        """Whether no node can be much quicker."""
        return self.latency <= MARGIN_S

    def is_much_slower_than(self, other: "RecentLatency", now: float) -> bool:
        """The other's usual time counts, as the few trials of an avoided node seldom match its shortest.

        A node of which nothing recent is known counts as quick, so that calls find out.
        """
        usual = max(other._usual, other.latency)  # the average lags behind when all nodes become slow
        return self.latency > 2 * (usual if now - other._answered_at < MEMORY_S else 0) + MARGIN_S

    def take_trial(self, now: float) -> bool:
        """Counts a call that would avoid this node. True: it goes here, to find out whether the node is quick again."""
        self._avoided += 1
        pause = min(LATENCIES_PER_TRIAL * self.latency, TRIAL_PAUSE_MAX_S)
        if self._avoided < CALLS_PER_TRIAL or now - self._tried_at < pause:
            return False
        self._avoided, self._tried_at = 0, now
        return True
