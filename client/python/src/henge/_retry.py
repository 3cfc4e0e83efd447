"""Whether and when a call tries again. The rules are those of docs/reference/other-languages.md."""

import enum
import random
from dataclasses import dataclass
from time import monotonic

from ._bounds import RETRY_COST, RetryQuota
from ._errors import TRANSIENT, Code, Error, OutcomeUnknown, refusal
from ._steps import Steps, sleep

BACKOFF_FIRST_S = 0.025
# No attempt starts with less time than this, because it would likely time out and leave a write's outcome unknown.
ATTEMPT_MIN_S = 0.02
RETURN_MAX_S = 0.05
BUSY_PAUSE_S = 0.02
QUOTA_PAUSE_S = 0.05
REFUSALS_BEFORE_PAUSE = 3
FULL_DISKS_MAX = 3
DOUBLINGS_MAX = 10


class Cause(enum.Enum):
    UNSENT = enum.auto()  # No node is connected.
    REFUSED = enum.auto()  # The node did nothing.
    FAILED = enum.auto()  # The node tried and failed.
    LOST = enum.auto()  # The connection broke.
    SILENT = enum.auto()  # No answer came in time.


@dataclass(frozen=True)
class Failure:
    """Why one attempt has failed."""

    cause: Cause
    code: int
    message: str
    retry_after: float = 0
    # For this many seconds the node may still begin the write, which could then overwrite later writes (P8).
    valid_for: float = 0
    is_local_denial: bool = False  # True for a denial by one node, while other nodes may still admit the client.
    may_pass: bool = False  # True for a denial while the credentials can't be read, or some node can't be asked.

    @property
    def may_have_run(self) -> bool:
        return self.cause not in (Cause.UNSENT, Cause.REFUSED)


def refused(code: int, message: str) -> Failure:
    """Returns the failure for a refusal whose type of reply can't ask for a pause (it has no field retry_after_ms)."""
    return Failure(Cause.REFUSED, code, message, BUSY_PAUSE_S if code == Code.RESOURCE_EXHAUSTED else 0)


def budget_us(left: float, round_trip: float = 0) -> int:
    """Returns the timeout to give the node, in microseconds: `left` seconds, less an allowance for the round trip."""
    left -= min(round_trip, left / 2)
    return max(int((left - min(left / 10, RETURN_MAX_S)) * 1e6), 1)


def pause_after(failure: Failure, attempts: int, left: float, jitter: float) -> float | None:
    """Returns the pause before the next attempt, or None if the call must end. `jitter` is uniform from 0 to 1."""
    if failure.is_local_denial:
        return 0 if left >= ATTEMPT_MIN_S else None
    disk_full = failure.code == Code.RESOURCE_EXHAUSTED and not failure.retry_after
    if failure.code not in TRANSIENT or (disk_full and attempts >= FULL_DISKS_MAX):
        return None
    if failure.code == Code.DEADLINE_EXCEEDED and left < RETURN_MAX_S:
        return None
    longest = {Cause.UNSENT: 0.1, Cause.REFUSED: 0 if attempts < REFUSALS_BEFORE_PAUSE else 0.25, Cause.FAILED: 1,
               Cause.LOST: 0 if attempts == 1 else 1, Cause.SILENT: 0}[failure.cause]
    backoff = jitter * min(BACKOFF_FIRST_S * (1 << min(attempts - 1, DOUBLINGS_MAX)), longest)
    pause = max(min(max(backoff, failure.retry_after), left / 2), failure.valid_for)
    return pause if left - pause >= ATTEMPT_MIN_S else None


class Attempts:
    """The attempts of one call so far. Decides whether and when the call tries again."""

    count = 1
    tokens = 0  # The quota tokens that the last attempt has cost.
    slow = 0  # The number of attempts that have timed out.
    doubt: str | None = None  # Why a write may have been applied, or None.
    round_trip = 0.0  # The round trip to the node of the last attempt, in seconds.
    # If true, a call fails only once its lost attempt can no longer begin, and so can't undo the caller's next write.
    outlasts_lost_attempt = False
    _answer = ""  # The message of the last node that has answered.

    def __init__(self, deadline: float, quota: RetryQuota) -> None:
        self.begun, self.deadline, self._quota = monotonic(), deadline, quota
        self.tried: list[str] = []  # The addresses that the call has tried, in order.
        self.denied: set[str] = set()  # Those that have denied the client.

    def stretched(self, timeout: float) -> float:
        return timeout * (1 << min(self.slow, DOUBLINGS_MAX))

    def retry(self, failure: Failure) -> Steps[None]:
        """Pauses before the next attempt, or raises the error of the call."""
        deadline = self.deadline
        if failure.cause in (Cause.REFUSED, Cause.FAILED):
            # Retry only if there is time for the next attempt's answer (see budget_us). Otherwise the caller would get
            # a timeout in place of this more useful error.
            deadline -= 2 * self.round_trip
            self._answer = failure.message
        # The jitter comes from SystemRandom. The application may have given the global generator the same seed in all
        # its processes, which would then retry in step.
        pause = pause_after(failure, self.count, deadline - monotonic(), random.SystemRandom().random())
        if pause is None:
            if self.outlasts_lost_attempt and failure.valid_for > 0:
                yield sleep(failure.valid_for)
            raise self.error(failure)
        if pause > 0:
            yield sleep(pause)
        # A retry costs tokens only if the failed attempt made the cluster work. The first failover is free.
        is_failover = self.count == 1 and failure.cause in (Cause.LOST, Cause.SILENT)
        is_free = is_failover or not failure.may_have_run or failure.code == Code.RESOURCE_EXHAUSTED
        while not is_free and not self._quota.take(monotonic()):
            pause = QUOTA_PAUSE_S * (0.5 + random.SystemRandom().random())
            if monotonic() + pause + ATTEMPT_MIN_S >= deadline:
                raise self.error(failure)
            yield sleep(pause)
        self.tokens = 0 if is_free else RETRY_COST
        self.count += 1
        self.slow += failure.code == Code.DEADLINE_EXCEEDED

    def succeed(self) -> None:
        self._quota.refund(1 + 2 * self.tokens)

    def error(self, failure: Failure) -> Error:
        message = failure.message
        if failure.cause is Cause.SILENT and self._answer not in ("", self.doubt):
            message += f"; before that: {self._answer}"
        message += f" (tried {self.count} times)" if self.count > 1 else ""
        if self.doubt is None:
            return refusal(failure.code, message)
        before = "" if self.doubt == failure.message else f"{self.doubt}; then: "
        return OutcomeUnknown(f"the write may have been applied: {before}{message}", failure.code)
