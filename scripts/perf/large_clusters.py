"""Nodes with little memory and much data, and the clients that check it."""

import contextlib
import json
import os
import pathlib
import subprocess
import threading
import time
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from . import clusters, processes

MIB = 1 << 20
GIB = 1 << 30
GROUPS = pathlib.Path("/sys/fs/cgroup")
SIZE_LOOK_S = 0.5


class MemoryGroup:
    """A control group that bounds the memory of a process, with its page cache. Making one needs root."""

    def __init__(self, name: str, memory_bytes: int) -> None:
        is_unified = (GROUPS / "cgroup.controllers").exists()
        self._path = (GROUPS if is_unified else self._own_group()) / name
        self._events = self._path / ("memory.events" if is_unified else "memory.oom_control")
        try:
            self._path.mkdir()
            (self._path / ("memory.max" if is_unified else "memory.limit_in_bytes")).write_text(str(memory_bytes))
        except OSError as error:
            self.remove()
            raise processes.Failure(f"can't limit the memory of a node: {error}. Run this as root, outside a "
                                    "container") from error

    @staticmethod
    def _own_group() -> pathlib.Path:
        lines = pathlib.Path("/proc/self/cgroup").read_text().splitlines()
        own = next((line.split(":", 2)[2] for line in lines if ":memory:" in line), "")
        return GROUPS / "memory" / own.strip("/")

    def launcher(self) -> list[str]:
        return ["sh", "-c", 'echo 0 > "$0" && exec "$@"', str(self._path / "cgroup.procs")]

    def kills(self) -> int:
        """How many processes the system has killed for their memory."""
        return int(dict(line.split() for line in self._events.read_text().splitlines()).get("oom_kill", 0))

    def remove(self) -> None:
        with contextlib.suppress(OSError):
            self._path.rmdir()


class DiskUse(NamedTuple):
    read_bytes: int = 0
    written_bytes: int = 0


def _disk_use_of(pid: int) -> DiskUse:
    fields = dict(line.split(": ") for line in pathlib.Path(f"/proc/{pid}/io").read_text().splitlines())
    return DiskUse(int(fields["read_bytes"]), int(fields["write_bytes"]))


class SmallMemoryCluster(clusters.HengeCluster):
    """Each node runs in a MemoryGroup of its own."""

    def __init__(self, folder: str, build: str, size: int, memory_bytes: int, settings: Sequence[str] = ()) -> None:
        super().__init__(folder, build, size=size, settings=settings)  # type: ignore[no-untyped-call]
        self._memory_bytes = memory_bytes
        self._groups: dict[int, MemoryGroup] = {}
        self._use_of_killed: list[DiskUse] = []

    def __exit__(self, *error: object) -> None:
        super().__exit__(*error)  # type: ignore[no-untyped-call]
        for group in self._groups.values():
            group.remove()

    def start(self, i: int) -> None:
        if i not in self._groups:
            self._groups[i] = MemoryGroup(f"henge-{os.getpid()}-n{i + 1}", self._memory_bytes)
        self.launcher = self._groups[i].launcher()
        super().start(i)  # type: ignore[no-untyped-call]

    def kill(self, i: int) -> None:
        self._use_of_killed.append(_disk_use_of(self.nodes[i].pid))
        super().kill(i)  # type: ignore[no-untyped-call]

    def check(self) -> None:
        if any(group.kills() for group in self._groups.values()):
            raise processes.Failure("a node was killed for its memory")
        super().check()  # type: ignore[no-untyped-call]

    def disk_use(self) -> DiskUse:
        """Of all nodes since the start, past the page cache."""
        running = [_disk_use_of(node.pid) for node in self.nodes if node.poll() is None]
        return DiskUse(*map(sum, zip(*running, *self._use_of_killed, strict=True)))

    def total(self, name: str) -> float:
        """The sum of a metric over all nodes."""
        return float(sum(self.figure(i, name) or 0 for i in range(self.size)))

    def directory_bytes(self) -> int:
        return sum(self.disk_bytes(i) for i in range(self.size))

    def move_to_new_node(self, timeout_s: float) -> None:
        """Starts one more node, and waits until it has its share."""
        self.join()
        self.await_that("a plan for the new node", lambda: self.run(["cluster", "plan"], 60)["copies_planned"] > 0, 60)
        plan = self.run(["cluster", "plan"], 60)["plan"]
        self.run(["--timeout", f"{timeout_s:.0f}s", "cluster", "commit", str(plan), "--wait"], timeout_s)

    @contextlib.contextmanager
    def directory_sizes(self) -> Iterator[list[int]]:
        """Yields a list that gets directory_bytes() twice a second."""
        sizes = [self.directory_bytes()]
        ended = threading.Event()

        def look() -> None:
            while not ended.wait(SIZE_LOOK_S):
                sizes.append(self.directory_bytes())

        looker = threading.Thread(target=look)
        looker.start()
        try:
            yield sizes
        finally:
            ended.set()
            looker.join()


class CheckedLoad:
    """A context manager: the clients of henge-large-load. A request that fails or reads a wrong value is a Failure."""

    def __init__(self, cluster: SmallMemoryCluster, build: str, keys: int, value_bytes: int, is_json: bool) -> None:
        self._cluster = cluster
        self._child = subprocess.Popen(
            [processes.need_binary("henge-large-load", build), f"--endpoints={cluster.endpoints}", f"--keys={keys}",
             f"--value-size={value_bytes}", *(["--json-values"] if is_json else [])],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=processes.environment())

    def __enter__(self) -> "CheckedLoad":
        return self

    def __exit__(self, *_: object) -> None:
        self._child.kill()
        self._child.wait()

    def do(self, *words: object) -> dict[str, Any]:
        """Returns the answer to a command, with the seconds that it took."""
        assert self._child.stdin is not None and self._child.stdout is not None
        begun = time.monotonic()
        print(*words, file=self._child.stdin, flush=True)
        line = self._child.stdout.readline()
        self._cluster.check()
        if not line:
            raise processes.Failure(f"henge-large-load ended with status {self._child.wait()}")
        answer: dict[str, Any] = json.loads(line)
        if answer["failures"]:
            raise processes.Failure(f"{words[0]}: {answer['failures']} requests failed: {answer['first_failure']}")
        return answer | {"seconds": time.monotonic() - begun}
