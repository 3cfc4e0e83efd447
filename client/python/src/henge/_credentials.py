"""The certificates and the token of a client, from files or from the program."""

import inspect
import math
import os
import re
import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from time import monotonic

from . import _checks
from ._errors import InvalidArgument

File = str | os.PathLike[str]
Token = str | Callable[[], str]
Pems = tuple[bytes | None, bytes | None, bytes | None]

PATIENCE_S = 1.0  # After so long without an answer from the token's function, the client goes on with the last token.
SLOW_MAX_S = 10.0  # For so long the function may just be slow, so a denial of the last token isn't final.
CALL_GAP_MAX_S = 60.0


@dataclass(frozen=True)
class Tls:
    """The PEM files for TLS, as `henge pki` makes them. A client with a token needs only `ca`.

    Each field is the path of a file, or the PEM text itself as str or bytes.
    """

    ca: File | bytes
    certificate: File | bytes | None = None
    key: File | bytes | None = field(default=None, repr=False)


@dataclass(frozen=True, repr=False)
class Credentials:
    """What one connection shows to its node."""

    token: str | None = None
    pems: Pems | None = None  # The authority, the key and the certificate, in gRPC's order.
    problem: str = field(default="", compare=False)  # Why the client has fallen back on earlier credentials.
    is_provisional: bool = field(default=False, compare=False)  # True if a newer token may be on its way.


def _read(path: File) -> bytes:
    try:
        return Path(path).read_bytes()
    except OSError as error:
        raise InvalidArgument(f"can't read {path}: {error.strerror}") from None


def _pem(given: File | bytes | None, name: str, label: str) -> bytes | None:
    if given is None:
        return None
    # An error must not quote a text, which may be a damaged key.
    if isinstance(given, bytes):
        text, where = given, f"Tls.{name}"
    elif isinstance(given, str) and ("\n" in given or "-----" in given):
        text, where = given.encode(), f"Tls.{name}"
    else:
        text, where = _read(given), str(given)
    # A file that is just being written may end in the middle of a block.
    if f"{label}-----".encode() not in text or text.count(b"-----BEGIN ") != text.count(b"-----END "):
        raise InvalidArgument(f"{where} holds no {label.lower()} in PEM format")
    return text


def _token(text: str, where: object) -> str:
    if not re.fullmatch(r"[!-~]{1,4096}", text.strip()):
        raise InvalidArgument(f"{where} holds no token: it should be one word, as `henge access token` writes it")
    return text.strip()


class _TokenFunction:
    """Calls the program's function in threads of their own, since it may hang. Thread-safe without a lock."""

    def __init__(self, function: Callable[[], str]) -> None:
        self._function = function
        self._answer = Credentials()
        self._answer_asked_at = self._asked_at = -math.inf
        self._silent_since = math.inf  # When the first call since the last answer began.
        self._holds_until = -math.inf  # An answer that came too late for its reader serves the next ones.

    def read(self, asked_after: float) -> Credentials:
        """Returns the present token, or else the last one with the problem."""
        if (now := monotonic()) < self._holds_until and self._answer_asked_at >= asked_after:
            return self._answer
        self._silent_since = since = min(self._silent_since, now)
        problem = "the function in token= has given no answer in time"
        # Each call that hangs keeps its thread, so the time between such calls doubles.
        gap = min(max(self._asked_at - since, PATIENCE_S), CALL_GAP_MAX_S)
        if now < since + PATIENCE_S or now >= self._asked_at + gap:
            self._asked_at = now
            thread = threading.Thread(target=self._call, args=(now,), name="henge token", daemon=True)
            try:
                thread.start()
                thread.join(max(since + PATIENCE_S - now, 0))
            except RuntimeError as error:
                problem = f"the function in token= can't be called: {error}"
        if self._answer_asked_at >= now:
            return self._answer
        return Credentials(self._answer.token, problem=problem, is_provisional=now < since + SLOW_MAX_S)

    def _call(self, asked_at: float) -> None:
        try:
            answer = Credentials(_token(_checks.text(self._function(), "its result"), "its result"))
        except Exception as error:
            answer = Credentials(self._answer.token,
                                 problem=f"the function in token= has failed: {type(error).__name__}: {error}")
        if asked_at < self._answer_asked_at:  # A later call has overtaken this one.
            return
        if (now := monotonic()) >= min(asked_at, self._silent_since) + PATIENCE_S:
            self._holds_until = now + PATIENCE_S
        self._answer, self._answer_asked_at, self._silent_since = answer, asked_at, math.inf


class CredentialSource:
    """Reads the credentials as they are now. The threads of all nodes share it without a lock."""

    def __init__(self, tls: Tls | None, token: Token | None, token_file: File | None) -> None:
        if tls is not None and not isinstance(tls, Tls):
            raise TypeError("tls must be a henge.Tls, such as Tls(ca='ca.pem')")
        if tls is not None and (tls.certificate is None) != (tls.key is None):
            raise InvalidArgument("give Tls both a certificate and its key, or neither")
        if token is not None and token_file is not None:
            raise InvalidArgument("give token or token_file, not both")
        if inspect.iscoroutinefunction(token):
            raise TypeError("token must not be an async function: the client calls it in its own threads")
        self._tls, self._token_file = tls, token_file
        # The function may need the network, so it isn't called before the first connection.
        self._function = _TokenFunction(token) if callable(token) else None
        self._token = None if token is None or callable(token) else _token(_checks.text(token, "token"), "token=")
        self._read_token_file()
        self._pems = self._read_pems()

    def read(self, asked_after: float = -math.inf) -> Credentials:
        """Returns the present credentials, with the last good ones in the place of those that can't be read.

        A late answer of the token's function counts as present only if its call began after `asked_after`.
        """
        problems = []
        try:
            self._read_token_file()
        except InvalidArgument as error:
            problems.append(str(error))
        try:
            self._pems = self._read_pems()
        except InvalidArgument as error:
            problems.append(str(error))
        given = self._function.read(asked_after) if self._function else Credentials(self._token)
        return Credentials(given.token, self._pems, "; ".join(filter(None, [given.problem, *problems])),
                           given.is_provisional)

    def _read_token_file(self) -> None:
        if self._token_file is not None:
            self._token = _token(_read(self._token_file).decode("utf-8-sig", "replace"), self._token_file)

    def _read_pems(self) -> Pems | None:
        if (tls := self._tls) is None:
            return None
        return (_pem(tls.ca, "ca", "CERTIFICATE"), _pem(tls.key, "key", "PRIVATE KEY"),
                _pem(tls.certificate, "certificate", "CERTIFICATE"))
