"""How the client dials a node: TLS, token and gRPC's settings, and gRPC's errors in plain words."""

import contextlib
import os
import re
from dataclasses import dataclass
from pathlib import Path

import grpc

from . import _checks
from ._errors import Code, InvalidArgument
from ._retry import Cause, Failure

File = str | os.PathLike[str]

MESSAGE_BYTES_MAX = 64 << 20
PING_MS = 20_000  # A blocking command may have no deadline. Only a ping then detects that its node is gone.
_MEANINGS = (
    ("Connection refused", "connection refused: is henged running there?"),
    ("Deadline Exceeded", "no answer in time"),
    ("resolution failed|errors resolving", "the name of the host is not known"),
    ("certificate.verify.failed", "its certificate is not from the authority in Tls.ca, or has expired"),
    ("wrong.version.number", "it doesn't speak TLS: leave out tls="),
    ("failed to connect.*(Socket closed|reset by peer|Broken pipe|End of TCP|http1|HTTP/2|SETTINGS)",
     "it closed the connection at once: is this its client port, and does it need tls= with a certificate?"),
)


@dataclass(frozen=True)
class Tls:
    """The paths of the PEM files for TLS, as `henge pki` makes them. A client with a token needs only `ca`."""

    ca: File
    certificate: File | None = None
    key: File | None = None


def _read(path: File) -> bytes:
    try:
        return Path(path).read_bytes()
    except OSError as error:
        raise InvalidArgument(f"can't read {path}: {error.strerror}") from None


def _pem(path: File | None, label: str) -> bytes | None:
    text = None if path is None else _read(path)
    if text is not None and f"{label}-----".encode() not in text:
        raise InvalidArgument(f"{path} holds no {label.lower()} in PEM format")
    return text


def _token(text: str, where: object) -> str:
    if not re.fullmatch(r"[!-~]{1,4096}", text.strip()):
        raise InvalidArgument(f"{where} holds no token: it should be one word, as `henge access token` writes it")
    return text.strip()


class Dialer:
    """Opens gRPC channels.

    Reads the TLS and token files for each channel, and uses their last contents if they can't be read.
    """

    def __init__(self, tls: Tls | None, token: str | None, token_file: File | None, use_proxy: bool) -> None:
        if tls is not None and not isinstance(tls, Tls):
            raise TypeError("tls must be a henge.Tls, such as Tls(ca='ca.pem')")
        if tls is not None and (tls.certificate is None) != (tls.key is None):
            raise InvalidArgument("give Tls both a certificate and its key, or neither")
        if token is not None and token_file is not None:
            raise InvalidArgument("give token or token_file, not both")
        self._tls, self._token_file, self._use_proxy = tls, token_file, use_proxy
        self._token = None if token is None else _token(_checks.text(token, "token"), "token=")
        self._read_files()

    def _read_files(self) -> None:
        if self._token_file is not None:
            self._token = _token(_read(self._token_file).decode("utf-8-sig", "replace"), self._token_file)
        if tls := self._tls:
            self._pems = _pem(tls.ca, "CERTIFICATE"), _pem(tls.key, "PRIVATE KEY"), _pem(tls.certificate, "CERTIFICATE")

    def metadata(self) -> tuple[tuple[str, str], ...]:
        return () if self._token is None else (("authorization", f"Bearer {self._token}"),)

    def dial(self, address: str) -> grpc.Channel:
        with contextlib.suppress(InvalidArgument):
            self._read_files()
        options = [("grpc.enable_http_proxy", int(self._use_proxy)), ("grpc.enable_retries", 0),
                   ("grpc.use_local_subchannel_pool", 1), ("grpc.max_receive_message_length", MESSAGE_BYTES_MAX),
                   ("grpc.keepalive_time_ms", PING_MS), ("grpc.keepalive_timeout_ms", PING_MS),
                   ("grpc.http2.max_pings_without_data", 0), ("grpc.dns_ares_query_timeout", 1500)]
        if self._tls is None:
            return grpc.insecure_channel(f"dns:///{address}", options)
        return grpc.secure_channel(f"dns:///{address}", grpc.ssl_channel_credentials(*self._pems), options)


def failure_of(address: str, end: grpc.RpcError) -> Failure:
    code, words = Code(end.code().value[0]), end.details() or ""
    if code == Code.UNIMPLEMENTED:
        words = "it doesn't know this call: is this the client port of a current henged?"
    if code in (Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED):
        words = next((meaning for part, meaning in _MEANINGS if re.search(part, words, re.IGNORECASE)), words)
    if code in (Code.CANCELLED, Code.UNKNOWN, Code.INTERNAL):  # gRPC also reports a broken connection with these codes.
        code = Code.UNAVAILABLE
    return Failure(Cause.SILENT if code == Code.DEADLINE_EXCEEDED else Cause.LOST, code, f"{address}: {words}")
