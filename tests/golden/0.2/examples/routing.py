#!/usr/bin/python3
"""Which nodes own a key: reads the ring from any node, so that requests can go straight to an owner.

Usage: routing.py HOST:PORT KEY...     over stubs as client.py has them: see docs/other-languages.md
"""
import binascii
import sys

import grpc
from henge.v1 import admin_pb2, admin_pb2_grpc

PARTITIONS = 16384
FORM_MAX = 5


class Reader:
    """Reads the bytes of a cluster state, in the forms of docs/FORMAT.md."""

    def __init__(self, data):
        self._data, self._at = data, 0

    def skip(self, count):
        self._at += count

    def byte(self):
        self._at += 1
        return self._data[self._at - 1]

    def varint(self):
        value, shift, more = 0, 0, True
        while more:
            byte = self.byte()
            value |= (byte & 0x7F) << shift
            shift, more = shift + 7, byte >= 0x80
        return value

    def text(self):
        size = self.varint()
        self._at += size
        return self._data[self._at - size:self._at].decode()


class Ring:
    """The owners of all keys, as one version of the cluster state has them."""

    def __init__(self, state):
        read = Reader(state)
        form = read.byte()
        if form > FORM_MAX:
            raise ValueError(f"the cluster state has form {form}, this program knows {FORM_MAX}: send requests to any node")
        read.skip(8)  # the cluster's id
        if form >= 3:
            read.skip(8 * read.varint())  # its former ids
        self.version = read.varint()
        read.varint()  # copies of each key
        addresses = self._read_members(read, form)
        read.varint()  # the next bucket's id
        for _ in range(read.varint()):
            self._skip_bucket(read)
        self._owners = []
        while len(self._owners) < PARTITIONS:
            partitions = read.varint()
            self._owners += [[addresses[read.varint()] for _ in range(read.varint())]] * partitions

    @staticmethod
    def _read_members(read, form):
        """{id: client address}."""
        addresses = {}
        for _ in range(read.varint()):
            member, _ = read.varint(), read.text()
            addresses[member] = read.text()
            read.text()  # the address for members
            read.text()  # the zone
            read.varint()  # the weight
            read.skip((8 if form >= 2 else 0) + (1 if form >= 4 else 0) + (1 if form >= 5 else 0))
        return addresses

    @staticmethod
    def _skip_bucket(read):
        read.varint()
        read.text()
        read.skip(1)
        read.varint()
        read.varint()
        read.skip(2)
        read.varint()

    def owners(self, key):
        """The addresses of the owners, the first choice first."""
        begin = key.find(b"{")
        end = key.find(b"}", begin + 1)
        tag = key[begin + 1:end] if begin >= 0 and end > begin + 1 else key
        return self._owners[binascii.crc_hqx(tag, 0) % PARTITIONS]


def fetch(address):
    admin = admin_pb2_grpc.AdminStub(grpc.insecure_channel(address))
    return Ring(admin.GetClusterState(admin_pb2.ClusterStateRequest(), timeout=5).state)


if __name__ == "__main__":
    ring = fetch(sys.argv[1])
    for word in sys.argv[2:]:
        print(f"{word}:", *ring.owners(word.encode()))
