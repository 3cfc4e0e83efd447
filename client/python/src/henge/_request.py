"""Sends one request to the owners of its key, and retries it."""

import dataclasses
import math
from time import monotonic
from typing import Any

from ._errors import TRANSIENT, Code, ConditionFailed, Error, OutcomeUnknown, refusal
from ._link import Link
from ._node import Node
from ._results import Read, Receipt
from ._retry import Attempts, Cause, Failure, budget_us
from ._scope import Scope
from ._steps import Steps
from ._validity import LONGEST_S
from .v1 import client_pb2 as pb

TRIAL_S = 0.1  # How long a node that is suspected to be down may take to answer, in addition to the round trip.
# The causal context that covers no version, in all SDKs. Before cluster version 0.7 a node returns an empty one
# instead, with which a put would replace all values (P52).
COVERS_NOTHING = b"\0"
PASSED_ON_MAX = 3  # So many nodes may leave a call to the other owners. The next one serves it with those it reaches.
READS = frozenset({pb.OP_GET, pb.OP_GET_MANY, pb.OP_COUNT_RANGE})
# A late attempt of these could undo later writes in any kind of bucket.
UNDOING = frozenset({pb.OP_TOUCH, pb.OP_PERSIST, pb.OP_SET, pb.OP_DELETE_RANGE})
RANGE_STEP_S = 0.25  # A node works so long on one step of a count or a delete of a range.


def is_read(reply: pb.Reply) -> bool:
    """Returns whether the reply to a get shows the key, with or without a value."""
    return not reply.code or (reply.code == Code.NOT_FOUND and reply.outcome != pb.OUTCOME_NOT_APPLIED)


def size_of(item: pb.Item) -> int:
    return len(item.key) + len(item.value) + len(item.if_unchanged)


def read_of(key: bytes, reply: pb.Reply) -> Read:
    return Read(key, reply.values[:], reply.version, reply.context, reply.expires_at_ms[:], reply.now_ms, reply.facts)


def _verdict(reply: pb.Reply) -> Error:
    if reply.outcome != pb.OUTCOME_NOT_APPLIED:
        return OutcomeUnknown(reply.message, reply.code)
    error = refusal(reply.code, reply.message)
    if isinstance(error, ConditionFailed):
        error.value, error.version = next(iter(reply.values), None), reply.version
    return error


class Request:
    gives_way = False  # If true, this read fails at once when no owner is reachable.
    may_redo = False  # Reply.may_redo of the last attempt that has failed.
    failed_item = 0  # Reply.failed_item of the last attempt.
    _passed_on = 0  # The number of attempts with `wants_majority` that a node has refused.

    def __init__(self, scope: Scope, deadline: float, op: pb.Op, key: bytes, **fields: Any) -> None:
        self._scope, self._key, self._writes = scope, key, op not in READS
        self._size = len(key) + len(fields.get("value") or b"") + len(fields.get("context") or b"")
        if "items" in fields:
            self._size += sum(map(size_of, fields["items"]))
        self._frame = pb.ClientFrame()
        self.attempts = Attempts(deadline, scope.cluster.quota)
        self.message = self._frame.requests.add(op=op, key=key, bucket=scope.bucket, quorum=scope.quorum,
                                                mode=int(scope.strict), **fields)
        if self._writes:
            self.message.op_id_high, self.message.op_id_low = divmod(scope.cluster.random.getrandbits(128), 1 << 64)
            if scope.sites and op not in (pb.OP_LOCK, pb.OP_RENEW, pb.OP_UNLOCK):  # A lock never waits for other sites.
                self.message.sites = scope.sites

    def write(self) -> Steps[Receipt]:
        reply = yield from self.send()
        facts, context = reply.facts, reply.context
        if not (context or facts.linearizable or facts.typed):
            context = COVERS_NOTHING
        return Receipt(context, reply.siblings, reply.version, facts, self.attempts.count,
                       blind=self.message.replace and facts.without_owner)

    def send(self) -> Steps[pb.Reply]:
        try:
            # Renewals and unlocks bypass the limit on calls in flight, so that a lock can't expire while its renewal
            # waits behind other calls.
            if self.message.op not in (pb.OP_RENEW, pb.OP_UNLOCK):
                yield from self._scope.cluster.in_flight.enter(self, self._size, self.attempts.deadline)
            return (yield from self._attempt())
        finally:
            self._end_turn()

    def _end_turn(self) -> None:
        self._scope.cluster.in_flight.leave(self)

    def _routed_as(self) -> pb.Request:
        """Returns the request that decides the choice of a node.

        A versioned bucket takes the key's lease for a put of an absent key, as for a put with `if_unchanged`.
        """
        if self.message.op == pb.OP_SET and self.message.condition == pb.CONDITION_ABSENT:
            bucket = self._scope.known_bucket()
            if bucket is None or bucket.kind == "versioned":
                return pb.Request(op=pb.OP_PUT, key=self._key, if_unchanged=True)
        return self.message

    def _attempt(self) -> Steps[pb.Reply]:
        cluster, attempts = self._scope.cluster, self.attempts
        while True:
            self.failed_item, like = 0, self._routed_as()
            attempts.outlasts_lost_attempt = like is not self.message or like.op == pb.OP_DELETE_RANGE
            owners = cluster.ring.owners(self._scope.bucket, self._key)
            choice = cluster.choose(owners, attempts.tried, like)
            # A conditional write may ask all nodes, since it would lose its lease on the wrong side.
            passed_on_max = max(PASSED_ON_MAX, cluster.size() - 1) if like.if_unchanged else PASSED_ON_MAX
            self.message.wants_majority = (self._passed_on < passed_on_max
                                           and cluster.has_untried_owner(owners, attempts.tried))
            answer = (yield from self._ask(*choice, like)) if choice else cluster.why_none(attempts.begun)
            if not isinstance(answer, Failure):
                attempts.succeed()
                return answer
            if self._writes and answer.may_have_run:
                attempts.doubt = answer.message
            yield from attempts.retry(answer)

    def _ask(self, node: Node, link: Link, like: pb.Request) -> Steps[pb.Reply | Failure]:
        cluster, message, deadline, now = self._scope.cluster, self.message, self.attempts.deadline, monotonic()
        if now >= deadline:
            return Failure(Cause.UNSENT, Code.DEADLINE_EXCEEDED, "no time is left for the call: give a longer timeout")
        timeout = cluster.failover_timeout
        self.attempts.round_trip = round_trip = node.health.round_trip()
        timeout = self.attempts.stretched(min(timeout, TRIAL_S + round_trip) if node.health.suspect else timeout)
        # A write that waits for other sites does not fail over, because another node would have to wait just as long.
        due = until = deadline if message.sites else min(now + timeout, deadline)
        if message.op in (pb.OP_COUNT_RANGE, pb.OP_DELETE_RANGE):
            until = min(until + RANGE_STEP_S, deadline)
        message.budget_us, message.asks_others = budget_us(deadline - now, round_trip), cluster.has_other(node)
        if message.replace:
            due = min(due, now + self._validity(link))
        if self._writes:
            message.attempt = self.attempts.count
            message.valid_until_us = max(int(link.node_time(due) * 1e6), 1)
            if self.attempts.doubt is not None:
                message.retry, message.retry_age_us = True, int((due - self.attempts.begun) * 1e6) + 1
        slot, sent = link.send(self._frame, self._end_turn if cluster.in_flight.serves_loops else None), now
        try:
            if self.attempts.slow:
                link.patience_for[self] = timeout
            while slot.value is None and now < until:
                yield slot, until
                if slot.value is None and (now := monotonic()) >= until:
                    if not message.sites:
                        link.note_no_answer(sent)
                    # Keep waiting while the node serves other calls: the node is then healthy, and only this call is
                    # slow.
                    until = min((node.health.served_at if cluster.has_other(node) else now) + timeout, deadline)
        finally:
            # Only the success of the last attempt says that the earlier ones are overruled, so a late reply is dropped.
            link.forget(message.id)
            link.patience_for.pop(self, None)
            if slot.value is None and not message.sites:
                link.note_no_answer(sent)
        answer = slot.value
        if message.replace and not message.sites and isinstance(answer, pb.Reply):
            link.replace_validity.note_answer(monotonic() - sent)
        if answer is None:
            return self._judge_silence(node, timeout, deadline - sent)
        if not isinstance(answer, Failure):
            judged = self._judge(node, answer)
            if isinstance(judged, Failure):
                return (yield from node.weigh_denial(link, judged, deadline, self.attempts.denied))
            if latency := node.health.latency_of(like):
                latency.note_answer((now := monotonic()) - sent, now)
            return judged
        if answer.may_have_run and self._may_undo_later_writes():
            return dataclasses.replace(answer, valid_for=max(due - monotonic(), 0))
        return answer

    def _judge_silence(self, node: Node, timeout: float, time: float) -> Failure:
        """Returns the failure of an unanswered attempt. `time` is the seconds that were left when it was sent."""
        if time < 2 * (round_trip := self.attempts.round_trip):
            return Failure(Cause.SILENT, Code.DEADLINE_EXCEEDED, f"too little time was left for {node.address}, whose "
                           f"answers take {math.ceil(round_trip * 1000)} ms: give the call a longer timeout")
        node.health.note_silence(timeout)
        message, cluster = f"no answer from {node.address} in time", self._scope.cluster
        if missing := cluster.not_connected(cluster.ring.owners(self._scope.bucket, self._key)):
            message += f". It may have waited for {' and '.join(missing)}, to which this client has no connection"
        return Failure(Cause.SILENT, Code.DEADLINE_EXCEEDED, message)

    def _validity(self, link: Link) -> float:
        if self.attempts.count > 1:
            return self.attempts.stretched(LONGEST_S)
        return link.replace_validity.seconds_for(self._size, link.calls_in_flight())

    def _may_undo_later_writes(self) -> bool:
        op, bucket = self.message.op, self._scope.known_bucket()
        if not self._writes or op in (pb.OP_RENEW, pb.OP_UNLOCK):
            return False
        if self.message.replace:
            return True
        return op in UNDOING or bucket is None or bucket.conflict != "siblings"

    def _judge(self, node: Node, reply: pb.Reply) -> pb.Reply | Failure:
        code, not_applied = reply.code, reply.outcome == pb.OUTCOME_NOT_APPLIED
        if not code or (self.message.op == pb.OP_GET and is_read(reply)):
            node.health.note_served()
            return reply
        cluster, facts = self._scope.cluster, reply.facts
        self.failed_item = reply.failed_item
        # A step of a range's delete consists of many writes, so no single answer of a sequencer settles it.
        is_one_write = self._writes and self.message.op != pb.OP_DELETE_RANGE
        if is_one_write and facts.needed and (facts.linearizable or facts.typed):
            node.health.note_served()
            # The node that orders the key's writes (the sequencer) has answered. Its answer also holds for all earlier
            # attempts.
            raise _verdict(reply)
        if is_one_write and code == Code.ABORTED and not_applied:
            raise _verdict(reply)  # The key has changed. This answer also holds for all earlier attempts.
        if self.gives_way and facts.without_owner:
            raise refusal(code, reply.message)
        # If the node asked no replicas for a retry, this attempt did nothing and counts as refused. The node reports an
        # unknown outcome only because an earlier attempt may have been applied.
        refused = (not_applied or (self.message.retry and not facts.needed)) if self._writes else not facts.needed
        self.may_redo = reply.may_redo
        self._passed_on += self.message.wants_majority and refused and code == Code.UNAVAILABLE
        if refused:
            code = cluster.code_of_refusal(code, facts.state_version)
        if refused and reply.busy_key:
            # Another write holds the key's lease. Retry the same node, since any other node would wait for that lease
            # too (P43).
            self.attempts.tried.clear()
            self._passed_on = 0
        elif refused and code in TRANSIENT:
            # The first attempt of a write that replaces all values has so little time that a healthy node may miss the
            # deadline. Such a refusal doesn't count against the node's health.
            if not (self.message.replace and self.attempts.count == 1 and code == Code.DEADLINE_EXCEEDED):
                node.health.note_refusal()
        elif code in TRANSIENT:
            node.health.note_failure(cluster.failover_timeout)
        if refused and code == Code.DATA_LOSS:
            code = Code.UNAVAILABLE  # Only this node's copy is damaged, so another node may succeed.
        return Failure(Cause.REFUSED if refused else Cause.FAILED, code, reply.message, reply.retry_after_ms / 1000)
