"""Nodes whose clients reach them through relays, which record the requests for one key and inject faults into them."""

import contextlib
import queue
import threading
from concurrent.futures import ThreadPoolExecutor

import grpc
from fixture import RedisNodes, henge, processes
from henge.v1 import client_pb2 as pb

STEP_KEYS = 5  # The keys of a step of a loop over a range, if the relay answers it.


def for_the_node(request):
    """Returns the request without the cursor of a step that the relay has made up."""
    passed = pb.Request()
    passed.CopyFrom(request)
    if request.range.cursor:
        passed.range.cursor = b""
    return passed


class Script:
    def __init__(self, key=None, faults=(), rival=None):
        self.key, self._faults, self._rival = key, iter(faults), rival
        self.requests = []  # Pairs of a node's number and a request.
        self.held = []  # Pairs of a stream's queue and a frame, which the client gets with the next request.

    def take(self, node, request):
        """Records a request. Returns the name of its fault, or a reply to send in place of the node's."""
        keys = [one.words[1] for one in request.commands] if isinstance(request, pb.ExecuteRequest) else [request.key]
        if self.key not in keys:
            return ""
        self.requests.append((node, request))
        while self.held:
            replies, frame = self.held.pop()
            replies.put(frame)
        if isinstance(given := next(self._faults, ""), pb.Reply):
            reply = pb.Reply(id=request.id)
            reply.MergeFrom(given)
            return reply
        fault, *flags = given.split(" ")
        if fault == "rival":
            self._rival()
        if fault == "step":
            return pb.Reply(id=request.id, number=STEP_KEYS, cursor="".join(flags).encode(),
                            outcome=pb.OUTCOME_APPLIED if request.op == pb.OP_DELETE_RANGE else None)
        if not fault.isupper():
            return fault
        return pb.Reply(id=request.id, code=henge.Code[fault], message="by the relay",
                        outcome=pb.OUTCOME_UNKNOWN if "unknown" in flags else pb.OUTCOME_NOT_APPLIED,
                        retry_after_ms=200 * ("retry_after" in flags), busy_key="busy_key" in flags,
                        may_redo="may_redo" in flags,
                        facts={"without_owner": "without_owner" in flags, "state_version": int("behind" in flags),
                               "needed": 2 * ("unknown" in flags)})


class Relay(grpc.GenericRpcHandler):
    def __init__(self, nodes, number, channel):
        self._nodes, self._number, self._channel = nodes, number, channel

    def service(self, details):
        if details.method.endswith("/Session"):
            return grpc.stream_stream_rpc_method_handler(self._session, pb.ClientFrame.FromString,
                                                         pb.ServerFrame.SerializeToString)
        return grpc.unary_unary_rpc_method_handler(lambda data, context: self._single(details.method, data, context))

    def _single(self, method, data, context):
        kind = pb.ExecuteRequest if method.endswith("/Execute") else pb.Request
        fault = "" if "Admin/" in method else self._nodes.script.take(self._number, kind.FromString(data))
        if isinstance(fault, pb.Reply):
            return fault.SerializeToString()
        if fault == "silent":
            ended = threading.Event()
            if context.add_callback(ended.set):
                ended.wait()
            context.abort(grpc.StatusCode.DEADLINE_EXCEEDED, "by the relay")
        try:
            reply = self._channel.unary_unary(method)(data)
        except grpc.RpcError as error:
            context.abort(error.code(), error.details())
        if self._nodes.former and method.endswith("/GetRing"):
            reply += b"\x38\x00"  # Sets replacing_writes = false, since the last value of a field wins.
        if self._nodes.former and method.endswith("/GetClusterState"):
            reply += b"\x20\x00"  # Sets the cluster version (the field `level`) to 0.
        return context.abort(grpc.StatusCode.UNAVAILABLE, "by the relay") if fault == "lose" else reply

    def _session(self, frames, context):
        replies, to_lose, to_empty, to_hold = queue.SimpleQueue(), set(), set(), set()

        def passed():
            with contextlib.suppress(grpc.RpcError):
                for request in (request for frame in frames for request in frame.requests):
                    fault = self._nodes.script.take(self._number, request)
                    if isinstance(fault, pb.Reply):
                        replies.put(pb.ServerFrame(replies=[fault]))
                    elif fault != "silent":
                        to_lose.update([request.id] if fault == "lose" else [])
                        to_empty.update([request.id] if fault == "no-context" else [])
                        to_hold.update([request.id] if fault == "late" else [])
                        yield pb.ClientFrame(requests=[for_the_node(request)]).SerializeToString()

        def receive():
            with contextlib.suppress(grpc.RpcError):
                for frame in map(pb.ServerFrame.FromString, upstream):
                    if to_hold.intersection(reply.id for reply in frame.replies):
                        self._nodes.script.held.append((replies, frame))
                    else:
                        replies.put(frame)
            replies.put(None)

        upstream = self._channel.stream_stream("/henge.v1.Kv/Session")(passed())
        context.add_callback(upstream.cancel)
        context.send_initial_metadata([one for one in upstream.initial_metadata() or () if one[0].startswith("henge")])
        threading.Thread(target=receive, daemon=True).start()
        while (frame := replies.get()) and not to_lose.intersection(reply.id for reply in frame.replies):
            for reply in frame.replies:
                if reply.id in to_empty:
                    reply.context = b""
            yield frame
        context.abort(grpc.StatusCode.UNAVAILABLE, "by the relay")


class RelayedNodes(RedisNodes):
    former = False  # If true, new clients see the nodes as being of cluster version 0.5.

    def __enter__(self):
        self.script = Script()
        self.direct = [f"127.0.0.1:{port}" for port in processes.free_ports(self.size)]
        self._relays = contextlib.ExitStack()
        return super().__enter__()

    def start(self, i):
        super().start(i)
        options = [("grpc.enable_http_proxy", 0), ("grpc.initial_reconnect_backoff_ms", 100)]
        channel = self._relays.enter_context(grpc.insecure_channel(self.direct[i], options))
        server = grpc.server(ThreadPoolExecutor(16), [Relay(self, i, channel)])
        server.add_insecure_port(f"127.0.0.1:{self.client_ports[i]}")
        server.start()
        self._relays.callback(lambda: server.stop(None).wait())

    def _command(self, i):
        return [*super()._command(i), "--client-listen", self.direct[i]]

    def __exit__(self, *error):
        self._relays.close()
        super().__exit__(*error)
