#!/usr/bin/python3
"""Henge from Python, over the stubs that protoc makes of client.proto: see docs/reference/other-languages.md.

Usage: client.py [HOST:PORT]
"""
import secrets
import sys
import time

import grpc
from henge.v1 import client_pb2 as pb
from henge.v1 import client_pb2_grpc

DEADLINE_EXCEEDED, NOT_FOUND = 4, 5  # google.rpc.Code
ATTEMPTS_MAX = 4
VALID_S = 1  # A node begins an attempt within this time, or never.
CLOCK_DRIFT_MAX = 1 / 2000


class NodeClock:
    """The node's clock, as its last reply has told it. Begin with a read: until then a mutation has no time limit."""

    def __init__(self) -> None:
        self._id, self._time_us, self._heard_at = 0, 0, 0.0

    def hear(self, reply: pb.Reply) -> pb.Reply:
        self._id, self._time_us, self._heard_at = reply.clock_id, reply.time_us, time.monotonic()
        return reply

    def limit(self, request: pb.Request, due: float) -> None:
        """Makes the node refuse the request once time.monotonic() has passed `due`."""
        passed_us = int((due - self._heard_at) * (1 - CLOCK_DRIFT_MAX) * 1e6)
        request.clock_id, request.valid_until_us = self._id, self._time_us + passed_us if self._id else 0


clock = NodeClock()


def checked(reply):
    if reply.code != 0:
        raise RuntimeError(f"{reply.code}: {reply.message}")
    return reply


def mutate(call, **fields):
    """Makes a put or a delete. The op id lets it take effect once, however often it is sent."""
    request = pb.Request(op_id_high=secrets.randbits(64), op_id_low=secrets.randbits(64), **fields)
    begun = time.monotonic()
    for attempt in range(1, ATTEMPTS_MAX + 1):
        due = time.monotonic() + VALID_S
        clock.limit(request, due)
        request.attempt, request.retry_age_us = attempt, int((due - begun) * 1e6) if request.retry else 0
        try:
            reply = clock.hear(call(request, timeout=5))
        except grpc.RpcError as error:  # no reply came: nobody knows whether the node has done it
            reply = pb.Reply(code=error.code().value[0], message=error.details(), outcome=pb.OUTCOME_UNKNOWN)
        if reply.outcome == pb.OUTCOME_UNKNOWN:
            # The attempt may still be on its way. Until it is due, it could undo whatever is written next.
            time.sleep(max(due - time.monotonic(), 0))
            request.retry = True
        elif reply.code != DEADLINE_EXCEEDED:  # With that code the attempt came late, or was for another clock.
            break
    return checked(reply)


def scan(kv, prefix):
    page = pb.ScanPageReply()
    while not page.done:
        page = checked(kv.Scan(pb.ScanPageRequest(prefix=prefix, cursor=page.cursor), timeout=5))
        yield from page.entries


def main(address):
    kv = client_pb2_grpc.KvStub(grpc.insecure_channel(address))

    def get(key):
        reply = clock.hear(kv.Get(pb.Request(key=key), timeout=5))
        # A missing key is an answer. Of a missing bucket the node says that it did nothing.
        absent = reply.code == NOT_FOUND and reply.outcome != pb.OUTCOME_NOT_APPLIED
        return reply if absent else checked(reply)

    seen = get(b"python:cart")  # there is no value yet, but a context
    for item in (b"milk", b"tea"):  # two writers that have seen the same: both values stay
        mutate(kv.Put, key=b"python:cart", value=item, context=seen.context)
    cart = get(b"python:cart")
    print("in conflict:", *sorted(value.decode() for value in cart.values))
    mutate(kv.Put, key=b"python:cart", value=b" and ".join(sorted(cart.values)), context=cart.context)
    print("merged:", *(value.decode() for value in get(b"python:cart").values))

    for entry in scan(kv, b"python:"):
        print("found:", entry.key.decode())
        mutate(kv.Delete, key=entry.key, context=entry.context)
    print("left:", len(get(b"python:cart").values))


if __name__ == "__main__":
    main(sys.argv[1] if len(sys.argv) > 1 else "127.0.0.1:7400")
