#!/usr/bin/python3
"""Which nodes own a key: reads the ring from any node, so that requests can go straight to an owner.

Usage: routing.py HOST:PORT KEY...     over stubs as client.py has them: see docs/reference/other-languages.md
"""
import binascii
import sys

import grpc
from henge.v1 import admin_pb2, admin_pb2_grpc

PARTITIONS = 16384


class Ring:
    """The owners of all keys, as one version of the cluster state has them."""

    def __init__(self, ring: admin_pb2.RingReply) -> None:
        self.version = ring.version
        addresses = {node.id: node.address for node in ring.nodes}
        self._owners = []
        for part in ring.ranges:
            self._owners += [[addresses[owner] for owner in part.owners]] * (part.last - part.first + 1)

    def owners(self, key):
        """The addresses of the owners, the first choice first."""
        begin = key.find(b"{")
        end = key.find(b"}", begin + 1)
        tag = key[begin + 1:end] if begin >= 0 and end > begin + 1 else key
        return self._owners[binascii.crc_hqx(tag, 0) % PARTITIONS]


def fetch(address):
    admin = admin_pb2_grpc.AdminStub(grpc.insecure_channel(address))
    return Ring(admin.GetRing(admin_pb2.RingRequest(), timeout=5))


if __name__ == "__main__":
    ring = fetch(sys.argv[1])
    for word in sys.argv[2:]:
        print(f"{word}:", *ring.owners(word.encode()))
