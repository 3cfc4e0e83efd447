"""The values that calls return."""

from dataclasses import dataclass, field
from typing import Any, ClassVar

from ._errors import Conflict, Error
from .v1 import client_pb2 as pb


@dataclass(slots=True)
class Change:
    """The state of a key. bool() of a Change is False if the key has no value."""

    key: bytes
    values: list[bytes]  # Concurrent writes leave several values, the newest first.
    version: int  # In a linearizable bucket, each write to the key raises the version.

    @property
    def value(self) -> bytes | None:
        """The key's only value, or None if it has none. Raises Conflict if the key has several values."""
        if len(self.values) > 1:
            raise Conflict(f"the key {self.key!r} has {len(self.values)} concurrent values: merge .values, give "
                           "update() a resolver, or use a bucket with conflict='lww'")
        return self.values[0] if self.values else None

    def __bool__(self) -> bool:
        return bool(self.values)


@dataclass(slots=True)
class Record(Change):
    context: bytes = field(repr=False)  # Pass it to the write that replaces these values.
    # When each value expires, or 0 for never. The list is empty if no value expires.
    expires_at_ms: list[int] = field(repr=False)
    read_at_ms: int = field(repr=False)  # The time of the read by the cluster's clock. Set if a value expires.

    @property
    def last_expiry_ms(self) -> int:
        """The time at which the last value expires, or 0 for never."""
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

    keys_only: ClassVar[bool] = False  # True if the item has nothing but its key, its cursor and its facts.
    type: str  # The key's Redis type, in a typed bucket. Keys of types other than string come without a value.
    fields: dict[bytes, bytes]  # The fields, if the key is a hash.
    # True if the collection's members are left out, or the value of a string of over 3 MiB. Read them with execute().
    members_omitted: bool
    cursor: bytes = field(repr=False)  # A scan or range from this cursor repeats the page of this item.
    facts: pb.Facts | None = field(default=None, repr=False, compare=False)  # Those of its page, in a range.

    @property
    def value(self) -> bytes | None:
        """As for a get, and None for a collection. Raises Error for a string that is too long for a scan."""
        if self.members_omitted and self.type == "string":
            raise Error(f"the string {self.key!r} is too long for a scan: test .members_omitted first, and read such a "
                        "string with GETRANGE through execute()")
        return super(Item, self).value  # The short form fails in a dataclass with slots.

    def __bool__(self) -> bool:
        return True


class _NotRead(Error, AttributeError):
    """It is an AttributeError too, because copy and pickle skip only such attributes."""


class KeyItem(Item):
    """A key of a range with `keys_only`. The other fields raise, because empty ones would look like an absent key."""

    __slots__ = ()
    keys_only = True

    def __init__(self, key: bytes, cursor: bytes, facts: pb.Facts) -> None:
        self.key, self.cursor, self.facts = key, cursor, facts

    def __getattr__(self, name: str) -> Any:
        if not hasattr(Item, name):
            raise AttributeError(f"'Item' object has no attribute {name!r}")
        raise _NotRead(f"this item has no .{name}, because its range has read only keys: leave out keys_only, or get "
                       "the key")

    def __eq__(self, other: object) -> bool:
        return isinstance(other, KeyItem) and (self.key, self.cursor) == (other.key, other.cursor)

    def __repr__(self) -> str:
        return f"Item(key={self.key!r}, keys_only=True)"


class Page(list[Item]):
    """The keys of one page of a range or a scan."""

    def __init__(self, items: list[Item], cursor: bytes, done: bool, facts: pb.Facts) -> None:
        super().__init__(items)
        self.cursor = cursor  # A range or scan from this cursor continues after the last item.
        self.done = done  # True on the last page.
        self.facts = facts  # A scan leaves them empty.


@dataclass(slots=True)
class Receipt:
    """The result of a write that the quorum has on disk."""

    # The context for the next write. It covers this write, and no value that the caller has not read.
    context: bytes = field(repr=False)
    siblings: int  # The number of values that the key has after the write.
    version: int
    facts: pb.Facts = field(repr=False, compare=False)
    attempts: int = 1
    # True if no owner was reachable, so the write replaced only the values on the nodes that stand in for the owners.
    blind: bool = False
    written: bool = True  # False if the function of an update has returned KEEP.

    @property
    def sites(self) -> int:
        """The number of other sites that have the write, if the call gave `sites`. It may be less than requested."""
        return self.facts.sites


@dataclass(slots=True)
class Transacted:
    """The result of a transaction. The lists have an entry for each item, in their order."""

    contexts: list[bytes] = field(repr=False)  # Each key's context after the transaction, for a later condition.
    numbers: list[int]  # The sum of each increment, and 0 for the other items.
    facts: pb.Facts = field(repr=False, compare=False)
    attempts: int = 1

    @property
    def sites(self) -> int:
        """As Receipt.sites."""
        return self.facts.sites


class Replies(list[Any]):
    """The results of Redis commands. The result of a failed command is a CommandError."""

    # False if a node has answered without a majority of the owners. The other side of a network split may then have
    # given the same result.
    exclusive = True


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
    read_quorum: int  # 0 means a majority.
    write_quorum: int
    ttl: float | None
    placement: str
    redis_db: int | None
    max_memory: int | None
    eviction: str | None
    # The number of tablets (ranges of hash slots) of a bucket that is spread over the cluster. None if the bucket has a
    # partition for each slot.
    tablets: int | None = None
