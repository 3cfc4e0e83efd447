"""Three nodes of a store that speaks the Redis protocol, on loopback: Henge, Valkey or Kvrocks."""

import os
import shutil
import subprocess
import sys
from collections.abc import Sequence

from . import clusters, processes

COMMAND_S = 120


def cli_command(port: int, *words: str) -> list[str]:
    return [processes.need_program("redis-cli", "redis-tools"), "-h", "127.0.0.1", "-p", str(port), *words]


def redis_cli(port: int, *words: str, text: str = "") -> str:
    """Runs redis-cli, and returns what it prints. Raises Failure for an error reply."""
    done = subprocess.run(cli_command(port, "-e", *words), input=text, capture_output=True, text=True, check=False,
                          timeout=COMMAND_S)
    if done.returncode != 0:
        raise processes.Failure(f"redis-cli -p {port} {' '.join(words)}: {(done.stdout + done.stderr)[-500:].strip()}")
    return done.stdout.strip()


def peer_program(name: str, build: str, package: str = "") -> str:
    """Returns the path of the program `name`: from PATH if it is there, and otherwise as conda_program() does."""
    return shutil.which(name) or conda_program(name, build, package)


def conda_program(name: str, build: str, package: str = "") -> str:
    """Returns the path of the program `name` from conda-forge, and ignores PATH.

    Installs `package` (by default `name`) into the build folder if it is not there yet.
    """
    prefix = os.path.abspath(os.path.join(build, "peers", package.replace("=", "-") or name))
    path = os.path.join(prefix, "bin", name)
    if os.path.exists(path):
        return path
    installer = next(filter(None, map(shutil.which, ("micromamba", "mamba", "conda"))), None)
    if installer is None:
        raise processes.Failure(f"{name} is missing: put it into PATH, or install micromamba, which fetches it")
    print(f"fetching {name} into {prefix}", file=sys.stderr)
    command = [installer, "create", "--quiet", "--yes", "--prefix", prefix, "--override-channels", "-c", "conda-forge"]
    if subprocess.run([*command, package or name], stdout=sys.stderr, check=False).returncode != 0:
        raise processes.Failure(f"{installer} could not fetch {name}")
    return path


class HengeRedisCluster(clusters.HengeCluster):
    """Henge with its defaults, and a Redis port on each node."""

    def __init__(self, folder: str, build: str, size: int | None = None, settings: Sequence[str] = ()) -> None:
        clusters.HengeCluster.__init__(self, folder, build, size=size, settings=settings)
        self.redis_ports: list[int] = processes.free_ports(self.size)

    def _command(self, i: int) -> list[str]:
        return [*clusters.HengeCluster._command(self, i), "--resp-listen", f"127.0.0.1:{self.redis_ports[i]}"]

    def sequencer(self) -> int:
        """Returns the number of the node that runs the commands of database 0."""
        for port in self.redis_ports:
            redis_cli(port, "DEL", "any")
        return int(self.run(["--bucket", "redis-0", "explain", "any"], COMMAND_S)["sequencer"].removeprefix("n")) - 1


class PrimaryWithReplicas(clusters.Cluster):
    """A primary and two replicas, which all sync each write to disk.

    The primary answers after its own sync, and doesn't wait for the replicas.
    """

    program = ""

    def __init__(self, folder: str, build: str) -> None:
        clusters.Cluster.__init__(self, folder, build)
        self._program = peer_program(self.program, build)

    def _settings(self) -> list[str]:
        raise NotImplementedError

    def _settings_file(self, i: int) -> str:
        os.makedirs(self._data(i), exist_ok=True)
        follows = [f"slaveof 127.0.0.1 {self.client_ports[0]}"] if i > 0 else []
        lines = ["bind 127.0.0.1", f"port {self.client_ports[i]}", f'dir "{self._data(i)}"', *self._settings(),
                 *follows]
        path = os.path.join(self.folder, f"n{i + 1}.conf")
        with open(path, "w", encoding="utf-8") as file:
            file.write("\n".join(lines) + "\n")
        return path

    def _ready(self) -> bool:
        try:
            redis_cli(self.client_ports[0], "SET", "ready", "yes")
            return all(redis_cli(port, "GET", "ready") == "yes" for port in self.client_ports)
        except processes.Failure:
            return False

    def version(self) -> str:
        return redis_cli(self.client_ports[0], "INFO", "server").split(f"{self.name}_version:")[1].split()[0]


class ValkeyCluster(PrimaryWithReplicas):
    name = "valkey"
    program = "valkey-server"

    def _settings(self) -> list[str]:
        return ["appendonly yes", "appendfsync always", 'save ""', "repl-diskless-sync-delay 0"]

    def _command(self, i: int) -> list[str]:
        return [self._program, self._settings_file(i)]


class KvrocksCluster(PrimaryWithReplicas):
    name = "kvrocks"
    program = "kvrocks"

    def _settings(self) -> list[str]:
        return ["rocksdb.write_options.sync yes", "log-dir stdout"]

    def _command(self, i: int) -> list[str]:
        return [self._program, "-c", self._settings_file(i)]
