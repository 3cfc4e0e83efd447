"""The Redis part of scripts/demo: a session, a rate limit and a counter through redis-cli, while a node dies."""

import shlex
import subprocess
import sys

from perf import processes, redis_clusters

LOGINS_ALLOWED = 3
INCREMENTS = 1500


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


class RedisDemo:
    """Kills the node that runs the commands (the sequencer), while the clients are connected to another node."""

    def __init__(self, cluster: redis_clusters.HengeRedisCluster) -> None:
        self._cluster = cluster
        self.victim = cluster.sequencer()
        self._port = cluster.redis_ports[1 if self.victim == 0 else 0]
        self._logins = 0

    def begin(self) -> None:
        say("== A session and a rate limit, through redis-cli")
        self._show("HSET session:42 user ada cart tea", "2")
        self._show("EXPIRE session:42 1800", "1")
        self._show("SET logins:ada 0 NX EX 600", "OK")
        for _ in range(LOGINS_ALLOWED):
            self._log_in()

    def count_and_kill(self) -> None:
        say(f"== redis-cli counts {INCREMENTS} visits; n{self.victim + 1}, which runs the commands, dies meanwhile")
        third = INCREMENTS // 3
        with subprocess.Popen(redis_clusters.cli_command(self._port), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              text=True) as client:
            assert client.stdin is not None and client.stdout is not None
            client.stdin.write("INCR visits\n" * (INCREMENTS - third))
            client.stdin.flush()
            replies = [client.stdout.readline().strip() for _ in range(third)]
            self._cluster.kill(self.victim)
            say(f"   SIGKILL after visit {replies[-1]}")
            client.stdin.write("INCR visits\n" * third)
            client.stdin.close()
            replies += client.stdout.read().splitlines()
        if replies != [str(i + 1) for i in range(INCREMENTS)]:
            wrong = next((reply for i, reply in enumerate(replies) if reply != str(i + 1)), "no reply")
            raise processes.Failure(f"a visit was not counted exactly once: {wrong}")
        say("   no command failed, and each counted once")
        self._show("GET visits", str(INCREMENTS))
        self._show("HGET session:42 user", "ada")
        self._log_in()

    def read_at_victim(self) -> None:
        self._port = self._cluster.redis_ports[self.victim]
        self._show("GET visits", str(INCREMENTS))

    def _log_in(self) -> None:
        self._logins += 1
        verdict = "allowed" if self._logins <= LOGINS_ALLOWED else f"refused: the limit of {LOGINS_ALLOWED} still holds"
        self._show("INCR logins:ada", str(self._logins), verdict)

    def _show(self, command: str, wanted: str, remark: str = "") -> None:
        reply = redis_clusters.redis_cli(self._port, *shlex.split(command))
        say(f"   redis-cli -p {self._port} {command:<36} {reply:<5} {remark}".rstrip())
        if reply != wanted:
            raise processes.Failure(f"{command} gave {reply!r}, not {wanted!r}")
