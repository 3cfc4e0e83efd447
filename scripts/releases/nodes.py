"""A small cluster of the programs of any release, in a folder that may hold its data already."""

from __future__ import annotations

import json
import os
import signal
import subprocess
from collections.abc import Callable
from typing import Any

from perf import processes
from perf.redis_connection import Connection

WAIT_S = 60
COMMAND_S = 120


class Nodes:
    """A context manager that ends the nodes. They are n1, n2 and so on, and share the backup_dir `backups`.

    With `all_ports`, which needs release 0.3, n1 also serves Redis and Memcached clients on 127.0.0.1.
    """

    def __init__(self, programs: str, folder: str, size: int, host: str = "127.0.0.1", token: str = "releases",
                 all_ports: bool = False) -> None:
        self.programs = programs
        self.folder = folder
        self.names = [f"n{i + 1}" for i in range(size)]
        self.token = token
        self.all_ports = all_ports
        self.flags: list[str] = []  # further ones for each node
        self.redis_port, self.memcached_port, *ports = processes.free_ports(2 + 3 * size)
        addresses = [f"{host}:{port}" for port in ports]
        self.client, self.peer, self.admin = (dict(zip(self.names, addresses[i::3], strict=True))
                                              for i in range(3))
        self._processes = processes.Processes()
        self._running: dict[str, subprocess.Popen[bytes]] = {}
        os.makedirs(os.path.join(folder, "backups"), exist_ok=True)

    def __enter__(self) -> Nodes:
        return self

    def __exit__(self, *_: object) -> None:
        self._processes.stop()

    @property
    def endpoints(self) -> str:
        return ",".join(self.client.values())

    def start(self, *names: str) -> None:
        """Starts these nodes, or all, and waits until they serve. Their data may know other addresses."""
        members = ",".join(f"{name}={self.client[name]}/{self.peer[name]}" for name in self.names)
        for name in names or self.names:
            others = ",".join(f"{other}={address}" for other, address in self.peer.items() if other != name)
            flags = ["--peer-dial", others] if others else []
            if self.all_ports and name == "n1":
                flags += [f"--resp-listen=127.0.0.1:{self.redis_port}",
                          f"--memcached-listen=127.0.0.1:{self.memcached_port}"]
            self._running[name] = self._processes.start(
                [os.path.join(self.programs, "henged"), "--name", name, "--data-dir", name, "--initial-cluster", members,
                 "--cluster-token", self.token, "--admin-listen", self.admin[name], "--ready-file", f"{name}.ready",
                 "--backup-dir", os.path.join(self.folder, "backups"), *flags, *self.flags],
                os.path.join(self.folder, f"{name}.log"), cwd=self.folder)
        ready = [os.path.join(self.folder, f"{name}.ready") for name in self._running]
        processes.wait_until(lambda: all(map(os.path.exists, ready)), self._processes, "the cluster", WAIT_S)

    def stop(self, name: str, number: int = signal.SIGTERM) -> None:
        node = self._running.pop(name)
        node.send_signal(number)
        status = node.wait(WAIT_S)
        self._processes.forget(node)
        if number == signal.SIGTERM and status != 0:
            raise processes.Failure(f"{name} ended with status {status}")

    def converge(self) -> None:
        """Waits until all members answer at their present addresses, and hold the same records."""
        self.wait_until(lambda: self.attempt("wait-converged").returncode == 0, "the convergence")

    def wait_until(self, holds: Callable[[], bool], what: str) -> None:
        processes.wait_until(holds, self._processes, what, WAIT_S)

    def redis(self) -> Connection:
        return Connection(self.redis_port)

    def command(self, *arguments: str) -> list[str]:
        return [os.path.join(self.programs, "henge"), "--endpoints", self.endpoints, *arguments]

    def attempt(self, *arguments: str, text: str = "") -> subprocess.CompletedProcess[str]:
        """Runs `henge` with `text` as its input."""
        return subprocess.run(self.command(*arguments), input=text, capture_output=True, text=True, check=False,
                              cwd=self.folder, env=processes.environment(), timeout=COMMAND_S)

    def henge(self, *arguments: str, text: str = "") -> str:
        """The output of a command that has to succeed."""
        done = self.attempt(*arguments, text=text)
        if done.returncode != 0:
            raise processes.Failure(f"henge {' '.join(arguments)} ended with status {done.returncode}:\n{done.stderr}")
        return done.stdout

    def json(self, *arguments: str) -> Any:
        return json.loads(self.henge("-o", "json", *arguments))
