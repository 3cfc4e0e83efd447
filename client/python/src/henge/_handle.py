"""The part that Client and AsyncClient share: their settings and their views."""

import copy
import functools
import inspect
import math
import sys
import weakref
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Concatenate, ParamSpec, Self, TypeVar, Unpack

from . import _checks
from ._checks import Seconds
from ._cluster import Cluster, Settings
from ._credentials import CredentialSource, File, Tls, Token
from ._node import DialSettings
from ._running import Hook
from ._scope import Options, Scope

P = ParamSpec("P")
T = TypeVar("T")

CONNECT_S = 3
BUCKET_CHANGES = ("create_bucket", "set_bucket", "drop_bucket")


class _Keepalive:
    pass


class Handle:
    _serves_loops = False

    def __init__(self, endpoints: str | Iterable[str] = "127.0.0.1:7400", *, tls: Tls | None = None,
                 token: Token | None = None, token_file: File | None = None, connect_timeout: Seconds | None = None,
                 failover_timeout: Seconds = 0.5, cluster: str | None = None, endpoints_only: bool = False,
                 use_proxy: bool = False, in_flight_max: int = 2048, in_flight_bytes_max: int = 64 << 20,
                 hook: Hook | None = None, **options: Unpack[Options]) -> None:
        """Makes a client, which connects at its first call.

        `endpoints`: host:port of any nodes, separated by commas.
        `token`: the token, or a function that returns it. The client's threads call it for each connection, and after
        a refusal.
        `connect_timeout`: the time for a dial, by default 3 s. If it is given, no call waits longer for the client's
        first connection. Otherwise each call waits within its own timeout.
        `failover_timeout`: a call goes to another node once its node has served no call for this long.
        `cluster`: the id of the cluster. By default the client stays with the first cluster that answers.
        `endpoints_only`: dial no node other than the endpoints.
        `use_proxy`: obey http_proxy and the related environment variables.
        `in_flight_max` and `in_flight_bytes_max`: calls beyond these limits wait for their turn.
        `hook`: gets a henge.Call, and returns a context manager that the client enters around that call.
        `options`: the defaults of all calls.
        """
        if hook is not None and not callable(hook):
            raise TypeError("hook must be a function that takes a henge.Call and returns a context manager")
        dial_s = _checks.seconds(CONNECT_S if connect_timeout is None else connect_timeout, "connect_timeout",
                                 may_be_zero=False)
        dials = DialSettings(CredentialSource(tls, token, token_file), use_proxy, dial_s,
                             _checks.seconds(failover_timeout, "failover_timeout", may_be_zero=False))
        settings = Settings(_checks.endpoints(endpoints), endpoints_only,
                            None if cluster is None else _checks.text(cluster, "cluster"),
                            math.inf if connect_timeout is None else dial_s, dials,
                            _checks.integer(in_flight_max, "in_flight_max", 1, sys.maxsize),
                            _checks.integer(in_flight_bytes_max, "in_flight_bytes_max", 1, sys.maxsize), hook,
                            self._serves_loops)
        self._scope = Scope(Cluster(settings), _Keepalive()).using(options)
        weakref.finalize(self._scope.keepalive, self._scope.cluster.abandon).atexit = False

    def with_options(self, **options: Unpack[Options]) -> Self:
        """Returns a view with other default options. Views share the connections, so closing one closes all."""
        view = copy.copy(self)
        view._scope = self._scope.using(options)
        return view

    def bucket(self, name: str) -> Self:
        """Returns a view whose calls go to the bucket `name`."""
        return self.with_options(bucket=name)

    def __repr__(self) -> str:
        bucket = f", bucket={self._scope.bucket!r}" if self._scope.bucket else ""
        return f"henge.{type(self).__name__}({','.join(self._scope.cluster.settings.endpoints)!r}{bucket})"


def options_of(operation: str | None, arguments: tuple[Any, ...], keywords: Mapping[str, Any]) -> Mapping[str, Any]:
    """Returns the options from which the hook learns the bucket of a call."""
    if operation in BUCKET_CHANGES:
        return {"bucket": arguments[0] if arguments else keywords.get("name")}
    return keywords


def describe(method: Callable[..., object], like: Callable[..., object]) -> None:
    """Copies the name, docstring and signature of `like` to `method`, so that help() shows them."""
    functools.update_wrapper(method, like, assigned=("__name__", "__doc__"), updated=())
    signature = inspect.signature(like)
    first, *rest = signature.parameters.values()
    result = like if isinstance(like, type) else signature.return_annotation.__args__[-1]
    vars(method)["__signature__"] = inspect.Signature([inspect.Parameter("self", first.kind), *rest],
                                                      return_annotation=result)


def factory(kind: Callable[Concatenate[Scope, P], T]) -> Callable[Concatenate[Handle, P], T]:
    """Returns a client method that calls `kind` with the client's Scope (its cluster and options) as first argument."""

    def method(self: Handle, /, *arguments: P.args, **keywords: P.kwargs) -> T:
        return kind(self._scope, *arguments, **keywords)

    describe(method, kind)
    return method
