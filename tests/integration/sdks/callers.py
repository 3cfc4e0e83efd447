"""Installs an SDK, and drives its caller program. README.md lists the commands of the installer and of the caller."""

import contextlib
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

HERE = Path(__file__).resolve().parent
LANGUAGES = ("go", "java", "node")
INSTALL_S = 900
END_S = 30

sys.path[1:1] = [str(HERE.parent / "python"), str(HERE.parent / "resp")]


def order(language: str, *words: object, **options) -> str:
    done = subprocess.run([HERE / language / "sdk", *map(str, words)], check=False, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, timeout=INSTALL_S, **options)
    if done.returncode != 0:
        raise AssertionError(f"{language}/sdk {words[0]} ended with status {done.returncode}:\n{done.stdout}")
    return done.stdout


class Caller:
    def __init__(self, process: subprocess.Popen, failover_ms: int) -> None:
        self.process = process
        self.greeting = self(failover_ms)

    def __call__(self, *words: object) -> str:
        print(*words, file=self.process.stdin, flush=True)
        return self.process.stdout.readline().strip()

    def sockets(self) -> int:
        """Counts the TCP connections of the caller's process."""
        tables = (Path(f"/proc/net/{name}") for name in ("tcp", "tcp6"))
        inodes = {f"socket:[{line.split()[9]}]"
                  for table in tables if table.exists() for line in table.read_text().splitlines()[1:]}
        found = 0
        for entry in Path(f"/proc/{self.process.pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                found += str(entry.readlink()) in inodes
        return found


@contextlib.contextmanager
def started(directory: Path, endpoints: str, failover_ms: int, *settings: str) -> Iterator[Caller]:
    with subprocess.Popen([directory / "caller", endpoints, *settings], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as process:
        try:
            yield Caller(process, failover_ms)
            process.stdin.close()
            process.wait(END_S)
        finally:
            process.kill()
