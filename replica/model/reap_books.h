// The data that a shard keeps in memory for reaping. Its replica, hints and coordinator use it on each request.
//
// A value of one loop, owned by the shard; it outlives the three.
#pragma once

#include <cstdint>

#include "absl/container/flat_hash_map.h"
#include "core/base/ids.h"
#include "core/model/ring/record_key.h"
#include "replica/model/copy_doubts.h"
#include "replica/model/era_table.h"
#include "replica/model/reap_backlog.h"
#include "replica/model/reap_places.h"
#include "replica/model/request_ages.h"
#include "replica/model/write_throttle.h"

namespace henge {

struct ReapBooks {
  EraTable eras;
  CopyDoubts doubts;
  RequestAges requests;
  ReapPlaces places;
  // How many deleted or expiring records this shard has stored in the partitions whose rounds it leads.
  uint64_t deletes = 0;
  // The partitions that this shard leads, and whose rounds have lately been full.
  absl::flat_hash_map<PartitionId, ReapBacklog> backlogs;
  // Of the buckets that have many dead records. Writers count their records there, and only read the other fields.
  mutable absl::flat_hash_map<BucketId, WriteThrottle> throttles;
  // The lowest recovery point of the other sites: all their renewals until then have come (S28).
  int64_t sites_heard_until_ms = 0;
  // All other sites have this one's writes up to this time, and this one has all that they wrote before they got them.
  int64_t sites_exchanged_until_ms = 0;
  // Records that are being erased, by their hashes. Copies that come in meanwhile are not worth storing (P23).
  absl::flat_hash_map<RecordKey, uint64_t> condemned;

  // Returns null if the bucket has no throttle.
  WriteThrottle* ThrottleOf(BucketId bucket) const {
    const auto found = throttles.empty() ? throttles.end() : throttles.find(bucket);
    return found == throttles.end() ? nullptr : &found->second;
  }

  void Forget(PartitionId partition) {
    absl::erase_if(condemned, [partition](const auto& one) { return one.first.partition == partition; });
  }
};

}  // namespace henge
