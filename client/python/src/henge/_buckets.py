"""The calls on buckets and on the ring."""

from time import monotonic
from typing import Literal, TypedDict, Unpack

from . import _checks
from ._cluster import FETCH_S
from ._errors import TRANSIENT, AlreadyExists, Code
from ._results import Bucket, Member
from ._retry import Attempts, Cause, Failure
from ._ring import Ring
from ._scope import Options, Scope
from ._single_calls import Kind
from ._steps import Steps
from .v1 import admin_pb2 as pb

CHANGE_S = 15.0  # The minimum timeout of a bucket change, which has to wait for the votes of the members.


class BucketSettings(TypedDict, total=False):
    """The settings of a bucket. They match the options of `henge bucket set`."""

    mode: Literal["sloppy", "strict"]
    read_quorum: int
    write_quorum: int
    ttl: _checks.Seconds
    redis_db: int
    max_memory: int  # In bytes.
    eviction: str


def _fresh_ring(scope: Scope) -> Steps[Ring]:
    cluster, attempts = scope.cluster, Attempts((yield from scope.begin()), scope.cluster.quota)
    while True:
        if not (choice := cluster.choose((), attempts.tried)):
            yield from attempts.retry(cluster.why_none(attempts.begun))
            continue
        node, link = choice
        answer = yield from node.fetch_ring(link, min(attempts.deadline - monotonic(), FETCH_S), Kind.READ)
        if not isinstance(answer, Failure):
            return cluster.ring
        yield from attempts.retry((yield from node.weigh_denial(link, answer, attempts.deadline, attempts.denied)))


def connect(scope: Scope) -> Steps[str]:
    """Connects now rather than at the first call. Returns the cluster's id."""
    yield from scope.cluster.connect(monotonic() + min(scope.timeout, scope.cluster.settings.dials.connect_timeout))
    return scope.cluster.ring.cluster


def members(scope: Scope) -> Steps[list[Member]]:
    """Returns the nodes of the cluster."""
    return list((yield from _fresh_ring(scope)).members.values())


def owners(scope: Scope, key: _checks.Key, **options: Unpack[Options]) -> Steps[list[Member]]:
    """Returns the owners of the key, in the order in which this client asks them."""
    scope = scope.using(options)
    yield from scope.begin()
    return list(scope.cluster.ring.owners(scope.bucket, _checks.key(key)))


def buckets(scope: Scope) -> Steps[dict[str, Bucket]]:
    """Returns all buckets, by name."""
    return dict((yield from _fresh_ring(scope)).buckets)


def _request(action: pb.BucketAction, name: str, given: BucketSettings) -> pb.ChangeBucketRequest:
    if unknown := given.keys() - BucketSettings.__optional_keys__:
        raise TypeError(f"unexpected keyword argument {min(unknown)!r}")
    memory = _checks.integer(given["max_memory"], "max_memory", 0, 2**63) if "max_memory" in given else None
    return pb.ChangeBucketRequest(
        action=action, name=_checks.bucket(name), mode=given.get("mode"), read_quorum=given.get("read_quorum"),
        write_quorum=given.get("write_quorum"), ttl_ms=_checks.ttl_ms(given.get("ttl")),
        redis_db=given.get("redis_db"), max_memory_bytes=memory, eviction=given.get("eviction"))


def _change(scope: Scope, request: pb.ChangeBucketRequest, exist_ok: bool = False) -> Steps[None]:
    """Sends a bucket change. An attempt with an unknown outcome is repeated only if `exist_ok` makes that safe."""
    cluster = scope.cluster
    attempts = Attempts(max((yield from scope.begin()), monotonic() + CHANGE_S), cluster.quota)
    while True:
        if not (choice := cluster.choose((), attempts.tried)):
            yield from attempts.retry(cluster.why_none(attempts.begun))
            continue
        node, link = choice
        end = yield from link.ask(Kind.WRITE, "Admin/ChangeBucket", request, pb.ChangeBucketReply,
                                  attempts.deadline - monotonic())
        if not end.code or (exist_ok and end.code == Code.ALREADY_EXISTS):
            yield from node.fetch_ring(link, FETCH_S)  # If this fetch fails, the next reply triggers another.
            is_ignored = not isinstance(end, Failure) and not end.code and not end.knows_tablets
            if is_ignored and request.tablets not in ("", "per-slot"):
                raise attempts.error(Failure(Cause.FAILED, Code.UNIMPLEMENTED,
                                             f"the bucket {request.name} was created without tablets, because the node "
                                             "runs an earlier henged: upgrade all nodes, and create it again"))
            return
        failure = end if isinstance(end, Failure) else Failure(Cause.FAILED, end.code, end.message)
        if failure.may_have_run and failure.code in (*TRANSIENT, Code.UNKNOWN):
            attempts.doubt = failure.message
            if not exist_ok:
                raise attempts.error(failure)
        yield from attempts.retry((yield from node.weigh_denial(link, failure, attempts.deadline, attempts.denied)))


def create_bucket(scope: Scope, name: str, *,
                  kind: Literal["versioned", "linearizable", "typed", "cache"] = "versioned",
                  conflict: Literal["siblings", "lww"] | None = None,
                  placement: Literal["together", "spread"] | None = None, exist_ok: bool = False,
                  tablets: int | Literal["auto", "per-slot"] | None = None,
                  **settings: Unpack[BucketSettings]) -> Steps[None]:
    """Creates a bucket.

    With `exist_ok`, an existing bucket with the same name, kind and conflict policy is left unchanged.
    """
    request = _request(pb.BUCKET_ACTION_CREATE, name, settings)
    request.kind, request.placement = kind, placement or ("" if tablets is None else "spread")
    request.tablets = "" if tablets is None else str(tablets)
    request.conflict = conflict or ("siblings" if kind == "versioned" else "none")
    yield from scope.begin()
    if not exist_ok or name not in (yield from buckets(scope)):
        yield from _change(scope, request, exist_ok)
    there = scope.cluster.ring.buckets.get(name)
    if there and (there.kind != kind or (kind == "versioned" and there.conflict != request.conflict)):
        raise AlreadyExists(f"the bucket {name} exists, but is {there.kind} with the conflict policy {there.conflict}: "
                            "choose another name", Code.ALREADY_EXISTS)


def set_bucket(scope: Scope, name: str, **settings: Unpack[BucketSettings]) -> Steps[None]:
    """Changes the given settings of a bucket, and keeps the others."""
    return _change(scope, _request(pb.BUCKET_ACTION_SET, name, settings))


def drop_bucket(scope: Scope, name: str) -> Steps[None]:
    """Drops a bucket with all its keys."""
    return _change(scope, _request(pb.BUCKET_ACTION_DROP, name, {}))
