"""Reports the progress of a long task, in whole lines that also suit a log."""

import sys
import threading
import time
from collections.abc import Callable

PAUSE_S = 30
# The time left is shown only once this fraction of the work is done. An earlier estimate would be a guess.
ESTIMATE_FROM = 0.04


def duration(seconds: float) -> str:
    return f"{seconds:.0f} s" if seconds < 180 else f"{seconds / 60:.0f} min"


class Progress:
    """Prints a progress line twice a minute during a with block.

    Each of `steps` is a name, which may repeat, and a relative duration. `at_once` is the number of steps that run in
    parallel. `spent_s` returns the seconds that the finished steps have taken together.
    """

    def __init__(self, noun: str, steps: list[tuple[str, float]], at_once: int, spent_s: Callable[[], float]) -> None:
        self._noun = noun
        self._at_once = at_once
        self._spent_s = spent_s
        self._steps = steps
        self._costs = dict(steps)
        self._done: list[float] = []
        self._begun = time.monotonic()
        self._ended = threading.Event()
        self._reporter = threading.Thread(target=self._report)

    def __enter__(self) -> "Progress":
        self._reporter.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._reporter.join()

    def finish(self, step: str) -> None:
        if step in self._costs:
            self._done.append(self._costs[step])

    def line(self, elapsed_s: float) -> str:
        text = f"  {len(self._done)} of {len(self._steps)} {self._noun} after {duration(elapsed_s)}"
        part = min(1.0, sum(self._done) / (sum(cost for _, cost in self._steps) or 1))
        if part < ESTIMATE_FROM:
            return text
        # Extrapolate from the finished steps, and subtract the time that the running steps have already had. Subtract
        # at most half of the estimate.
        spent_s = self._spent_s() / self._at_once
        open_s = spent_s * (1 - part) / part
        return f"{text}, about {duration(max(open_s - max(elapsed_s - spent_s, 0), open_s / 2))} left"

    def _report(self) -> None:
        while not self._ended.wait(PAUSE_S):
            print(self.line(time.monotonic() - self._begun), file=sys.stderr, flush=True)
