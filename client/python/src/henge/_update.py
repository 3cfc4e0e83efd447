"""update(): sends the reads and writes that an UpdatePlan decides on."""

from time import monotonic
from typing import Unpack

from . import _checks
from ._errors import Code, Error, NotApplied, Unavailable
from ._request import Request, read_of
from ._results import Receipt
from ._retry import ATTEMPT_MIN_S
from ._scope import Options, Scope
from ._steps import Steps, sleep
from ._update_plan import Function, Resolver, UpdatePlan, Write
from .v1 import client_pb2 as pb

ROUND_PAUSE_S, ROUND_PAUSE_MAX_S = 0.001, 0.02


def update(scope: Scope, key: _checks.Key, function: Function, resolver: Resolver | None = None, *,
           ttl: _checks.Seconds | None = None, **options: Unpack[Options]) -> Steps[Receipt]:
    """Reads the key, and writes what `function` returns for it: bytes, henge.DELETE or henge.KEEP.

    If somebody else writes in between, the update starts again. `resolver` first merges concurrent values, and must
    keep the changes of all of them. The value keeps its expiry, unless `ttl` is given. docs/guide/python.md says how
    often a change can take effect.
    """
    scope, raw, ttl_ms = scope.using(options), _checks.key(key), _checks.ttl_ms(ttl)
    deadline = yield from scope.begin()
    strict, ring = scope.is_strict(), scope.cluster.ring
    plan = UpdatePlan(function, resolver, ttl_ms, strict, ring.leases if strict else ring.replacing_writes)
    rounds = 0
    while (receipt := (yield from _round(scope, deadline, raw, plan))) is None:
        rounds += 1
        yield sleep(scope.cluster.random.random() * min(rounds * ROUND_PAUSE_S, ROUND_PAUSE_MAX_S))
        if deadline - monotonic() < ATTEMPT_MIN_S:
            return plan.on_error(Unavailable(f"other writers came between {rounds} times: give the update a longer "
                                             "timeout", Code.DEADLINE_EXCEEDED))
    return receipt


def _round(scope: Scope, deadline: float, key: bytes, plan: UpdatePlan) -> Steps[Receipt | None]:
    high, low = plan.sought
    try:
        reply = yield from Request(scope, deadline, pb.OP_GET, key, op_id_high=high, op_id_low=low).send()
    except Error as error:
        return plan.on_error(error)
    try:
        write = plan.on_read(read_of(key, reply), reply.own, monotonic())
    except NotApplied as error:  # The function's result is refused, but an earlier write may have been applied.
        return plan.on_error(error)
    if not isinstance(write, Write):
        return write
    high, low = plan.superseded
    request = Request(scope, deadline, pb.OP_DELETE if write.value is None else pb.OP_PUT, key, if_unchanged=True,
                      supersedes_high=high, supersedes_low=low, **vars(write))
    try:
        result: Receipt | Error = yield from request.write()
    except Error as error:
        result = error
    op = request.message.op_id_high, request.message.op_id_low
    return plan.on_written(write, op, result, request.attempts.count > 1, monotonic(), request.may_redo)
