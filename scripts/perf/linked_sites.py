"""Two sites of three nodes, 80 ms apart. Each site has one core, and this process shares the first site's core."""

import contextlib
import os
from collections.abc import Iterator, Sequence

from . import proc
from .delay_proxy import DelayProxy
from .redis_clusters import HengeRedisCluster

DELAY_S = 0.08
WAIT_S = 600


class Site(HengeRedisCluster):
    def __init__(self, folder: str, build: str, name: str, dial: str, launcher: Sequence[str] = ()) -> None:
        self.name = name
        HengeRedisCluster.__init__(self, folder, build)
        self.launcher = list(launcher)
        self._dial = dial
        self.port = 0  # The Redis port of the node that runs the shared database's commands (its sequencer).

    def _command(self, i: int) -> list[str]:
        return [*HengeRedisCluster._command(self, i), "--site-listen=127.0.0.1:0", f"--site-dial={self._dial}"]

    def order(self, line: str) -> None:
        HengeRedisCluster.run(self, ["--timeout", f"{WAIT_S}s", *line.split()], WAIT_S)

    def pin(self, core: int) -> None:
        for pid in self.pids:
            for thread in os.listdir(f"/proc/{pid}/task"):
                with contextlib.suppress(ProcessLookupError):
                    os.sched_setaffinity(int(thread), {core})

    def total(self, metric: str) -> float:
        return float(sum(HengeRedisCluster.figure(self, i, metric) or 0.0 for i in range(self.size)))

    def cpu_s(self) -> float:
        return float(sum(map(proc.cpu_s, self.pids)))


@contextlib.contextmanager
def linked_sites(folder: str, build: str,
                 launcher: Sequence[str] = ()) -> Iterator[tuple[Site, Site, list[DelayProxy]]]:
    cores = sorted(os.sched_getaffinity(0))
    with contextlib.ExitStack() as stack:
        proxies = [stack.enter_context(DelayProxy(DELAY_S)) for _ in range(2)]
        east = stack.enter_context(Site(folder, build, "east", f"west={proxies[1].address}", launcher))
        west = stack.enter_context(Site(folder, build, "west", f"east={proxies[0].address}", launcher))
        for site, proxy, core in (east, proxies[0], cores[0]), (west, proxies[1], cores[-1]):
            proxy.lead_to(int(site.address_of(0, "site").split(":")[1]))
            proxy.pin(cores[-1])
            site.pin(core)
        os.sched_setaffinity(0, {cores[0]})
        east.order(f"site init east --address {proxies[0].address}")
        for line in ("redis-0 --kind typed --redis-db 0 --shared", "redis-1 --kind typed --redis-db 1",
                     "shared --shared"):
            east.order(f"bucket create {line}")
        east.order(f"site add west --at {west.endpoints} --address {proxies[1].address}")
        for site in east, west:
            site.port = site.redis_ports[site.sequencer()]
        yield east, west, proxies
