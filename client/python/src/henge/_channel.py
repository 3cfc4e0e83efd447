"""How the client dials a node: gRPC's settings, and gRPC's errors in plain words."""

import math
import re

import grpc

from ._credentials import Credentials
from ._errors import DENIALS, Code
from ._retry import Cause, Failure

REPLY_BYTES_MAX = 512 << 20
DIAL_MIN_S, DIAL_MAX_S = 0.1, 3600  # gRPC takes no shorter time, and counts milliseconds in 32 bits.
PING_MS = 20_000  # A blocking command may have no deadline. Only a ping then detects that its node is gone.
_MEANINGS = (
    ("Connection refused", "connection refused: is henged running there?"),
    ("Deadline Exceeded|timed out|Timeout occurred", "no answer in time"),
    ("resolution failed|errors resolving", "the name of the host is not known"),
    ("certificate.verify.failed", "its certificate is not from the authority in Tls.ca, or has expired"),
    ("wrong.version.number", "it doesn't speak TLS: leave out tls="),
    ("failed to connect.*(Socket closed|reset by peer|Broken pipe|End of TCP|http1|HTTP/2|SETTINGS)",
     "it closed the connection at once: is this its client port, and does it need tls= with a certificate?"),
)


def dial(address: str, credentials: Credentials, use_proxy: bool, timeout: float) -> grpc.Channel:
    """gRPC gives the connection up if it isn't made within `timeout`, which it knows as the least backoff."""
    timeout_ms = math.ceil(min(max(timeout, DIAL_MIN_S), DIAL_MAX_S) * 1000)
    options = [("grpc.enable_http_proxy", int(use_proxy)), ("grpc.enable_retries", 0),
               ("grpc.use_local_subchannel_pool", 1), ("grpc.max_receive_message_length", REPLY_BYTES_MAX),
               ("grpc.keepalive_time_ms", PING_MS), ("grpc.keepalive_timeout_ms", PING_MS),
               ("grpc.http2.max_pings_without_data", 0), ("grpc.dns_ares_query_timeout", 1500),
               ("grpc.min_reconnect_backoff_ms", timeout_ms), ("grpc.initial_reconnect_backoff_ms", timeout_ms)]
    if credentials.pems is None:
        return grpc.insecure_channel(f"dns:///{address}", options)
    return grpc.secure_channel(f"dns:///{address}", grpc.ssl_channel_credentials(*credentials.pems), options)


def without_thread(address: str, error: RuntimeError) -> Failure:
    return Failure(Cause.LOST, Code.UNAVAILABLE, f"{address}: {error}: raise the process's limit on threads")


def failure_of(address: str, end: grpc.RpcError) -> Failure:
    code, words = Code(end.code().value[0]), end.details() or ""
    if code == Code.UNIMPLEMENTED:
        words = "it doesn't know this call: is this the client port of a current henged?"
    if code in (Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED):
        words = next((meaning for part, meaning in _MEANINGS if re.search(part, words, re.IGNORECASE)), words)
    if code in DENIALS:
        return Failure(Cause.REFUSED, code, f"{address}: {words}")
    if code in (Code.CANCELLED, Code.UNKNOWN, Code.INTERNAL):  # gRPC also reports a broken connection with these codes.
        code = Code.UNAVAILABLE
    return Failure(Cause.SILENT if code == Code.DEADLINE_EXCEEDED else Cause.LOST, code, f"{address}: {words}")
