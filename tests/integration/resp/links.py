"""Nodes whose links can be slow or broken."""

import contextlib
import itertools
import json
import socket
import subprocess
import threading
import time

from wire import HENGE, TIMEOUT_S, Nodes, PortTest

HUNDRED_MEGABITS = 12_500_000


class Link:
    """A TCP proxy that can be made slow or broken."""

    def __init__(self, target, bytes_per_second=0):
        self._target, self._rate = target, bytes_per_second
        self._listener = socket.create_server(("127.0.0.1", 0))
        self._open = set()
        self.port = self._listener.getsockname()[1]
        self.is_broken = False
        self.delay_s = 0
        threading.Thread(target=self._accept, daemon=True).start()

    def set_broken(self, broken):
        self.is_broken = broken
        for end in list(self._open) if broken else ():
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.set_broken(True)
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=self._listener.accept()[:1], daemon=True).start()

    def _serve(self, near):
        with contextlib.suppress(OSError), near, socket.create_connection(("127.0.0.1", self._target)) as far:
            self._open |= {near, far}
            back = threading.Thread(target=self._pass_on, args=(far, near, False), daemon=True)
            back.start()
            self._pass_on(near, far, True)
            back.join()
            self._open -= {near, far}

    def _pass_on(self, source, sink, delays):
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while (data := source.recv(1 << 16)) and not self.is_broken:
                time.sleep(delays * self.delay_s + (len(data) / self._rate if self._rate else 0))
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class LinkedNodes(Nodes):
    """Nodes whose peer connections pass through Links. `orders` is a Link to the client port of the last node."""

    def __init__(self, folder, settings, size, bytes_per_second):
        super().__init__(folder, settings, size=size)
        self._rate = bytes_per_second
        self._links = {}
        self.orders = None

    def _command(self, i):
        if not self._links:
            self._links = {(one, other): Link(self.peer_ports[other], self._rate)
                           for one, other in itertools.permutations(range(self.size), 2)}
            self._last_port = self.client_ports[-1]
            self.orders = Link(self._last_port)
            self.client_ports[-1] = self.orders.port
        dial = ",".join(f"n{to + 1}=127.0.0.1:{link.port}" for (at, to), link in self._links.items() if at == i)
        listen = [f"--client-listen=127.0.0.1:{self._last_port}"] if i == self.size - 1 else []
        return [*super()._command(i), f"--peer-dial={dial}", *listen]

    def __exit__(self, *error):
        super().__exit__(*error)
        for link in filter(None, (*self._links.values(), self.orders)):
            link.close()

    def run_at(self, node, arguments):
        done = subprocess.run([HENGE, f"--endpoint=127.0.0.1:{self.client_ports[node]}", *arguments], check=False,
                              capture_output=True, text=True, timeout=4 * TIMEOUT_S)
        assert done.returncode == 0, done.stderr
        return done.stdout

    @contextlib.contextmanager
    def isolated(self, *side):
        links = [link for (one, other), link in self._links.items() if (one in side) != (other in side)]
        try:
            for link in links:
                link.set_broken(True)
            yield
        finally:
            for link in links:
                link.set_broken(False)


class LinkTest(PortTest):
    @classmethod
    def start_linked(cls, size, bytes_per_second=0):
        settings = ("--shards=1", f"--backup-dir={cls.new_folder()}")
        cls.nodes = cls.enterClassContext(LinkedNodes(cls.new_folder(), settings, size, bytes_per_second))
        cls.nodes.run(["wait-converged", "--timeout=60s"], TIMEOUT_S)

    def owners_and_others(self, bucket):
        """Returns the owners and the other nodes of a bucket with the placement "together".

        All keys of such a bucket lie in the partition that the bucket's name hashes to.
        """
        shown = self.nodes.run_at(0, ["ring", bucket, "--output=json"])
        owners = [int(name[1:]) - 1 for name in json.loads(shown)["owners"]]
        return owners, [node for node in range(self.nodes.size) if node not in owners]
