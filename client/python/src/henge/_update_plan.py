"""The decisions of update(), without I/O.

All SDKs follow the same rules, because the writers of a key rely on these rules to agree on how to resolve concurrent
versions. client/src/calls/update_plan.h explains the rules.
"""

import dataclasses
import enum
from collections.abc import Callable
from typing import Final

from . import _checks
from ._errors import Code, Error, NotApplied, OutcomeUnknown
from ._results import Read, Receipt

RIVAL_WAIT_S = 0.25  # How long the writer of the newer of two concurrent versions waits for the other writer.
BYSTANDER_WAIT_S = 1.0  # How long a third writer waits for the writers of two concurrent versions to resolve them.


class Action(enum.Enum):
    """What the function of an update may return instead of a new value."""

    DELETE = enum.auto()
    KEEP = enum.auto()


DELETE: Final = Action.DELETE
KEEP: Final = Action.KEEP
Function = Callable[[Read], _checks.Bytes | Action]
Resolver = Callable[[list[bytes]], _checks.Bytes]
OpId = tuple[int, int]
NO_OP = (0, 0)


@dataclasses.dataclass(frozen=True)
class Write:
    value: bytes | None  # None deletes the key.
    context: bytes
    ttl_ms: int | None = None
    expires_at_ms: int = 0


def _only(read: Read, index: int) -> Read:
    return dataclasses.replace(read, values=[read.values[index]], expires_at_ms=read.expires_at_ms[index:index + 1])


class UpdatePlan:
    """Decides the next step of an update after each read and write.

    A step returns a Write to send, the Receipt if the update is over, or None if the key must be read again.
    """

    def __init__(self, function: Function, resolver: Resolver | None, ttl_ms: int | None, strict: bool,
                 leased: bool) -> None:
        self._function, self._resolver, self._ttl_ms = function, resolver, ttl_ms
        self._strict, self._leased = strict, leased
        # The operation id whose value reads look for: that of the write in `_written`, or of a refused write that may
        # still show up.
        self.sought = NO_OP
        # A refused write whose earlier attempt may have made a version. Later writes supersede it, so that it can't
        # turn up after the update has ended.
        self.superseded = NO_OP
        self._written: Receipt | None = None  # The last applied write that had concurrent versions.
        self._context = b""  # The context that the last write was sent with.
        # The context of the concurrent versions for which this update waits, since their writers may still resolve
        # them.
        self._awaited: bytes | None = None
        self._settled_by = self._left_out_after = self._unseen_at = self._last_step_at = 0.0

    def on_read(self, read: Read, own: int, now: float) -> Write | Receipt | None:
        """Decides what follows a read.

        `own` is the position, counted from 1, of this update's own value (see `sought`) among the values read, or 0 if
        that value is absent.
        """
        if not own:
            self._unseen_at = self._last_step_at
        elif not self._written:
            self._note_written(Receipt(self._context, 0, 0, read.facts), self._unseen_at, now)
        self._last_step_at = now
        conflict = len(read.values) > 1
        replaced = self._written is not None and not self._resolver and not own
        if replaced and now >= self._left_out_after:
            raise OutcomeUnknown("others have replaced the concurrent versions of the key, maybe without the change: "
                                 "read the key", Code.ABORTED)
        is_newest = not self._resolver and own == 1 and self._is_sloppy_lease()
        if self._written and (replaced or is_newest or not conflict):
            # Return the read's context only if the key has just this update's value. Otherwise a later write with that
            # context would replace values that the caller has not seen.
            context = read.context if own == 1 and not conflict else self._written.context
            return dataclasses.replace(self._written, context=context, siblings=len(read.values))
        if conflict and self._resolver:
            merged = _checks.data(self._resolver(list(read.values)), "resolver's result")
            return self._decide(dataclasses.replace(read, values=[merged], expires_at_ms=[read.last_expiry_ms]),
                                has_change=self._written is not None)
        if conflict and self._awaits(read, own, now):
            return None
        if not self._written:
            return self._decide(read, has_change=False)
        if self._leased and own == 1:
            return self._decide(_only(read, 0), has_change=True)
        if len(read.values) > 2:
            raise OutcomeUnknown(f"the change is in one of {len(read.values)} concurrent versions: read the key and "
                                 "write what replaces them, or pass a resolver", Code.ABORTED)
        return self._decide(_only(read, 2 - own), has_change=False)

    def _is_sloppy_lease(self) -> bool:
        """Returns whether the last write held the key's lease in sloppy (not strict) mode.

        In that mode, others may still write the key without the lease.
        """
        return self._leased and not self._strict

    def _awaits(self, read: Read, own: int, now: float) -> bool:
        if self._written and (own != 1 or not self._leased):
            return own == 1 and now < self._settled_by
        if read.context != self._awaited:
            self._awaited, self._settled_by = read.context, now + BYSTANDER_WAIT_S
        return self._strict and now < self._settled_by

    def _decide(self, read: Read, has_change: bool) -> Write | Receipt:
        change = read.values[0] if has_change else self._function(read)
        if change is Action.KEEP:
            if not self._written and self.superseded != NO_OP:
                raise OutcomeUnknown("the function now leaves the key as it is, but no answer came to the write of its "
                                     "earlier change, which may still turn up: read the key", Code.ABORTED)
            return self._written or Receipt(read.context, len(read.values), read.version, read.facts, written=False)
        if change is Action.DELETE:
            return Write(None, read.context)
        value = _checks.data(change, "result of an update's function")
        if not read.values or (self._ttl_ms is not None and not has_change):
            return Write(value, read.context, self._ttl_ms)
        return Write(value, read.context, None if read.last_expiry_ms else 0, read.last_expiry_ms)

    def _note_written(self, receipt: Receipt, since: float, now: float) -> None:
        self._written, self._awaited = receipt, None
        self._settled_by = now + RIVAL_WAIT_S
        self._left_out_after = since if self._is_sloppy_lease() else since + BYSTANDER_WAIT_S

    def on_written(self, write: Write, op: OpId, result: Receipt | Error, retried: bool, now: float,
                   may_redo: bool = False) -> Receipt | None:
        begun, self._last_step_at, self._context = self._last_step_at, now, write.context
        is_unwritten = not self._written and self.superseded == NO_OP
        if isinstance(result, Receipt):
            if not self._strict:
                self._leased = result.facts.leased
            if result.siblings <= (write.value is not None):
                return result
            self.sought = op
            self._note_written(result, begun, now)
        elif result.code == Code.ABORTED and may_redo and is_unwritten:
            # A write supersedes only one other, so a second refusal of this kind ends the update as unknown.
            self.superseded, self.sought, self._unseen_at = op, op, begun
        elif isinstance(result, NotApplied) and result.code == Code.ABORTED:
            # Nodes before release 0.7 call a retry "not applied" although an earlier attempt may have made a version.
            if retried and is_unwritten:
                self.sought, self._unseen_at = op, begun
        elif not (isinstance(result, NotApplied) and result.code == Code.OUT_OF_RANGE and write.expires_at_ms):
            return self.on_error(result)
        return None

    def on_error(self, error: Error) -> Receipt:
        if self._written and self._resolver:
            return self._written  # The change is stored, and the next reader merges the versions.
        if self.sought != NO_OP and isinstance(error, NotApplied):
            raise OutcomeUnknown(f"the change may have been made: {error}", error.code)
        raise error
