"""Caches of equal size on loopback: three Henge nodes, Valkey with two replicas and no AOF, or one memcached."""

import os
import pwd
import socket
import subprocess
from collections.abc import Sequence

from . import clusters, processes
from .redis_clusters import COMMAND_S, HengeRedisCluster, ValkeyCluster
from .redis_connection import Connection


class HengeCache(HengeRedisCluster):
    def __init__(self, folder: str, build: str, mebibytes: int, policy: str, placement: str = "spread") -> None:
        HengeRedisCluster.__init__(self, folder, build)
        self._bucket = ["--max-memory", f"{mebibytes}MiB", "--eviction", policy, "--placement", placement]
        self.port = self.redis_ports[0]

    def create(self) -> None:
        self.run(["bucket", "create", "cache", "--kind", "cache", "--redis-db", "0", *self._bucket], COMMAND_S)


class ValkeyCache(ValkeyCluster):
    def __init__(self, folder: str, build: str, mebibytes: int, policy: str) -> None:
        ValkeyCluster.__init__(self, folder, build)
        # Valkey's replication backlog counts towards maxmemory, so shrink it from its default of 10 MiB.
        self._cache = [f"maxmemory {mebibytes}mb", f"maxmemory-policy {policy}", "repl-backlog-size 1mb"]

    @property
    def port(self) -> int:
        return int(self.client_ports[0])

    def _settings(self) -> list[str]:
        return ['save ""', "repl-diskless-sync-delay 0", *self._cache]


class MemcachedServer(clusters.Cluster):
    name = "memcached"
    size = 1

    def __init__(self, folder: str, build: str, mebibytes: int) -> None:
        clusters.Cluster.__init__(self, folder, build)
        self._mebibytes = mebibytes

    @property
    def port(self) -> int:
        return int(self.client_ports[0])

    def _command(self, _: int) -> list[str]:
        return [processes.need_program("memcached", "memcached"), "-l", "127.0.0.1", "-p", str(self.port), "-U", "0",
                "-m", str(self._mebibytes), "-u", pwd.getpwuid(os.getuid()).pw_name]

    def _ready(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def version(self) -> str:
        return subprocess.check_output([self._command(0)[0], "-V"], text=True).split()[1]


class CacheConnection(Connection):
    """A connection that reads or stores many cache keys in one pipeline."""

    def missing(self, keys: Sequence[bytes]) -> list[bytes]:
        replies = self._served([(b"GET", key) for key in keys])
        return [key for key, reply in zip(keys, replies, strict=True) if reply == b"$-1\r\n"]

    def store(self, keys: Sequence[bytes], value: bytes) -> None:
        self._served([(b"SET", key, value) for key in keys])

    def _served(self, commands: Sequence[Sequence[bytes]]) -> list[bytes]:
        replies = self.pipeline(commands)
        if error := next((reply for reply in replies if reply.startswith(b"-")), None):
            raise processes.Failure(error.decode())
        return replies


class MemcachedConnection(CacheConnection):
    def missing(self, keys: Sequence[bytes]) -> list[bytes]:
        self._socket.sendall(b"".join(b"mg %s\r\n" % key for key in keys))
        return [key for key in keys if not self._input.readline().startswith(b"HD")]

    def store(self, keys: Sequence[bytes], value: bytes) -> None:
        self._socket.sendall(b"".join(b"ms %s %d\r\n%s\r\n" % (key, len(value), value) for key in keys))
        if any(not self._input.readline().startswith(b"HD") for _ in keys):
            raise processes.Failure("memcached has not stored a value")
