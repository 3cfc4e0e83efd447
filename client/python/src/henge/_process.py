"""Makes gRPC, whose state belongs to the whole process, work with forks and green threads."""

import functools
import gc
import importlib
import os
import sys
import threading
from time import monotonic, sleep

import grpc

from ._errors import NotApplied

GEVENT_THREADS = 256  # Each channel blocks one thread of gevent's pool. The pool starts threads on demand.
END_S = 1.0
END_POLL_S = 0.005
CLOSES_EPOLL_SINCE = (1, 56)

# An older gRPC keeps its epoll set after its last channel. Forked children would share that set, and take each other's
# events. So make gRPC use poll(), which keeps no state in the kernel. gRPC reads the environment variable once, at its
# first use in the process.
if tuple(map(int, grpc.__version__.split(".")[:2])) < CLOSES_EPOLL_SINCE:
    os.environ.setdefault("GRPC_POLL_STRATEGY", "poll")


def _native_threads() -> set[int]:
    """Returns the ids of the threads that Python has not started, or an empty set if the system doesn't tell."""
    try:
        return set(map(int, os.listdir("/proc/self/task"))) - {thread.native_id for thread in threading.enumerate()}
    except OSError:
        return set()


class Forks:
    """Tracks forks, which a running gRPC doesn't survive.

    gRPC ends its threads a moment after its last channel has closed. It can then start again, also in a forked child.
    """

    def __init__(self) -> None:
        self.is_doubtful = False  # True if this process was forked while gRPC may have been running.
        self._connected: dict[object, int] = {}  # The id of the process in which each client has connected.
        # The native threads from before gRPC started, or None while gRPC is not running.
        self._threads_before: set[int] | None = None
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
        """Returns whether a client was connected when this process was forked. No client can work here then."""
        return any(pid != os.getpid() for pid in self._connected.copy().values())

    def _await_end(self) -> None:
        before, until = self._threads_before, monotonic() + END_S
        if before is None or self._connected:
            return
        if _native_threads() - before:
            gc.collect()  # The traceback of an exception may keep a channel alive.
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
    """Adapts gRPC to gevent, and rejects eventlet. Must run before connecting, or gRPC would block all greenlets."""
    eventlet, gevent = sys.modules.get("eventlet.patcher"), sys.modules.get("gevent.monkey")
    if eventlet and eventlet.is_monkey_patched("thread"):
        raise NotApplied("gRPC would hang in eventlet's threads: use gevent, real threads, or the Redis port")
    if gevent and gevent.is_module_patched("threading"):
        _use_gevent()
