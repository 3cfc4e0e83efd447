"""The Redis data that is kept from each release to test upgrades: the commands that write it, and the reads of it.

The reads are stored with the replies of that release, so a later release may add commands and reads here.
"""

import binascii
import re
from collections.abc import Iterator

from perf import processes

from .nodes import Nodes

Command = tuple[object, ...]

# The arguments of `henge bucket create`. Database 0 is not listed, because its first use creates it.
BUCKETS = ("stock --kind typed --mode strict --placement spread --tablets per-slot --redis-db 1",
           "control --kind linearizable --redis-db 2",
           "pages --kind cache --max-memory 1MiB --eviction allkeys-lfu --redis-db 3",
           "converted --kind typed --redis-db 4",
           "split --kind typed --tablets 1 --redis-db 5")
TYPED, LINEARIZABLE, CONVERTED, SPLIT = (0, 1), 2, 4, 5
SWAPPED = (6, 7)  # Like database 0, these databases are created by their first use.
FILLED = (*TYPED, CONVERTED, SPLIT, *SWAPPED)
SPLIT_TABLETS = 4  # The bucket "split" must end up with at least this many tablets.
# These keys lie in the lowest slots of the bucket "split", and together exceed a tablet of 1 MiB.
CROWDED = [key for i in range(1000) if binascii.crc_hqx((key := f"crowded:{i}").encode(), 0) % 16384 < 1000]
RENEWALS = 4
LIBRARY = "#!lua name=pinned\nredis.register_function('read_key', function(keys) return redis.call('GET', keys[1]) end)"
FAR_BIT = 100_000_000  # A bitmap with this bit set is too large for one record, and is stored in pages.
SIZES = {"small": 8, "paged": 150}
PARTED_SIZE = 1100  # An export divides a collection of this size into several lines.
EXPIRES_AT_MS = 4_300_000_000_000
LIFETIME_S = 2_500_000_000
READS: dict[bytes, list[Command]] = {
    b"+none\r\n": [],
    b"+string\r\n": [("GET",)],
    b"+hash\r\n": [("HGETALL",), ("HPEXPIRETIME", "FIELDS", 3, "m0", "m1", "m2")],
    b"+set\r\n": [("SORT", "ALPHA")],
    b"+zset\r\n": [("ZRANGE", 0, -1, "WITHSCORES")],
    b"+list\r\n": [("LRANGE", 0, -1)],
    b"+stream\r\n": [("XRANGE", "-", "+"), ("XPENDING", "workers")],
}


def strings(name: str) -> Iterator[Command]:
    yield "SET", f"{name}:text", b"\x00\xfe\r\n"
    yield "SET", f"{name}:expiring", "lasts", "PXAT", EXPIRES_AT_MS
    yield "SET", f"{name}:expired", "gone", "PX", 1
    yield "SET", f"{name}:deleted", "gone"
    yield "DEL", f"{name}:deleted"
    yield "INCRBY", "counter", 21


def collections(prefix: str, size: int) -> Iterator[Command]:
    members = [f"m{i}" for i in range(size)]
    yield "HSET", f"{prefix}:hash", *(word for i, member in enumerate(members) for word in (member, i))
    yield "HPEXPIREAT", f"{prefix}:hash", EXPIRES_AT_MS, "FIELDS", 1, "m1"
    yield "HPEXPIRE", f"{prefix}:hash", 1, "FIELDS", 1, "m2"
    yield "SADD", f"{prefix}:set", b"\xff", *members
    yield "ZADD", f"{prefix}:zset", *(word for i, member in enumerate(members) for word in (i / 2, member))
    yield "RPUSH", f"{prefix}:list", *members
    yield from (("XADD", f"{prefix}:stream", f"{i + 1}-1", "job", member) for i, member in enumerate(members))
    yield "XGROUP", "CREATE", f"{prefix}:stream", "workers", 0
    yield "XREADGROUP", "GROUP", "workers", "ada", "COUNT", 3, "STREAMS", f"{prefix}:stream", ">"
    for fate in ("expiring", "expired", "deleted", "replaced"):
        yield "SADD", f"{prefix}:{fate}", *members
    yield "PEXPIREAT", f"{prefix}:expiring", EXPIRES_AT_MS
    yield "PEXPIRE", f"{prefix}:expired", 1


def changes(prefix: str, size: int) -> Iterator[Command]:
    """Yields commands that change the last members of each collection. In a large collection, those lie in a page."""
    last, before = f"m{size - 1}", f"m{size - 2}"
    yield "HINCRBY", f"{prefix}:hash", last, 5
    yield "HDEL", f"{prefix}:hash", before
    yield "SREM", f"{prefix}:set", before
    yield "ZINCRBY", f"{prefix}:zset", 5, last
    yield "ZREM", f"{prefix}:zset", before
    yield "LPUSH", f"{prefix}:list", "first"
    yield "LINSERT", f"{prefix}:list", "BEFORE", before, "between"
    yield "RPOP", f"{prefix}:list"
    yield "XACK", f"{prefix}:stream", "workers", "1-1"
    yield "XDEL", f"{prefix}:stream", f"{size}-1"
    yield "DEL", f"{prefix}:deleted"
    yield "SET", f"{prefix}:replaced", "text"


def expiring_counters(key: str, fields: tuple[str, str] = ("m0", "m1")) -> Iterator[Command]:
    """Yields increments of two hash fields that renew the fields' expiry, as a rate limiter does.

    The second field is incremented by fractions.
    """
    for renewal in range(RENEWALS):
        yield "HINCRBY", key, fields[0], 3
        yield "HINCRBYFLOAT", key, fields[1], 0.25
        yield "HEXPIRE", key, LIFETIME_S + renewal, "FIELDS", 2, *fields


def polls(name: str) -> Iterator[Command]:
    """Yields a poll by each of two consumers. Only "ada" ever gets an entry, and only in the early round."""
    if name == "early":
        yield "XADD", "polled", "1-1", "job", "only"
        yield "XGROUP", "CREATE", "polled", "workers", 0
    for consumer in ("ada", "bob"):
        yield "XREADGROUP", "GROUP", "workers", consumer, "STREAMS", "polled", ">"


def typed_keys(name: str) -> Iterator[Command]:
    yield from strings(name)
    yield "SETBIT", f"{name}:bitmap", 77, 1
    yield "PFADD", f"{name}:sparse", "a", "b"
    # Both rounds of writes ("early" and "late") increment the same fields. Between the rounds, the field m2 expires.
    for label, size in SIZES.items():
        key = f"limits:{label}"
        if name == "early":
            yield "HSET", key, *(word for i in range(size) for word in (f"other{i}", i))
        yield from expiring_counters(key)
        yield "HINCRBY", key, "m2", len(name)
        yield "HPEXPIRE", key, 1 if name == "early" else 1000 * LIFETIME_S, "FIELDS", 1, "m2"
    for label, size in SIZES.items():
        yield from collections(f"{name}:{label}", size)
        # Both rounds change the keys of the early round. In the late round, after a restart, a new sequencer does so.
        yield from changes(f"early:{label}", size if name == "early" else size - 2)
    if name == "late":
        yield "PFADD", "dense", *range(3000)
        yield "RPUSH", "parted", *range(PARTED_SIZE)
        yield "SET", "large", "01234567" * 32768


def run(nodes: Nodes, commands: list[Command]) -> list[bytes]:
    """Runs the commands, and returns their replies. Raises if a reply is an error."""
    with nodes.redis() as connection:
        replies = connection.pipeline(commands)
    for command, reply in zip(commands, replies, strict=True):
        if reply.startswith(b"-"):
            raise processes.Failure(f"{command[:3]} has failed: {reply!r}")
    return replies


def create_buckets(nodes: Nodes) -> None:
    for words in BUCKETS:
        nodes.henge("bucket", "create", *words.split())
    run(nodes, [("SET", "counter", 0), ("CONFIG", "SET", "notify-keyspace-events", "Ex")])


def write_round(nodes: Nodes, name: str) -> None:
    """Writes one round of data. `name` is "early" for the first round, and "late" for the round after the restart."""
    for database in FILLED:
        bits = [("SETBIT", "far", FAR_BIT + len(name), 1), ("SETBIT", "far", len(name), 1)]
        run(nodes, [("SELECT", database), *typed_keys(name), *bits, ("APPEND", "numbers", database)])
    run(nodes, list(polls(name)))
    if name == "early":
        run(nodes, [("FUNCTION", "LOAD", LIBRARY)])
        run(nodes, [("SELECT", SPLIT), *(("SET", key, "01234567" * 3000) for key in CROWDED)])
        nodes.henge("bucket", "convert", "converted", "--placement", "spread")
        run(nodes, [("SWAPDB", *SWAPPED)])
    run(nodes, [("SELECT", LINEARIZABLE), *strings(name)])
    nodes.henge("put", "-b", "control", f"{name}:schema", "v1", "--if-absent")
    nodes.henge("put", "-b", "control", f"{name}:schema", "v2", "--if-value", "v1")


def has_uneven_tablets(nodes: Nodes) -> bool:
    """Returns whether a tablet of the bucket "split" has a number of slots that no halving gives."""
    tablets = re.findall(r"(?m)^(\d+)-(\d+) ", nodes.henge("ring", "-b", "split"))
    return any((int(last) - int(first) + 1).bit_count() > 1 for first, last in tablets)


def split_tablets(nodes: Nodes) -> None:
    """Waits until the added shards and the size limit have made the tablets split, and then pauses splits.

    Without the pause, the data would split again on a machine with another number of shards.
    """
    def has_split() -> bool:
        return int(nodes.json("bucket", "show", "split")["tablets"]) >= SPLIT_TABLETS and has_uneven_tablets(nodes)
    nodes.wait_until(has_split, "the splits")
    nodes.henge("cluster", "pause", "--splits")
    nodes.converge()


def record(nodes: Nodes, reads: list[Command]) -> list[tuple[Command, str]]:
    """Runs the reads, and returns each with its reply, decoded as Latin-1."""
    return [(read, reply.decode("latin-1")) for read, reply in zip(reads, run(nodes, reads), strict=True)]


def read_all(nodes: Nodes) -> list[tuple[Command, str]]:
    """Reads each key that was ever written. Returns the read commands with their replies."""
    written = [*typed_keys("early"), *typed_keys("late")]
    keys = sorted({str(command[1]) for command in written if command[0] not in ("XGROUP", "XREADGROUP")})
    reads: list[Command] = []
    for database in FILLED:
        reads += [("SELECT", database), ("FCALL", "read_key", 1, "counter"), ("GET", "numbers")]
        reads += [("STRLEN", "far"), ("BITCOUNT", "far"), ("BITPOS", "far", 1), ("BITPOS", "far", 1, 1)]
        kinds = run(nodes, [("SELECT", database), *(("TYPE", key) for key in keys)])[1:]
        for key, kind in zip(keys, kinds, strict=True):
            reads += [(verb, key, *rest) for verb, *rest in [("TYPE",), ("PEXPIRETIME",), *READS[kind]]]
            if kind == b"+stream\r\n":
                reads.append(("XINFO", "GROUPS", key))
    reads += [("SELECT", SPLIT), *(("STRLEN", key) for key in CROWDED)]
    reads.append(("SELECT", LINEARIZABLE))
    for name in ("early", "late"):
        reads += [("GET", f"{name}:schema"), *(("GET", command[1]) for command in strings(name))]
    return record(nodes, reads)
