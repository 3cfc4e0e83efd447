"""Writes a client's lines to the logger `henge`, in a thread of its own. Thread-safe.

The program's handlers may raise, block, call the client or close it. None of that may hold up a connection or a lock.
"""

import collections
import contextlib
import functools
import logging
import threading
import traceback
from collections.abc import Callable

LINES_MAX = 10_000  # While a handler blocks, further lines push the oldest ones out.
FLUSH_S = 1.0


class Log:
    def __init__(self) -> None:
        self._logger = logging.getLogger("henge")
        self._lines: collections.deque[Callable[[], None]] = collections.deque(maxlen=LINES_MAX)
        self._writing = threading.Lock()  # Nobody waits for it, so a signal handler may close the client.
        self._thread: threading.Thread | None = None

    def write(self, level: int, text: str, *arguments: object, cause: BaseException | None = None) -> None:
        if self._logger.isEnabledFor(level):
            self._lines.append(functools.partial(self._logger.log, level, text, *arguments, exc_info=cause))
            self._start()

    def flush(self) -> None:
        """Waits a moment for the lines so far, since the program may be about to exit."""
        self._start()
        if (thread := self._thread) and thread is not threading.current_thread():
            thread.join(FLUSH_S)

    def _start(self) -> None:
        if not self._lines or not self._writing.acquire(blocking=False):
            return
        thread = threading.Thread(target=self._drain, name="henge log", daemon=True)
        try:
            thread.start()
            self._thread = thread
        except RuntimeError:  # The process is out of threads, so the lines wait for the next one.
            self._writing.release()

    def _drain(self) -> None:
        while True:
            while self._lines:
                self._emit(self._lines.popleft())
            self._writing.release()
            if not self._lines or not self._writing.acquire(blocking=False):
                return

    @staticmethod
    def _emit(line: Callable[[], None]) -> None:
        try:
            line()
        except BaseException:
            if logging.raiseExceptions:  # The module's own handlers report their errors in this way.
                with contextlib.suppress(OSError, ValueError):
                    traceback.print_exc()
