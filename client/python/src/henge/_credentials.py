"""The certificates and the token of a client, from files or from the program."""

import inspect
import os
import re
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from . import _checks
from ._errors import InvalidArgument

File = str | os.PathLike[str]
Token = str | Callable[[], str]
Pems = tuple[bytes | None, bytes | None, bytes | None]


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
        self._tls, self._token, self._token_file = tls, token, token_file
        self.problem = ""  # Why the last read() has fallen back on earlier credentials.
        # The function may need the network, so it isn't called before the first connection.
        self._last = Credentials(None if callable(token) else self._read_token(), self._read_pems())

    def read(self) -> Credentials:
        """Returns the present credentials, with the last good ones in the place of those that can't be read."""
        token, pems, problems = self._last.token, self._last.pems, []
        try:
            token = self._read_token()
        except InvalidArgument as error:
            problems.append(str(error))
        try:
            pems = self._read_pems()
        except InvalidArgument as error:
            problems.append(str(error))
        self._last = credentials = Credentials(token, pems)
        self.problem = "; ".join(problems)
        return credentials

    def _read_token(self) -> str | None:
        if self._token_file is not None:
            return _token(_read(self._token_file).decode("utf-8-sig", "replace"), self._token_file)
        if not callable(self._token):
            return None if self._token is None else _token(_checks.text(self._token, "token"), "token=")
        try:
            text = _checks.text(self._token(), "its result")
        except Exception as error:
            raise InvalidArgument(f"the function in token= has failed: {type(error).__name__}: {error}") from None
        return _token(text, "the result of the function in token=")

    def _read_pems(self) -> Pems | None:
        if (tls := self._tls) is None:
            return None
        return (_pem(tls.ca, "ca", "CERTIFICATE"), _pem(tls.key, "key", "PRIVATE KEY"),
                _pem(tls.certificate, "certificate", "CERTIFICATE"))
