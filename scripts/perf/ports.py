"""Reserves ports of 127.0.0.1 for one process. A port stays reserved even while no server listens on it."""

import errno
import os
import socket
import threading

# The first port of each block. The blocks lie below the kernel's ephemeral ports, which outgoing connections use.
BLOCKS = range(21000, 32000, 50)


def _bind(port: int) -> socket.socket | None:
    """Returns a socket bound to the port, or None if the port is in use."""
    bound = socket.socket()
    try:
        bound.bind(("127.0.0.1", port))
    except OSError as error:
        bound.close()
        if error.errno != errno.EADDRINUSE:
            raise
        return None
    return bound


class PortPool:
    """Hands out each port once. Any thread may use it.

    The pool reserves a block of ports by binding the block's first port, so the pools of other processes skip that
    block. The reservations end when the process exits.
    """

    def __init__(self) -> None:
        start = os.getpid() % len(BLOCKS)
        self._blocks = [*BLOCKS[start:], *BLOCKS[:start]]
        self._ports: list[int] = []
        self._lock = threading.Lock()

    def take(self, count: int) -> list[int]:
        """Returns `count` free ports, or fewer if no block of ports is left."""
        found: list[int] = []
        with self._lock:
            while len(found) < count and (self._ports or self._claim_block()):
                port = self._ports.pop(0)
                if probe := _bind(port):
                    probe.close()
                    found.append(port)
        return found

    def _claim_block(self) -> bool:
        for first in self._blocks:
            if claim := _bind(first):
                claim.detach()
                self._ports = list(range(first + 1, first + BLOCKS.step))
                return True
        return False
