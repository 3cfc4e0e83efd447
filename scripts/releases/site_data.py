"""Two sites of a pinned release. Each has stopped with writes in its journal that the other one lacks.

West has taken two homes by force. East knows that of the bucket `jobs`, and still takes itself for the home of `web`.
"""

import contextlib
import os
import signal
from collections.abc import Iterator

from perf import processes

from .nodes import Nodes
from .redis_data import Command, expiring_counters, record, run

NAMES = ("east", "west")
WEB, JOBS, TABLETS = 0, 1, 2  # databases


@contextlib.contextmanager
def two_sites(programs: str, folder: str, host: str = "127.0.0.1") -> Iterator[tuple[Nodes, Nodes]]:
    """One node each, not started yet. They find each other whatever addresses their data knows."""
    links = [f"{host}:{port}" for port in processes.free_ports(2)]
    east, west = (Nodes(programs, os.path.join(folder, name), 1, host, token=name, all_ports=True) for name in NAMES)
    east.flags = [f"--site-listen={links[0]}", f"--site-dial=west={links[1]}"]
    west.flags = [f"--site-listen={links[1]}", f"--site-dial=east={links[0]}"]
    with east, west:
        yield east, west


def write_at(site: Nodes, name: str) -> None:
    site.henge("put", "-b", "carts", name, f"of {name}")
    run(site, [("INCRBY", "counter", 10), ("SADD", "members", *(f"{name}{i}" for i in range(150))),
               ("SET", f"{name}:text", name), ("DEL", f"{name}:deleted"), *expiring_counters("limits"),
               ("ZADD", "best", "GT", len(name) + NAMES.index(name), "ada"), ("RPUSH", "queue", name),
               ("SELECT", TABLETS), *(("INCR", f"spread:{i}") for i in range(8))])


def share_buckets(east: Nodes, west: Nodes) -> None:
    east.henge("site", "init", "east", "--address", east.flags[0].removeprefix("--site-listen="))
    east.henge("site", "add", "west", "--at", west.endpoints)
    # This works once the sites have told each other their release, and so use its formats.
    tablets = f"bucket create tablets --kind typed --tablets 3 --redis-db {TABLETS} --shared".split()
    east.wait_until(lambda: east.attempt(*tablets).returncode == 0, "the level of the sites")
    east.henge("bucket", "create", "web", "--kind", "typed", "--redis-db", str(WEB), "--shared")
    east.henge("bucket", "create", "jobs", "--kind", "typed", "--redis-db", str(JOBS), "--shared", "--writers", "home")
    east.henge("bucket", "create", "carts", "--shared")


def fail_over(east: Nodes, west: Nodes) -> None:
    """East is lost with writes to `jobs` that it has not shipped. West goes on as the home, and east returns."""
    take = ("XREADGROUP", "GROUP", "workers", "ada", "COUNT", 1, "STREAMS", "events", ">")
    run(east, [("SELECT", JOBS), ("RPUSH", "waiting", *range(5)),
               ("XGROUP", "CREATE", "events", "workers", 0, "MKSTREAM"), ("XADD", "events", "1-1", "at", "both"),
               *expiring_counters("limits")])
    east.henge("site", "wait")
    west.stop("n1")
    run(east, [("SELECT", JOBS), ("LMOVE", "waiting", "active", "LEFT", "RIGHT"), ("RPUSH", "waiting", "east"),
               ("XADD", "events", "2-1", "at", "east"), *expiring_counters("limits")])
    east.stop("n1")
    west.start()
    west.henge("bucket", "home", "jobs", "west", "--force")
    run(west, [("SELECT", JOBS), ("LPOP", "waiting", 2), ("RPUSH", "waiting", "west"),
               ("XADD", "events", "3-1", "at", "west"), take, *expiring_counters("limits")])
    east.start()
    meet(east, west)


def meet(*sites: Nodes) -> None:
    """Waits until each has the writes of the other."""
    for site in sites:
        site.henge("site", "wait")


def write_sites(east: Nodes, west: Nodes) -> None:
    for site in (east, west):
        site.start()
        site.converge()
    share_buckets(east, west)
    run(east, [("MSET", "counter", 1, "east:deleted", "old", "west:deleted", "old"), *expiring_counters("limits"),
               ("RPUSH", "queue", "first", "second")])
    fail_over(east, west)
    east.stop("n1")
    west.henge("bucket", "home", "web", "west", "--force")
    write_at(west, "west")
    run(west, [("LPOP", "queue")])
    west.stop("n1")
    east.start()
    write_at(east, "east")
    # The kill comes before the entry that would apply this batch, so the store holds it as a pending one.
    with east.redis() as connection:
        connection.call("MSET", "pending:a", 1, "pending:b", 2)
        east.stop("n1", signal.SIGKILL)


def read_after_meeting(east: Nodes, west: Nodes) -> list[tuple[Command, str]]:
    """Starts the sites, which changes their stores. Returns reads, and the replies of both once they have met."""
    limits: list[Command] = [("HMGET", "limits", "m0", "m1"), ("HPEXPIRETIME", "limits", "FIELDS", 2, "m0", "m1")]
    reads: list[Command] = [
        ("SELECT", WEB), *limits, ("ZSCORE", "best", "ada"), ("LRANGE", "queue", 0, -1),
        ("SORT_RO", "members", "ALPHA"),
        ("SELECT", JOBS), *limits, ("LRANGE", "waiting", 0, -1), ("LRANGE", "active", 0, -1),
        ("XRANGE", "events", "-", "+"), ("XPENDING", "events", "workers"),
        ("SELECT", TABLETS), *(("GET", f"spread:{i}") for i in range(8))]
    east.start()
    west.start()
    run(east, [("GET", "pending:b")])
    meet(east, west)
    replies = record(east, reads)
    if record(west, reads) != replies:
        raise processes.Failure("the sites differ after they have met")
    return replies
