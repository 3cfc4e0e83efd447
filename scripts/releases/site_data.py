"""The data of two sites that is kept from each release to test upgrades.

Each site has stopped with writes in its journal that the other site lacks. West has forced itself to be the home (the
site that takes the writes) of two buckets. East knows this for the bucket `jobs`, but still believes that it is the
home of `web`.
"""

import contextlib
import os
import signal
from collections.abc import Iterator

from perf import processes

from .nodes import Nodes
from .redis_data import Command, expiring_counters, record, run

NAMES = ("east", "west")
WEB, JOBS, TABLETS = 0, 1, 2  # The numbers of the Redis databases.


@contextlib.contextmanager
def two_sites(programs: str, folder: str, host: str = "127.0.0.1") -> Iterator[tuple[Nodes, Nodes]]:
    """Yields two sites of one node each, not yet started. Flags override the link addresses stored in their data."""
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
    # Creating this bucket succeeds only once the sites have told each other their release, and so use that release's
    # formats.
    tablets = f"bucket create tablets --kind typed --tablets 3 --redis-db {TABLETS} --shared".split()
    east.wait_until(lambda: east.attempt(*tablets).returncode == 0, "the level of the sites")
    east.henge("bucket", "create", "web", "--kind", "typed", "--redis-db", str(WEB), "--shared")
    east.henge("bucket", "create", "jobs", "--kind", "typed", "--redis-db", str(JOBS), "--shared", "--writers", "home")
    east.henge("bucket", "create", "carts", "--shared")


def fail_over(east: Nodes, west: Nodes) -> None:
    """Stops east with unshipped writes to `jobs`, forces west to be that bucket's home, and brings east back."""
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
    """Waits until each site has the writes of the other site."""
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
    # A replica applies a batch of writes only when the next batch arrives. The kill comes first, so the store keeps
    # this batch as pending.
    with east.redis() as connection:
        connection.call("MSET", "pending:a", 1, "pending:b", 2)
        east.stop("n1", signal.SIGKILL)


def read_after_meeting(east: Nodes, west: Nodes) -> list[tuple[Command, str]]:
    """Starts the sites, which changes their stores, and waits until they have exchanged their writes.

    Returns read commands with their replies, which must be equal at both sites.
    """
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
