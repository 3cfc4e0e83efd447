"""Makes calls for the tests with the Python SDK. ../README.md has the protocol.

With the setting `asyncio=1` it makes all calls with an AsyncClient.
"""

import collections
import concurrent.futures
import contextlib
import json
import logging
import random
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import henge
from calls import Call, Memory, result_of_failure
from drivers import THREAD_NAME, EventLoop, Threads, ended

HOOKED_MAX = 1000
BENCH_CALLS, BENCH_KEYS, BENCH_VALUE = 64, 10_000, b"v" * 256
POLL_S = 0.005


def ending_of(error: henge.Error) -> str:
    if isinstance(error, henge.CommandError):
        return "error"
    errors = error.results.values() if isinstance(error, henge.BatchError) else [error]
    is_unknown = any(isinstance(one, henge.OutcomeUnknown) for one in errors)
    return f"{'unknown' if is_unknown else 'not-applied'} {error.code.name}"


def credentials(settings: dict[str, str]) -> dict[str, Any]:
    in_memory = "in_memory" in settings
    arguments: dict[str, Any] = {"token": settings.get("token")}
    if "ca" in settings:
        files = [settings[name] for name in ("ca", "cert", "key") if name in settings]
        arguments["tls"] = henge.Tls(*(Path(file).read_text() if in_memory else file for file in files))
    if "token_file" in settings and in_memory:
        arguments["token"] = Path(settings["token_file"]).read_text
    elif "token_file" in settings:
        arguments["token_file"] = settings["token_file"]
    return arguments


class Log(logging.Handler):
    def __init__(self) -> None:
        super().__init__()
        self.lines: collections.deque[str] = collections.deque()
        logging.getLogger("henge").addHandler(self)
        logging.getLogger("henge").setLevel(logging.INFO)

    def emit(self, record: logging.LogRecord) -> None:
        self.lines.append(f"{'info' if record.levelno == logging.INFO else 'warning'} {record.getMessage()}")


def drained(lines: collections.deque[str]) -> str:
    return json.dumps([lines.popleft() for _ in range(len(lines))])


class Caller:
    def __init__(self, endpoints: str, failover_ms: int, settings: dict[str, str]) -> None:
        self._driver = EventLoop() if "asyncio" in settings else Threads()
        self._memory, self._log = Memory(self._driver), Log()
        self._hooked: collections.deque[str] = collections.deque()
        self._result: object = None
        self._message = ""
        self._counts = threading.Condition()
        self._open = 0  # The calls of `many` that have not ended, also those that have yet to begin.
        self._endings: collections.Counter[str] = collections.Counter()
        self._client = self._driver.Client(endpoints, failover_timeout=failover_ms / 1000, hook=self._hook,
                                           endpoints_only="endpoints_only" in settings, **credentials(settings))
        if "lazy" not in settings:
            self._driver.run(self._of_client("connect"))

    async def _of_client(self, method: str) -> None:
        await ended(getattr(self._client, method)())

    @contextlib.contextmanager
    def _hook(self, call: henge.Call) -> Iterator[None]:
        code = henge.Code.OK
        try:
            yield
        except henge.Error as error:
            code = error.code
            raise
        finally:
            if len(self._hooked) < HOOKED_MAX:
                self._hooked.append(f"{call.operation} {call.bucket} {code.name}")

    def answer(self, name: str, bucket: str, word: str, timeout: float) -> object:
        match name:
            case "result":
                return json.dumps(self._result)
            case "context":
                return self._memory.context.hex()
            case "message":
                return " ".join(self._message.splitlines())
            case "hooked":
                return drained(self._hooked)
            case "logged":
                return drained(self._log.lines)
            case "many":
                return self._many(bucket, word, timeout)
            case "tally":
                return self._tally(timeout)
            case "close":
                self.close()
                return self._left_behind(timeout)
            case "bench-put" | "bench-get":
                return self._bench(name == "bench-put", bucket, word, timeout)
        ending, self._result = self._driver.run(self._call(name, bucket, word, timeout))
        return ending

    async def _call(self, name: str, bucket: str, word: str, timeout: float) -> tuple[str, object]:
        try:
            return "ok", await Call(self._memory, self._client, bucket, word, timeout).make(name)
        except henge.Error as error:
            self._message = str(error)
            return ending_of(error), result_of_failure(name, error)

    def _many(self, bucket: str, word: str, timeout: float) -> str:
        name, count, rate, key = word.split("/", 3)

        async def counted(number: int) -> None:
            try:
                ending, _ = await self._call(name, bucket, key.replace("#", str(number)), timeout)
            except Exception as error:
                ending = repr(error)
            with self._counts:
                self._endings[ending] += 1
                self._open -= 1
                if not self._open:
                    self._counts.notify()

        def begin_all() -> None:
            begun = time.monotonic()
            for number in range(int(count)):
                if int(rate) and (pause := begun + number / int(rate) - time.monotonic()) > 0:
                    time.sleep(pause)
                self._driver.begin(counted(number))

        with self._counts:
            self._open += int(count)
        threading.Thread(target=begin_all, name=THREAD_NAME, daemon=True).start()
        return "ok"

    def _tally(self, timeout: float) -> str:
        with self._counts:
            self._counts.wait_for(lambda: not self._open, timeout)
            endings, self._endings = self._endings, collections.Counter()
            return json.dumps(endings + collections.Counter(open=self._open))

    def _bench(self, puts: bool, bucket: str, prefix: str, seconds: float) -> int:
        client, end = self._client.bucket(bucket), time.monotonic() + seconds

        async def repeat() -> int:
            succeeded = 0
            while time.monotonic() < end:
                key = f"{prefix}{random.randrange(BENCH_KEYS)}"
                with contextlib.suppress(henge.Error):
                    await ended(client.put(key, BENCH_VALUE) if puts else client.get(key))
                    succeeded += 1
            return succeeded

        callers = [self._driver.begin(repeat()) for _ in range(BENCH_CALLS)]
        return sum(caller.result() for caller in concurrent.futures.as_completed(callers))

    def close(self) -> None:
        self._driver.run(self._of_client("close"))

    def _left_behind(self, timeout: float) -> str:
        until = time.monotonic() + timeout
        while True:
            names = [thread.name for thread in threading.enumerate()
                     if thread is not threading.main_thread() and not thread.name.startswith(THREAD_NAME)]
            if not names or time.monotonic() >= until:
                return ", ".join(names) or "ok"
            time.sleep(POLL_S)


def main() -> int:
    settings = dict(setting.split("=", 1) for setting in sys.argv[2:])
    try:
        caller = Caller(sys.argv[1], int(sys.stdin.readline()), settings)
    except henge.Error as error:
        print(error.code.name, error, flush=True)
        return 1
    print("OK", flush=True)
    for line in sys.stdin:
        name, bucket, word, timeout_ms = line.split()
        print(caller.answer(name, bucket, word, int(timeout_ms) / 1000), flush=True)
    caller.close()
    return 0


if __name__ == "__main__":
    sys.exit(main())
