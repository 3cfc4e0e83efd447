"""The sites east and west on real nodes, 40 ms apart.

Both sites write database 1. Only the home site writes database 0, which is strict.
"""

import contextlib
import tempfile

from redis_nodes import FixedPortNodes, processes

from perf.delay_proxy import DelayProxy  # isort: skip

WAIT_S = 120
JOBS, WEB = 0, 1


class SiteNodes(FixedPortNodes):
    def __enter__(self):
        self.link_ports = processes.free_ports(self.size)
        self.addresses = ",".join(f"127.0.0.1:{port}" for port in self.link_ports)
        return super().__enter__()

    def _command(self, i):
        return [*super()._command(i), f"--site-listen=127.0.0.1:{self.link_ports[i]}"]

    def order(self, line):
        return self.run([f"--timeout={WAIT_S}s", *line.split()], WAIT_S)


class TwoSites(contextlib.ExitStack):
    """Two linked sites. Unless `direct`, all calls between them pass a proxy to the last node of the other site."""

    def __init__(self, *settings, sizes=(3, 3), direct=False):
        super().__init__()
        with contextlib.ExitStack() as stack:
            self.to_east, self.to_west = (stack.enter_context(DelayProxy(0.02)) for _ in range(2))
            dials = [] if direct else [f"--site-dial=east={self.to_east.address},west={self.to_west.address}"]
            folders = [stack.enter_context(tempfile.TemporaryDirectory(prefix="henge-sites-")) for _ in sizes]
            self.east, self.west = (stack.enter_context(SiteNodes(folder, ("--shards=1", *dials, *settings), size=size))
                                    for folder, size in zip(folders, sizes, strict=True))
            self.to_east.lead_to(self.east.link_ports[-1])
            self.to_west.lead_to(self.west.link_ports[-1])
            self.east.order(f"site init east --address {self.east.addresses}")
            self.east.order(f"bucket create jobs --kind typed --redis-db {JOBS} --mode strict --shared")
            self.east.order(f"bucket create web --kind typed --redis-db {WEB} --shared")
            self.east.order(f"site add west --at {self.west.endpoints} --address {self.west.addresses}")
            self.west.await_state()
            self.push(stack.pop_all())

    def set_cut(self, is_cut):
        for proxy in self.to_east, self.to_west:
            proxy.set_cut(is_cut)

    def settle(self):
        self.set_cut(False)
        for site in self.east, self.west:
            site.order("site wait")

    def lose_east_after(self, passed_bytes):
        """Heals the link, and kills east once `passed_bytes` have crossed it or the backlog is empty.

        Then forces west to be the home of the job database, that is, the site that takes its writes.
        """
        goal = self.to_west.passed_bytes() + passed_bytes
        self.set_cut(False)

        def is_time():
            backlog = ("henge_site_journal_entries", "henge_site_marked_segments")
            return self.to_west.passed_bytes() >= goal or not any(self.east.figure(0, name) for name in backlog)

        self.east.await_that("the catch-up", is_time, WAIT_S, 0.01)
        self.set_cut(True)
        for node in range(self.east.size):
            self.east.kill(node)
        self.west.order("bucket home jobs west --force")
