"""TCP proxies that stand between a client and its nodes."""

import contextlib
import itertools
import socket
import threading
from collections.abc import Callable, Iterable

from links import Link


class TappedLink(Link):
    """A link that shows its bytes to `tap` before it passes them on."""

    def __init__(self, target: int, tap: Callable[[bytes], None]) -> None:
        self._tap = tap
        super().__init__(target)

    def _pass_on(self, source: socket.socket, sink: socket.socket, _: bool) -> None:
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 16):
                self._tap(data)
                if self.is_broken:
                    break
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class Balancer:
    """A load balancer that passes each new connection to the next of its ports, and checks nobody's health."""

    def __init__(self, *ports: int) -> None:
        self._listener = socket.create_server(("127.0.0.1", 0))
        self._open: set[socket.socket] = set()
        self._forgotten: set[socket.socket] = set()
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        self.connections = 0
        self.route(ports)
        threading.Thread(target=self._accept, daemon=True).start()

    def route(self, ports: Iterable[int]) -> None:
        self._ports = itertools.cycle(ports)

    def forget(self) -> None:
        """Drops all further bytes of the open connections and tells nobody, as after a balancer's idle timeout."""
        self._forgotten |= self._open

    def close(self) -> None:
        for end in self._listener, *self._open:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                near, _ = self._listener.accept()
                self.connections += 1
                threading.Thread(target=self._serve, args=(near, next(self._ports)), daemon=True).start()

    def _serve(self, near: socket.socket, port: int) -> None:
        with contextlib.suppress(OSError), near, socket.create_connection(("127.0.0.1", port)) as far:
            self._open |= {near, far}
            back = threading.Thread(target=self._pass_on, args=(far, near), daemon=True)
            back.start()
            self._pass_on(near, far)
            back.join()
            self._open -= {near, far}

    def _pass_on(self, source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 16):
                if source not in self._forgotten:
                    sink.sendall(data)
        if source not in self._forgotten:
            with contextlib.suppress(OSError):
                sink.shutdown(socket.SHUT_RDWR)
