"""For how long a node may begin the first attempt of a replacing write (P51).

After a lost connection the retry has to wait that long, so the time should be short. A node that begins later refuses
the write, which costs a retry. The figures are those of client/src/calls/replace_validity.h, but this SDK itself needs
longer to send a call.
"""

SMOOTHING = 8  # a new answer counts for one part in so many
USUAL_ANSWERS = 4
SHORTEST_S = 0.02
PER_CALL_AHEAD_S = 0.001
PER_BYTE_S = 1e-6
LONGEST_S = 0.5


class ReplaceValidity:
    """One for each connection. Threads share it without a lock, since any estimate is safe."""

    def __init__(self) -> None:
        self._usual = 0.0

    def note_answer(self, took: float) -> None:
        self._usual += (took - self._usual) / SMOOTHING if self._usual else took

    def seconds_for(self, size: int, calls_ahead: int) -> float:
        if not self._usual:
            return LONGEST_S
        waiting = max(SHORTEST_S, USUAL_ANSWERS * self._usual, PER_CALL_AHEAD_S * calls_ahead)
        return min(waiting + PER_BYTE_S * size, LONGEST_S)
