"""Fits gRPC, whose state belongs to the whole process, to forks and green threads."""

import functools
import gc
import importlib
import os
import sys
import threading
from time import monotonic, sleep

import grpc

from ._errors import NotApplied

GEVENT_THREADS = 256  # each channel waits in one of gevent's pool, which starts them on demand
END_S = 1.0
END_POLL_S = 0.005
CLOSES_EPOLL_SINCE = (1, 56)

# An older gRPC keeps its epoll set after its last channel. Forked children would share that set, and take each other's
# events. poll() keeps nothing in the kernel. gRPC reads the variable once, at its first use in the process.
if tuple(map(int, grpc.__version__.split(".")[:2])) < CLOSES_EPOLL_SINCE:
    os.environ.setdefault("GRPC_POLL_STRATEGY", "poll")


def _native_threads() -> set[int]:
    """Those that Python has not started, as far as the system tells."""
    try:
        return set(map(int, os.listdir("/proc/self/task"))) - {thread.native_id for thread in threading.enumerate()}
    except OSError:
        return set()


class Forks:
    """gRPC doesn't survive a fork. It ends its threads a moment after its last channel, and can then begin anew."""

    def __init__(self) -> None:
        self.is_doubtful = False  # this process was forked while gRPC may have run
        self._connected: dict[object, int] = {}  # the process of each client
        self._threads_before: set[int] | None = None  # None: gRPC has ended
        self._lingers = False
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(before=self._await_end, after_in_child=self._begin_child)

    def note_connected(self, client: object) -> None:
        if self._threads_before is None:
            self._threads_before = _native_threads()
        self._connected[client] = os.getpid()

    def note_closed(self, client: object) -> None:
        self._connected.pop(client, None)

    def is_spoiled(self) -> bool:
        """One client that was connected at the fork spoils it for all."""
        return any(pid != os.getpid() for pid in self._connected.copy().values())

    def _await_end(self) -> None:
        before, until = self._threads_before, monotonic() + END_S
        if before is None or self._connected:
            return
        if _native_threads() - before:
            gc.collect()  # an exception's frames may keep a channel
        while _native_threads() - before and monotonic() < until:
            sleep(END_POLL_S)
        self._lingers, self._threads_before = monotonic() >= until, None

    def _begin_child(self) -> None:
        self.is_doubtful = self._lingers


forks = Forks()


@functools.cache
def _use_gevent() -> None:
    importlib.import_module("grpc.experimental.gevent").init_gevent()
    pool = sys.modules["gevent"].get_hub().threadpool
    pool.maxsize = max(pool.maxsize, GEVENT_THREADS)


def fit_to_green_threads() -> None:
    """Before a connection. Otherwise gRPC's first wait would stop all greenlets."""
    eventlet, gevent = sys.modules.get("eventlet.patcher"), sys.modules.get("gevent.monkey")
    if eventlet and eventlet.is_monkey_patched("thread"):
        raise NotApplied("gRPC would hang in eventlet's threads: use gevent, real threads, or the Redis port")
    if gevent and gevent.is_module_patched("threading"):
        _use_gevent()
