"""Nodes that advertise names, a resolver that a test controls, and a load balancer."""

import contextlib
import itertools
import os
import select
import socket
import socketserver
import subprocess
import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "resp"))
from wire import BUILD, TIMEOUT_S, Nodes

PRELOAD = os.environ.get("NAMES_PRELOAD", str(Path(BUILD, "lib", "tests", "libhenge-test-names.so")))
HANGS = "hangs"


def host_of(i):
    return f"n{i + 1}.henge.test"


class Names:
    """The names that some processes know. names_preload.cc reads them."""

    def __init__(self, folder):
        self.folder = Path(folder)
        self.folder.mkdir()
        self.prefix = ["env", f"LD_PRELOAD={PRELOAD}", f"TEST_NAMES={self.folder}"]

    def lead(self, host, to="127.0.0.1"):
        """`to` is an address, HANGS, or None for a name that is not known."""
        if to is None:
            (self.folder / host).unlink(missing_ok=True)
        else:
            (self.folder / "next").write_text(to)
            (self.folder / "next").rename(self.folder / host)


class NamedNodes(Nodes):
    """The nodes know the names in `inside`, and the commands those in `outside`, which are none at first.

    `own` has further or other flags for single nodes.
    """

    def __init__(self, folder, settings=(), own=None, **options):
        super().__init__(folder, ("--log-format=json", *settings), **options)
        self.inside, self.outside = Names(Path(folder, "inside")), Names(Path(folder, "outside"))
        self.own = own or {}
        for i in range(self.size):
            self.inside.lead(host_of(i))

    def _membership(self, i):
        members = (f"n{j + 1}={host_of(j)}:{self.client_ports[j]}/{host_of(j)}:{self.peer_ports[j]}"
                   for j in range(self.size))
        return ["--initial-cluster", ",".join(members), "--client-listen", f"127.0.0.1:{self.client_ports[i]}",
                "--peer-listen", f"127.0.0.1:{self.peer_ports[i]}"]

    def _command(self, i):
        own = self.own.get(i, ())
        replaced = {flag.split("=")[0] for flag in own}
        return [*self.inside.prefix, *(one for one in super()._command(i) if one.split("=")[0] not in replaced), *own]

    def _pki(self, *arguments):
        is_member = len(arguments) == 2
        hosts = ("--host", f"{arguments[1]}.henge.test", "--host", "127.0.0.1") if is_member else ()
        return super()._pki(*arguments, *hosts)

    def henge_command(self, *arguments):
        return [*self.inside.prefix, *super().henge_command(*arguments)]

    def command_at(self, endpoints, line, flags=None):
        """A command outside of the cluster. `flags` replace the usual credentials."""
        return [*self.outside.prefix, self._henge, "-e", endpoints, *(self._client_flags if flags is None else flags),
                *line.split()]

    def ask(self, endpoints, line, flags=None):
        return subprocess.run(self.command_at(endpoints, line, flags), capture_output=True, text=True, check=False,
                              stdin=subprocess.DEVNULL, timeout=4 * TIMEOUT_S)

    def endpoint(self, i):
        return f"127.0.0.1:{self.client_ports[i]}"

    def await_mesh(self):
        """Waits until the nodes have one cluster state, and each reaches all others."""
        def reaches_all():
            members = self.run(["status"], TIMEOUT_S)["members"]
            return all(peer["connected"] and peer["liveness"] == "alive"
                       for one in members for peer in one["status"]["peers"])
        self.await_state()
        self.await_that("all links", reaches_all, TIMEOUT_S)


@contextlib.contextmanager
def balancer(ports):
    """Yields the address of a TCP proxy that takes the next of `ports` for each connection."""
    turns = itertools.cycle(ports)

    class Connection(socketserver.BaseRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", next(turns))) as node:
                other = {node: self.request, self.request: node}
                for end in other:
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                while data := (source := select.select(list(other), [], [])[0][0]).recv(1 << 16):
                    other[source].sendall(data)

    class Server(socketserver.ThreadingTCPServer):
        daemon_threads = True
        request_queue_size = 128

    with Server(("127.0.0.1", 0), Connection) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()
