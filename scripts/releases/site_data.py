"""Two sites of a pinned release. Each has stopped with writes in its journal that the other one lacks."""

import contextlib
import os
import signal
from collections.abc import Iterator

from perf import processes

from .nodes import Nodes
from .redis_data import run

NAMES = ("east", "west")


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
               ("SET", f"{name}:text", name), ("DEL", f"{name}:deleted")])


def write_sites(east: Nodes, west: Nodes) -> None:
    for site in (east, west):
        site.start()
        site.converge()
    east.henge("site", "init", "east", "--address", east.flags[0].removeprefix("--site-listen="))
    east.henge("site", "add", "west", "--at", west.endpoints)
    east.henge("bucket", "create", "web", "--kind", "typed", "--redis-db", "0", "--shared")
    east.henge("bucket", "create", "carts", "--shared")
    run(east, [("MSET", "counter", 1, "east:deleted", "old", "west:deleted", "old")])
    east.henge("site", "wait")
    east.stop("n1")
    write_at(west, "west")
    west.stop("n1")
    east.start()
    write_at(east, "east")
    # The kill comes before the entry that would apply this batch, so the store holds it as a pending one.
    with east.redis() as connection:
        connection.call("MSET", "pending:a", 1, "pending:b", 2)
        east.stop("n1", signal.SIGKILL)
