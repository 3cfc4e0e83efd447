"""Redis commands, through Kv.Execute.

The client doesn't know which commands write. So after an unanswered attempt it marks the next attempt as a retry. A
node runs a retry only if the command is a read.
"""

import contextlib
import logging
from collections.abc import Iterable, Mapping, Sequence
from time import monotonic
from typing import Any, TypeVar, Unpack

from . import _checks
from ._errors import DENIALS, Code, CommandError, ConditionFailed, Error, InvalidArgument, NotApplied, OutcomeUnknown
from ._link import Link
from ._node import Node
from ._results import Replies
from ._retry import Attempts, Cause, Failure, budget_us, refused
from ._running import CLOSED
from ._scope import Options, Scope
from ._single_calls import Kind, SingleCall
from ._steps import LOOK_S, Interrupted, Slot, Steps, any_of
from .v1 import client_pb2 as pb

Word = _checks.Key | int | float
K = TypeVar("K", bound=_checks.Key)

REQUEST_BYTES_MAX = (10 << 20) - 1024  # The rest of what a node takes is left for the fields of each attempt.
ENDLESS_S = 365 * 86_400.0
PROBE_S = 0.1
# A call waits for the end of its blocking command until the node has been silent for LEAVE_S. Thousands that end at
# once take longer than that.
LEAVE_S, LEAVE_MAX_S = 1.0, 10.0
LEAVE_PAUSE_S = 0.005
_TIMEOUT_PLACES = {b"blpop": -1, b"brpop": -1, b"blmove": -1, b"brpoplpush": -1, b"bzpopmin": -1, b"bzpopmax": -1,
                   b"blmpop": 1, b"bzmpop": 1}


def _word(word: Word) -> bytes:
    if isinstance(word, bool) or not isinstance(word, Word):
        raise TypeError(f"a word of a command must be str, bytes or a number, not {type(word).__name__}")
    return word.encode() if isinstance(word, str) else bytes(word) if isinstance(word, _checks.Bytes) else (
        b"%d" % word if isinstance(word, int) else repr(float(word)).encode())


def _value(of: pb.CommandValue) -> Any:
    elements = [_value(element) for element in of.elements]
    match of.kind:
        case of.KIND_STRING:
            return of.text
        case of.KIND_STATUS:
            return of.text.decode(errors="replace")
        case of.KIND_ERROR:
            return CommandError(of.text.decode(errors="replace"))
        case of.KIND_INTEGER:
            return of.integer
        case of.KIND_BOOLEAN:
            return bool(of.integer)
        case of.KIND_NUMBER:
            return int(of.text) if of.text.lstrip(b"-").isdigit() and abs(int(of.text)) > 2**53 else float(of.text)
        case of.KIND_ARRAY:
            return elements
        case of.KIND_MAP:
            return dict(zip(elements[::2], elements[1::2], strict=True))
    return None


def wait_of(words: Sequence[bytes]) -> float:
    """Returns for how many seconds the command may block, or 0 if it doesn't block."""
    name = words[0].lower()
    place, unit, at = _TIMEOUT_PLACES.get(name), 1.0, 1
    while name in (b"xread", b"xreadgroup") and at < len(words) and (option := words[at].lower()) != b"streams":
        if option == b"block":
            place, unit = at + 1, 0.001
        at += {b"noack": 1, b"group": 3}.get(option, 2)
    try:
        seconds = 0 if place is None else float(words[place]) * unit or ENDLESS_S
    except (IndexError, ValueError):
        return 0  # The node will report the malformed timeout.
    return min(seconds, ENDLESS_S) if seconds > 0 else 0


def _undoing(words: Sequence[bytes], result: Any) -> list[Word]:
    """Returns the command that puts back what a blocking command has popped.

    Returns an empty list for moves and stream reads, whose items stay in the cluster.
    """
    name = words[0].lower()
    if not isinstance(result, list) or not name.startswith(b"b"):
        return []
    key, *popped = result
    if name in (b"bzpopmin", b"bzpopmax", b"bzmpop"):
        pairs = popped[0] if name == b"bzmpop" else [popped]
        return [b"ZADD", key, b"NX", *(word for member, score in pairs for word in (score, member))]
    if name == b"blmpop":
        return [b"LPUSH" if words[3 + int(words[2])].lower() == b"left" else b"RPUSH", key, *reversed(popped[0])]
    return [b"LPUSH" if name == b"blpop" else b"RPUSH", key, *popped]


def _await_answer(call: SingleCall[pb.ExecuteReply], link: Link, begun: float) -> Steps[None]:
    while call.slot.value is None:
        until = min(max(begun, link.calls.answered_at) + LEAVE_S, begun + LEAVE_MAX_S)
        if monotonic() >= until:
            return
        yield any_of([call.slot]), until


def _ask_to_end(link: Link, request: pb.ExecuteRequest, begun: float,
                beside: SingleCall[pb.ExecuteReply] | None) -> Steps[int]:
    """Sends a request with `ends_wait`, and returns the code of its answer."""
    with link.begin(SingleCall(Kind.URGENT, "Kv/Execute", request, pb.ExecuteReply, LEAVE_MAX_S, beside)) as call:
        yield from _await_answer(call, link, begun)
        return link.calls.give_up(call).code


class _Round:
    """The attempts to run the commands that have no result yet. Only the first of these commands can block."""

    def __init__(self, scope: Scope, request: pb.ExecuteRequest, calls: contextlib.ExitStack) -> None:
        self._scope, self._cluster, self._request, self._calls = scope, scope.cluster, request, calls
        words, ring = request.commands[0].words, scope.cluster.ring
        # Most commands name their key first. A wrong guess only makes the node forward the command.
        self._owners = ring.owners(scope.bucket or ring.databases.get(scope.redis_db, ""), b"".join(words[1:2]))
        self._wait = 0 if request.transaction else wait_of(words)
        self._attempts = Attempts(monotonic() + scope.timeout, scope.cluster.quota)
        request.wait_id = scope.cluster.random.getrandbits(64) if self._wait else 0
        self._open: dict[SingleCall[pb.ExecuteReply], tuple[Node, Link]] = {}
        self._closing: Slot[bool] = Slot()  # A close of the client ends only a blocking command.
        self._lost: Failure | None = None
        self._writes = False

    def run(self) -> Steps[pb.ExecuteReply]:
        try:
            # A blocking command doesn't count towards the limit on calls in flight. Otherwise blocked commands could
            # keep out the push that they wait for.
            if self._wait:
                self._closing = self._calls.enter_context(self._cluster.running.until_close())
            else:
                yield from self._cluster.in_flight.enter(self, self._request.ByteSize(), self._attempts.deadline)
            return (yield from self._attempt())
        except Interrupted:
            if self._request.wait_id:
                yield from self._end_wait()
                for call in self._open:
                    if isinstance(reply := call.slot.value, pb.ExecuteReply) and reply.results:
                        yield from self._give_back(_value(reply.results[0]))
            raise
        finally:
            self._cluster.in_flight.leave(self)

    def _end_wait(self) -> Steps[None]:
        """Ends the blocking command at the node, so that it pops nothing that is pushed later.

        Cancelling the gRPC call would not tell whether the command has already popped an item.
        """
        begun, request = monotonic(), pb.ExecuteRequest(wait_id=self._request.wait_id, ends_wait=True)
        for call, (node, link) in self._open.items():
            link.calls.withdraw(call)
            code: int = Code.NOT_FOUND
            # NOT_FOUND means that the request has reached the node before the blocking command did, or after its end.
            while code == Code.NOT_FOUND and call.slot.value is None and monotonic() < begun + LEAVE_MAX_S:
                if (code := (yield from _ask_to_end(link, request, begun, call))) == Code.NOT_FOUND:
                    yield any_of([call.slot]), monotonic() + LEAVE_PAUSE_S
            if code in DENIALS:  # The command may have outlasted the token of its connection.
                yield from node.weigh_denial(link, refused(code, ""), begun + LEAVE_MAX_S, set())
                if (newer := node.link) and newer is not link:
                    code = yield from _ask_to_end(newer, request, monotonic(), None)
            if code == Code.OK:
                yield from _await_answer(call, link, monotonic())

    def _give_back(self, result: Any) -> Steps[None]:
        if words := _undoing(self._request.commands[0].words, result):
            try:
                yield from execute(self._scope, *words)
            except Error as error:
                self._cluster.log.write(logging.ERROR, "an interrupted pop in the bucket %s has taken an item, and "
                                        "can't put it back: %s", self._scope.bucket_of_commands(), error.code.name)

    def _attempt(self) -> Steps[pb.ExecuteReply]:
        while True:
            if self._closing.value and not self._open:
                raise self._attempts.error(Failure(Cause.UNSENT, Code.CANCELLED, CLOSED))
            choice = yield from self._choose()
            if choice:
                self._send(*choice)
            answer = (yield from self._collect()) if self._open else self._cluster.why_none(self._attempts.begun)
            if isinstance(answer, pb.ExecuteReply):
                self._attempts.succeed()
                return answer
            if answer and self._writes and self._lost:
                raise self._attempts.error(self._lost)
            if answer:
                yield from self._attempts.retry(answer)

    def _choose(self) -> Steps[tuple[Node, Link] | None]:
        """Chooses a node.

        A node that is suspected to be down is probed first, because an unanswered write has an unknown outcome.
        """
        probed: list[Node] = []
        while True:
            choice = self._cluster.choose(self._owners, self._attempts.tried)
            if not choice or not choice[0].health.suspect or choice[0] in probed:
                return choice
            time = PROBE_S + choice[0].health.round_trip()
            answer = yield from choice[1].ask(Kind.READ, "Kv/Execute", pb.ExecuteRequest(), pb.ExecuteReply, time)
            if not isinstance(answer, Failure):
                choice[0].health.note_served()
                return choice
            probed.append(choice[0])

    def _send(self, node: Node, link: Link) -> None:
        time = self._attempts.deadline - monotonic() + self._wait
        self._attempts.round_trip = round_trip = node.health.round_trip()
        self._request.retry, self._request.budget_us = bool(self._open or self._lost), budget_us(time, round_trip)
        kind = Kind.BLOCKING if self._request.wait_id else Kind.WRITE
        call = SingleCall(kind, "Kv/Execute", self._request, pb.ExecuteReply, time)
        self._open[self._calls.enter_context(link.begin(call))] = node, link
        if self._attempts.slow and kind is not Kind.BLOCKING:
            self._calls.enter_context(link.patient(self._attempts.stretched(self._cluster.failover_timeout)))

    def _collect(self) -> Steps[pb.ExecuteReply | Failure | None]:
        """Waits for a reply, and returns it. Returns the last failure once no attempt is in flight.

        Returns None if the node is silent and the caller should ask another node meanwhile.
        """
        timeout = self._attempts.stretched(self._cluster.failover_timeout)
        while True:
            begun, end = monotonic(), self._attempts.deadline + self._wait
            slots: list[Slot[Any]] = [self._closing, *(call.slot for call in self._open)]
            yield any_of(slots), min(begun + max(timeout, min(self._wait, LOOK_S)), end)
            waited = min(monotonic() - begun, self._wait)
            self._wait -= waited
            self._attempts.deadline += waited
            if is_closing := bool(self._closing.value):
                yield from self._end_wait()
            ended = [call for call in self._open if call.slot.value is not None or is_closing or monotonic() >= end]
            for call in ended:
                node, link = self._open.pop(call)
                answer = self._judge(node, link.calls.give_up(call))
                if isinstance(answer, pb.ExecuteReply):
                    return answer
                if not self._open and is_closing:
                    return Failure(Cause.UNSENT, Code.CANCELLED, CLOSED)
                if not self._open:
                    return (yield from node.weigh_denial(link, answer, self._attempts.deadline, self._attempts.denied))
            if not (ended or waited or self._writes) and self._leaves_silent_node(timeout):
                self._attempts.slow += 1
                return None

    def _leaves_silent_node(self, timeout: float) -> bool:
        call, (node, link) = next(reversed(self._open.items()))
        if link.is_superseded:
            return True
        link.note_no_answer(call.begun)
        node.health.note_silence(timeout)
        return self._cluster.has_other(node)

    def _judge(self, node: Node, answer: pb.ExecuteReply | Failure) -> pb.ExecuteReply | Failure:
        if isinstance(answer, Failure):
            if answer.may_have_run:
                self._lost, self._attempts.doubt = answer, answer.message
            return answer
        node.health.note_served()
        self._cluster.note_version(node, answer.state_version)
        if not answer.code:
            return answer
        # A command whose wait was ended has taken nothing.
        is_ended = answer.code == Code.CANCELLED and self._closing.value
        if answer.outcome != pb.OUTCOME_NOT_APPLIED and not is_ended:
            raise OutcomeUnknown(answer.message, answer.code)
        self._writes |= answer.code == Code.ABORTED
        code = Code.UNAVAILABLE if answer.code == Code.ABORTED else answer.code
        return refused(self._cluster.code_of_refusal(code, answer.state_version), answer.message)


def _run(scope: Scope, commands: Iterable[Sequence[Word]], request: pb.ExecuteRequest) -> Steps[Replies]:
    scope.refuse_sites("Redis commands")
    request.bucket, request.redis_db = scope.bucket, 0 if scope.bucket else scope.redis_db
    for command in commands:
        _checks.several(command, "each command")
        if not request.commands.add(words=[_word(word) for word in command]).words:
            raise InvalidArgument("a command is empty: give its name and its arguments")
    if request.ByteSize() > REQUEST_BYTES_MAX:
        raise InvalidArgument(f"the commands have {request.ByteSize():,} bytes: send less than 10 MiB at once")
    yield from scope.begin()
    replies = Replies()
    while request.commands:
        try:
            with contextlib.ExitStack() as calls:
                reply = yield from _Round(scope, request, calls).run()
        except NotApplied as error:
            if replies:
                raise OutcomeUnknown(f"only the first {len(replies)} commands have run: {error}", error.code) from None
            raise
        if not reply.results:
            raise OutcomeUnknown("the node has answered without a result", Code.INTERNAL)
        replies.extend(map(_value, reply.results))
        replies.exclusive &= reply.exclusive
        del request.commands[:None if request.transaction else len(reply.results)]
    return replies


def execute(scope: Scope, *words: Word, **options: Unpack[Options]) -> Steps[Any]:
    """Runs one Redis command, and returns its RESP3 result. The time that it blocks is added to the timeout."""
    result = (yield from _run(scope.using(options), [words], pb.ExecuteRequest()))[0]
    if isinstance(result, CommandError):
        raise result
    return result


def _checked(replies: Replies, check: bool) -> Replies:
    for place, reply in enumerate(replies if check else (), 1):
        if isinstance(reply, CommandError):
            raise CommandError(f"{reply} (command {place} of {len(replies)}; the others have run)")
    return replies


def pipeline(scope: Scope, commands: Iterable[Sequence[Word]], *, check: bool = True,
             **options: Unpack[Options]) -> Steps[Replies]:
    """Runs Redis commands in one round trip. With check=False, a command's error is returned as its result."""
    return _checked((yield from _run(scope.using(options), commands, pb.ExecuteRequest())), check)


def transaction(scope: Scope, commands: Iterable[Sequence[Word]], *, watched: Mapping[K, int] | None = None,
                check: bool = True, **options: Unpack[Options]) -> Steps[Replies]:
    """Runs Redis commands between MULTI and EXEC, and returns their results as pipeline() does.

    `watched` maps keys to the results of execute("WATCH", key). Raises ConditionFailed if one of these keys has changed
    since.
    """
    request = pb.ExecuteRequest(transaction=True)
    for key, version in (watched or {}).items():
        request.watched.add(key=_checks.key(key, may_be_empty=True), version=version)
    replies = yield from _run(scope.using(options), commands, request)
    results = replies.pop() if replies else []
    if results is None:
        raise ConditionFailed("a watched key has changed: read it again")
    if isinstance(results, CommandError):
        raise results
    replies.extend(results)
    return _checked(replies, check)
