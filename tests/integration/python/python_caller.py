"""Makes the calls of ../sdks/README.md with the Python SDK, so that it takes the same tests as the other SDKs."""

import contextlib
from collections.abc import Callable, Iterator

from fixture import henge

HOUR_S = 3600


def _call(client: henge.Client, name: str, word: str) -> object:
    key, text, digits, *_ = f"{word}==".split("=")
    value, context = text.encode(), bytes.fromhex(digits)
    return {
        "get": lambda: client.get(key),
        "put": lambda: client.put(key, b"2"),
        "blind-put": lambda: client.put(key, b"2", blind=True),
        "delete": lambda: client.delete(key),
        "increment": lambda: client.increment(key),
        "put-if-absent": lambda: client.put_if(key, b"2", version=0),
        "put-twice": lambda: client.put(key, b"3", context=client.put(key, b"2", blind=True).context),
        "put-if-unchanged": lambda: client.put_if(key, b"2", context=client.get(key).context),
        "append": lambda: client.update(key, lambda now: now.value + b"+"),
        "append-to-1": lambda: client.update(key, lambda now: b"1+" if now.value == b"1" else henge.KEEP),
        "write": lambda: client.put(key, value),
        "write-over": lambda: client.put(key, value, context=context),
        "write-if": lambda: client.put_if(key, value, context=context),
        "delete-over": lambda: client.delete(key, context=context),
        "touch": lambda: client.touch(key, HOUR_S),
    }.get(name, lambda: client.execute(name, key))()


@contextlib.contextmanager
def python_caller(make: Callable[..., henge.Client], endpoints: str, failover_ms: int,
                  *settings: str) -> Iterator[Callable[..., str]]:
    result = None

    def call(name: str, bucket: str, word: str, timeout_ms: int) -> str:
        nonlocal result
        if name == "context":
            return result.context.hex()
        try:
            result = _call(client.with_options(bucket=bucket, timeout=timeout_ms / 1000), name, word)
        except henge.NotApplied as error:
            return f"not-applied {error.code.name}"
        except henge.OutcomeUnknown as error:
            return f"unknown {error.code.name}"
        return "ok"

    client = make(endpoints, failover_timeout=failover_ms / 1000, endpoints_only="endpoints_only=1" in settings)
    with contextlib.closing(client):
        yield call
