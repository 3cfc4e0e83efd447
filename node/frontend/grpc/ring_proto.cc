#include "node/frontend/grpc/ring_proto.h"

#include <algorithm>

#include "core/base/release_level.h"
#include "core/model/messages/cluster_header.h"
#include "core/model/ring/bucket_changes.h"

namespace henge {
namespace {

void FillRingBucket(const Bucket& bucket, v1::RingBucket* out) {
  out->set_name(bucket.name);
  out->set_kind(KindOf(bucket));
  out->set_conflict(NameOf(bucket.typed ? ConflictPolicy::kNone : bucket.conflict));
  out->set_mode(NameOf(bucket.mode));
  out->set_read_quorum(bucket.read_quorum);
  out->set_write_quorum(bucket.write_quorum);
  out->set_ttl_ms(bucket.ttl_ms);
  if (bucket.tablets.is_together()) out->set_home(bucket.tablets[0].partition.value());
  if (bucket.tablets.is_ranged()) {
    for (const Tablet& tablet : bucket.tablets.listed()) {
      v1::RingTablet* const added = out->add_tablets();
      added->set_first_slot(tablet.first_slot);
      added->set_last_slot(tablet.last_slot);
      added->set_partition(tablet.partition.value());
    }
  }
  if (bucket.redis_db.has_value()) out->set_redis_db(*bucket.redis_db);
  if (!bucket.cache.has_value()) return;
  out->set_max_memory_bytes(bucket.cache->bytes_max);
  out->set_eviction(NameOf(bucket.cache->eviction));
}

}  // namespace

void FillRing(const Ring& ring, v1::RingReply* reply) {
  const ClusterState& state = ring.state();
  reply->set_cluster(ClusterHeaderValue(state.origin()));
  reply->set_version(state.version.value());
  reply->set_leases(state.level >= kLevelOfLeases);
  reply->set_replacing_writes(state.level >= kLevelOfReplacingWrites);
  for (const Member& member : state.members) {
    v1::RingNode* const node = reply->add_nodes();
    node->set_id(member.id.value());
    node->set_name(member.name);
    node->set_address(member.client_address);
    node->set_zone(member.zone);
  }
  for (const Bucket& bucket : state.buckets) FillRingBucket(bucket, reply->add_buckets());
  v1::RingRange* range = nullptr;
  for (uint32_t partition = 0; partition < kPartitionCount; ++partition) {
    const std::span<const MemberId> owners = ring.Owners(PartitionId(partition));
    if (range == nullptr || !std::ranges::equal(owners, ring.Owners(PartitionId(partition - 1)))) {
      range = reply->add_ranges();
      range->set_first(partition);
      for (const MemberId owner : owners) range->add_owners(owner.value());
    }
    range->set_last(partition);
  }
}

}  // namespace henge
