"""The cluster, bucket, quorum and timeout of a call. Immutable."""

import dataclasses
from collections.abc import Mapping
from contextlib import AbstractContextManager
from time import monotonic
from typing import Any, TypedDict

from . import _checks
from ._cluster import Cluster
from ._errors import Code, InvalidArgument
from ._results import Bucket
from ._running import Call, Caller, Underway, hooked
from ._steps import Steps

REPLICAS_MAX = 255
DATABASES = 16
OTHER_SITES_MAX = 4
NEW_BUCKET_ATTEMPTS = 6


class Options(TypedDict, total=False):
    """The keyword arguments that every call takes."""

    bucket: str
    timeout: _checks.Seconds  # The time for the call, including all retries.
    quorum: int | None  # The number of replicas that must take part. None selects the bucket's quorum.
    strict: bool  # If true, only owners of the key count towards the quorum.
    redis_db: int  # The database for Redis commands that name no bucket.
    sites: int  # The number of other sites that a write waits for. Receipt.sites tells how many sites have the write.


@dataclasses.dataclass(frozen=True)
class Scope:
    cluster: Cluster
    keepalive: object  # The connections close once no scope refers to this object.
    timeout: float = 5
    bucket: str = ""
    quorum: int | None = None
    strict: bool = False
    redis_db: int = 0
    sites: int = 0

    def using(self, options: Options) -> "Scope":
        if not options:
            return self
        if unknown := options.keys() - Options.__optional_keys__:
            raise TypeError(f"unexpected keyword argument {min(unknown)!r}")
        quorum = options.get("quorum", self.quorum)
        return Scope(self.cluster, self.keepalive,
                     _checks.seconds(options.get("timeout", self.timeout), "timeout", may_be_zero=False),
                     _checks.bucket(options["bucket"]) if "bucket" in options else self.bucket,
                     None if quorum is None else _checks.integer(quorum, "quorum", 1, REPLICAS_MAX),
                     bool(options.get("strict", self.strict)),
                     _checks.integer(options.get("redis_db", self.redis_db), "redis_db", 0, DATABASES - 1),
                     _checks.integer(options.get("sites", self.sites), "sites", 0, OTHER_SITES_MAX))

    def call(self, operation: str | None, caller: Caller, options: Mapping[str, Any]) -> AbstractContextManager[None]:
        """Returns the with block around a call of the program. The hook sees the call if it has an `operation`."""
        underway = Underway(self.cluster.running, caller, is_refusable=operation != "unlock")
        if (hook := self.cluster.settings.hook) is None or operation is None:
            return underway
        bucket = options.get("bucket", self.bucket)
        if not bucket and operation in ("execute", "get_or_compute"):
            database = options.get("redis_db", self.redis_db)
            bucket = self.cluster.ring.databases.get(database, f"redis-{database}")
        return hooked(hook, Call(operation, str(bucket or "default")), underway)

    def begin(self) -> Steps[float]:
        """Connects if necessary, and returns the deadline of a call that begins now."""
        deadline = monotonic() + self.timeout
        yield from self.cluster.connect(deadline)
        return deadline

    def refuse_sites(self, what: str) -> None:
        """Rejects `sites` for a call that returns no Receipt. Only a Receipt shows how many sites have a write."""
        if self.sites:
            raise InvalidArgument(f"{what} can't wait for other sites: give sites=0, or use WAITSITES on a Redis port")

    def bucket_name(self) -> str:
        return self.bucket or "default"

    def bucket_of_commands(self) -> str:
        return self.bucket or self.cluster.ring.databases.get(self.redis_db, f"redis-{self.redis_db}")

    def known_bucket(self) -> Bucket | None:
        return self.cluster.ring.buckets.get(self.bucket_name())

    def is_strict(self) -> bool:
        bucket = self.known_bucket()
        return self.strict or (bucket is not None and bucket.mode == "strict")

    def code_without_version(self, code: int, attempts: int) -> int:
        """Turns NOT_FOUND for a bucket that the client knows into UNAVAILABLE, during the first attempts.

        This replaces Cluster.code_of_refusal() for replies without a cluster state version, whose node may just not
        have heard of a new bucket yet.
        """
        may_be_new = code == Code.NOT_FOUND and self.known_bucket() is not None
        return Code.UNAVAILABLE if may_be_new and attempts < NEW_BUCKET_ATTEMPTS else code
