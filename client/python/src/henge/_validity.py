"""The time within which a node must begin the first attempt of a replacing write (P51).

A replacing write overwrites all values of its key, so a late attempt could undo newer writes. After a lost connection
the retry has to wait until that time is over, so the time should be short. A node that would begin later refuses the
write, which costs a retry. The figures follow client/src/calls/replace_validity.h, except that they allow for this
SDK's longer time to send a call.
"""

SMOOTHING = 8  # A new answer has a weight of 1/SMOOTHING in the moving average.
USUAL_ANSWERS = 4
SHORTEST_S = 0.02
PER_CALL_AHEAD_S = 0.001
PER_BYTE_S = 1e-6
LONGEST_S = 0.5


class ReplaceValidity:
    """Estimates, for one connection, how long a node may take to begin a write that overwrites all values of a key.

    It needs no lock, since a wrong estimate costs only a retry or a longer wait.
    """

    def __init__(self) -> None:
        self._usual = 0.0

    def note_answer(self, took: float) -> None:
        self._usual += (took - self._usual) / SMOOTHING if self._usual else took

    def seconds_for(self, size: int, calls_ahead: int) -> float:
        if not self._usual:
            return LONGEST_S
        waiting = max(SHORTEST_S, USUAL_ANSWERS * self._usual, PER_CALL_AHEAD_S * calls_ahead)
        return min(waiting + PER_BYTE_S * size, LONGEST_S)
