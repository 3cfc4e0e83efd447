"""The values that calls return."""

from dataclasses import dataclass, field
from typing import Any

from ._errors import Conflict
from .v1 import client_pb2 as pb


@dataclass(slots=True)
class Change:
    """The state of a key. It is false if the key has no value."""

    key: bytes
    values: list[bytes]  # several after concurrent writes, the newest first
    version: int  # in a linearizable bucket, each write to the key makes a greater one

    @property
    def value(self) -> bytes | None:
        """The only value, or None. Raises Conflict rather than drop one of several."""
        if len(self.values) > 1:
            raise Conflict(f"the key {self.key!r} has {len(self.values)} concurrent values: merge .values, give "
                           "update() a resolver, or use a bucket with conflict='lww'")
        return self.values[0] if self.values else None

    def __bool__(self) -> bool:
        return bool(self.values)


@dataclass(slots=True)
class Record(Change):
    context: bytes = field(repr=False)  # for the write that replaces these values
    expires_at_ms: list[int] = field(repr=False)  # of each value, 0 for never; empty if none expires
    read_at_ms: int = field(repr=False)  # by the cluster's clock, if a value expires

    @property
    def last_expiry_ms(self) -> int:
        """When the last value expires; 0 for never."""
        return 0 if 0 in self.expires_at_ms else max(self.expires_at_ms, default=0)

    @property
    def ttl(self) -> float | None:
        """The seconds that the key had left when it was read; None if it doesn't expire."""
        return (self.last_expiry_ms - self.read_at_ms) / 1000 if self.last_expiry_ms else None


@dataclass(slots=True)
class Read(Record):
    """The result of a get."""

    facts: pb.Facts = field(repr=False, compare=False)


@dataclass(slots=True)
class Item(Record):
    """A key of a scan or a range."""

    type: str  # in a typed bucket; only a string has a value
    fields: dict[bytes, bytes]  # of a hash
    members_omitted: bool  # read them with execute()
    cursor: bytes = field(repr=False)  # a scan or range from here repeats the page of this item

    def __bool__(self) -> bool:
        return True


class Page(list[Item]):
    """The keys of one page of a range."""

    def __init__(self, items: list[Item], cursor: bytes, done: bool, facts: pb.Facts) -> None:
        super().__init__(items)
        self.cursor = cursor  # a range from here goes on behind the last item
        self.done = done  # no key follows
        self.facts = facts


@dataclass(slots=True)
class Receipt:
    """The result of a write that the quorum has on disk."""

    context: bytes = field(repr=False)  # for the next write: it covers this one, and no value that was not read
    siblings: int  # the values that the key has now
    version: int
    facts: pb.Facts = field(repr=False, compare=False)
    attempts: int = 1
    blind: bool = False  # no owner was in reach, so that the value replaced only what fallbacks hold
    written: bool = True  # false if the function of an update has returned KEEP

    @property
    def sites(self) -> int:
        """The other sites that have the write, if the call has named `sites`. They may be fewer than it asked for."""
        return self.facts.sites


class Replies(list[Any]):
    """The results of Redis commands. That of a command which has failed is a CommandError."""

    exclusive = True  # false if a node without a majority has answered


@dataclass(frozen=True)
class Leader:
    value: bytes
    token: int


@dataclass(frozen=True)
class Member:
    id: int
    name: str
    address: str
    zone: str


@dataclass(frozen=True)
class Bucket:
    name: str
    kind: str
    conflict: str
    mode: str
    read_quorum: int  # 0 for a majority
    write_quorum: int
    ttl: float | None
    placement: str
    redis_db: int | None
    max_memory: int | None
    eviction: str | None
    tablets: int | None = None  # of a spread bucket; None if it has a partition for each slot
