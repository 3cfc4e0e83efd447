"""Checks and conversions of arguments. They raise before anything is sent."""

import math
import re
from collections.abc import Iterable
from datetime import timedelta

from ._errors import InvalidArgument

Bytes = bytes | bytearray | memoryview
Key = str | Bytes
Seconds = float | timedelta

KEY_BYTES_MAX = 4096
VALUE_BYTES_MAX = 1 << 20
SECONDS_MAX = 100 * 365 * 86_400
_ENDPOINT = re.compile(r"(\[[\w:.%]+\]|[\w.-]+):([0-9]{1,5})")
_BUCKET = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,63}")


def key(given: Key, may_be_empty: bool = False) -> bytes:
    if not isinstance(given, Key):
        raise TypeError(f"a key must be str or bytes, not {type(given).__name__}")
    raw = given.encode() if isinstance(given, str) else bytes(given)
    if len(raw) > KEY_BYTES_MAX or not (raw or may_be_empty):
        raise InvalidArgument(f"the key has {len(raw):,} bytes: give 1 to {KEY_BYTES_MAX:,}")
    return raw


def data(given: Bytes, name: str = "value") -> bytes:
    if not isinstance(given, Bytes):
        advice = ": encode() it" if isinstance(given, str) and name == "value" else ""
        raise TypeError(f"the {name} must be bytes, not {type(given).__name__}{advice}")
    raw = bytes(given)
    if len(raw) > VALUE_BYTES_MAX:
        raise InvalidArgument(f"the {name} has {len(raw):,} bytes, at most {VALUE_BYTES_MAX:,} are allowed")
    return raw


def text(given: str, name: str) -> str:
    if not isinstance(given, str):
        raise TypeError(f"{name} must be str, not {type(given).__name__}")
    return given


def bucket(given: str) -> str:
    if not _BUCKET.fullmatch(text(given, "a bucket's name")):
        raise InvalidArgument(f"{given[:80]!r} can't name a bucket: give 1 to 64 letters, digits, '-', '_' and '.'")
    return given


def integer(given: int, name: str, least: int, most: int) -> int:
    if not isinstance(given, int):
        raise TypeError(f"{name} must be int, not {type(given).__name__}")
    if not least <= given <= most:
        raise InvalidArgument(f"{name} is {given}: give {least} to {most}")
    return int(given)


def delta(given: int) -> int:
    return integer(given, "the increment", -2**63, 2**63 - 1)


def seconds(given: Seconds, name: str, may_be_zero: bool = True) -> float:
    count = given.total_seconds() if isinstance(given, timedelta) else given
    if not isinstance(count, int | float):
        raise TypeError(f"{name} must be seconds or a timedelta, not {type(given).__name__}")
    if not 0 <= count <= SECONDS_MAX or not (count or may_be_zero):
        raise InvalidArgument(f"{name} is {given}: give a time {'from' if may_be_zero else 'above'} 0, up to 100 years")
    return count


def ttl_ms(given: Seconds | None) -> int | None:
    """Converts a TTL to milliseconds. Rounds up, because 0 means forever."""
    return None if given is None else math.ceil(seconds(given, "ttl") * 1000)


def several(given: object, name: str) -> None:
    """Rejects a single key where a list is expected, because a string would pass as a list of its characters."""
    if isinstance(given, Key):
        raise TypeError(f"{name} must be a list, not {type(given).__name__}")


def endpoints(given: str | Iterable[str]) -> list[str]:
    parts = text(given, "endpoints").split(",") if isinstance(given, str | bytes) else given
    addresses = list(dict.fromkeys(filter(None, (text(part, "an endpoint").strip() for part in parts))))
    for address in addresses or [""]:
        match = _ENDPOINT.fullmatch(address)
        if not match or not 0 < int(match[2]) < 1 << 16:
            raise InvalidArgument(f"{address!r} is not an endpoint: write host:port, such as 127.0.0.1:7400")
    return addresses
