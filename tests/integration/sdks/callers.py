"""Installs an SDK, and drives its caller program. README.md lists the commands of the installer and of the caller."""

import contextlib
import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
INSTALL_S = 900
END_S = 30
FAILOVER_MS = 300
CALL_MS = 20_000

sys.path[1:1] = [str(HERE.parent / "python"), str(HERE.parent / "resp")]


class Sdk:
    """The SDK under test. A process tests only one."""

    language: str
    directory: Path
    settings: tuple[str, ...]

    @classmethod
    def install(cls, name: str, directory: Path) -> None:
        cls.language, cls.settings = ("python", ("asyncio=1",)) if name == "asyncio" else (name, ())
        cls.directory = directory
        directory.mkdir(exist_ok=True)
        cls.order("build", directory)

    @classmethod
    def order(cls, *words: object, **options) -> str:
        done = subprocess.run([HERE / cls.language / "sdk", *map(str, words)], check=False, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=INSTALL_S, **options)
        if done.returncode != 0:
            raise AssertionError(f"{cls.language}/sdk {words[0]} ended with status {done.returncode}:\n{done.stdout}")
        return done.stdout


class Caller:
    def __init__(self, process: subprocess.Popen, failover_ms: int) -> None:
        self.process = process
        self.greeting = self(failover_ms)
        self._log: list[str] = []

    def __call__(self, *words: object) -> str:
        self.send(*words)
        return self.answer()

    def send(self, *words: object) -> None:
        print(*words, file=self.process.stdin, flush=True)

    def answer(self) -> str:
        return self.process.stdout.readline().strip()

    def message(self) -> str:
        return self("message", "-", "-", 0)

    def result(self, name: str, bucket: str, word: object, timeout_ms: int = CALL_MS) -> Any:
        """Makes a call that must succeed, and returns its result."""
        ending = self(name, bucket, word, timeout_ms)
        assert ending == "ok", f"{name} {bucket} {word!s:.100}: {ending}: {self.message()}"
        return json.loads(self("result", "-", "-", 0))

    def tally(self, timeout_ms: int = CALL_MS) -> dict[str, int]:
        return {ending: count for ending, count in json.loads(self("tally", "-", "-", timeout_ms)).items() if count}

    def hooked(self) -> list[str]:
        return json.loads(self("hooked", "-", "-", 0))

    def logged(self, level: str) -> list[str]:
        """Returns all lines of this level that the SDK has logged so far."""
        self._log += json.loads(self("logged", "-", "-", 0))
        return [line for line in self._log if line.startswith(f"{level} ")]

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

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
def started(endpoints: str, failover_ms: int = FAILOVER_MS, *settings: str) -> Iterator[Caller]:
    # The Python SDK of this process may have set the variable, and callers should run as usual.
    environment = {name: value for name, value in os.environ.items() if name != "GRPC_POLL_STRATEGY"}
    with subprocess.Popen([Sdk.directory / "caller", endpoints, *Sdk.settings, *settings], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, text=True, env=environment) as process:
        try:
            yield Caller(process, failover_ms)
            process.stdin.close()
            process.wait(END_S)
        finally:
            process.kill()


@contextlib.contextmanager
def connected(endpoints: str, failover_ms: int = FAILOVER_MS, *settings: str) -> Iterator[Caller]:
    with started(endpoints, failover_ms, *settings) as call:
        assert call.greeting == "OK", call.greeting
        yield call
