"""The exceptions. A write that fails raises NotApplied or OutcomeUnknown."""

import enum
from typing import Any


class Code(enum.IntEnum):
    """The status codes of google.rpc.Code. docs/reference/errors.md explains each."""

    OK = 0
    CANCELLED = 1
    UNKNOWN = 2
    INVALID_ARGUMENT = 3
    DEADLINE_EXCEEDED = 4
    NOT_FOUND = 5
    ALREADY_EXISTS = 6
    PERMISSION_DENIED = 7
    RESOURCE_EXHAUSTED = 8
    FAILED_PRECONDITION = 9
    ABORTED = 10
    OUT_OF_RANGE = 11
    UNIMPLEMENTED = 12
    INTERNAL = 13
    UNAVAILABLE = 14
    DATA_LOSS = 15
    UNAUTHENTICATED = 16

    @classmethod
    def _missing_(cls, value: object) -> "Code":
        return cls.UNKNOWN


# After an error with one of these codes, the same call may succeed a moment later.
TRANSIENT = frozenset({Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.RESOURCE_EXHAUSTED})
# With these codes a node refuses the credentials of a connection.
DENIALS = frozenset({Code.UNAUTHENTICATED, Code.PERMISSION_DENIED})


class Error(Exception):
    """The base of all errors of Henge."""

    code = Code.FAILED_PRECONDITION
    failed_item: int | None = None  # Of transact(): the index of the item that has caused the refusal, if one has.
    # Of count_range() and delete_range(): the number of keys so far, and the cursor with which the same call goes on.
    count = 0
    cursor = b""

    def __init__(self, message: str, code: int | None = None) -> None:
        super().__init__(message)
        if code is not None:
            self.code = Code(code)


class OutcomeUnknown(Error):
    """The write may have taken effect, or may yet. Read the key to find out."""


class NotApplied(Error):
    """The call has changed nothing, and never will."""


class Unavailable(NotApplied):
    """The cluster could not serve the call within its timeout, or is out of capacity."""

    code = Code.UNAVAILABLE


class InvalidArgument(NotApplied, ValueError):
    """An argument is out of range, or doesn't fit the bucket."""

    code = Code.INVALID_ARGUMENT


class NotFound(NotApplied):
    """The bucket doesn't exist, or the key to touch has no value."""


class AlreadyExists(NotApplied):
    """A bucket with this name already exists."""


class AccessDenied(NotApplied):
    """The nodes don't know this client, or the client lacks the role for the call."""


class ConditionFailed(NotApplied):
    """The key has changed. In a linearizable bucket, `value` and `version` hold the key's current state."""

    code = Code.ABORTED
    value: bytes | None = None
    version = 0


class LockHeld(ConditionFailed):
    """Another client has the lock, and the wait is over."""


class Undecodable(NotApplied):
    """The codec can't read a stored value. `__cause__` is the codec's exception."""

    code = Code.INVALID_ARGUMENT


class Closed(NotApplied):
    """The client was closed."""

    code = Code.CANCELLED


class Forked(NotApplied):
    """This process was forked while a client was connected."""


class WrongCluster(NotApplied):
    """An endpoint belongs to another cluster."""


class BatchError(Error):
    """Some keys of a batch have failed. `results` has the result or the error of each key."""

    def __init__(self, message: str, code: int | None = None, results: dict[Any, Any] | None = None) -> None:
        super().__init__(message, code)
        self.results = results or {}


class Conflict(Error):
    """One value was asked for, and the key has several."""


class LockLost(Error):
    """The lock ended before its release. Another client may have had it meanwhile."""


class CommandError(Error):
    """A Redis command has answered with an error, such as WRONGTYPE."""


def refusal(code: int, message: str) -> NotApplied:
    kinds: dict[int, type[NotApplied]] = {
        **dict.fromkeys(TRANSIENT, Unavailable), Code.CANCELLED: Closed, Code.INVALID_ARGUMENT: InvalidArgument,
        Code.OUT_OF_RANGE: InvalidArgument, Code.NOT_FOUND: NotFound, Code.ALREADY_EXISTS: AlreadyExists,
        Code.PERMISSION_DENIED: AccessDenied, Code.UNAUTHENTICATED: AccessDenied, Code.ABORTED: ConditionFailed}
    return kinds.get(code, NotApplied)(message, code)
