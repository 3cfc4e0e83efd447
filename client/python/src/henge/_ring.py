"""One version of the ring, indexed for looking up the owners of a key. Immutable, so threads share it."""

import binascii
import bisect

from ._results import Bucket, Member
from .v1 import admin_pb2

PARTITIONS = 16384


def hash_tag(key: bytes) -> bytes:
    """Returns the part of the key that decides its slot: its hash tag, or the whole key if it has none."""
    tag, closed, _ = key.partition(b"{")[2].partition(b"}")
    return tag if tag and closed else key


def _bucket(of: admin_pb2.RingBucket) -> Bucket:
    return Bucket(of.name, of.kind, of.conflict, of.mode, of.read_quorum, of.write_quorum, of.ttl_ms / 1000 or None,
                  "together" if of.HasField("home") else "spread", of.redis_db if of.HasField("redis_db") else None,
                  of.max_memory_bytes or None, of.eviction or None, len(of.tablets) or None)


class Ring:
    def __init__(self, reply: admin_pb2.RingReply) -> None:
        self.cluster, self.version, self.leases = reply.cluster, reply.version, reply.leases
        self.replacing_writes = reply.replacing_writes
        self.members = {node.id: Member(node.id, node.name, node.address, node.zone) for node in reply.nodes}
        self.buckets = {bucket.name: _bucket(bucket) for bucket in reply.buckets}
        self.databases = {bucket.redis_db: bucket.name for bucket in reply.buckets if bucket.HasField("redis_db")}
        self._homes = {bucket.name: bucket.home for bucket in reply.buckets if bucket.HasField("home")}
        self._tablets = {bucket.name: [(tablet.last_slot, tablet.partition) for tablet in bucket.tablets]
                         for bucket in reply.buckets}
        self._lasts = [part.last for part in reply.ranges]
        self._owners = [[self.members[owner] for owner in part.owners] for part in reply.ranges]

    def owners(self, bucket: str, key: bytes) -> list[Member]:
        partition = self._homes.get(bucket)
        if partition is None:
            slot = binascii.crc_hqx(hash_tag(key), 0) % PARTITIONS
            tablets = self._tablets.get(bucket)
            partition = tablets[bisect.bisect_left(tablets, (slot, 0))][1] if tablets else slot
        return self._owners[bisect.bisect_left(self._lasts, partition)]
