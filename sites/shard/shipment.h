// Ships a set of records to another site (S8). Both Shipper and Walker use this.
//
// Runs on the shard's loop. The core must outlive the tasks.
#pragma once

#include <set>
#include <vector>

#include "core/runtime/task.h"
#include "sites/shard/shard_core.h"

namespace henge {

// Limits on one shipment. A record above the byte limit is shipped alone.
inline constexpr size_t kShipmentRecordsMax = 1024;
inline constexpr size_t kShipmentBytesMax = size_t{1} << 20;

enum class ShipWay : uint8_t {
  kAtOnce,
  kOfferFirst,  // Offers digests first, and ships only the records that differ at the site.
  kCheck,  // Like kOfferFirst, but gives writes in flight time to arrive, and counts the records that still differ.
};

// Ships the records named by `keys`, which are read after this call begins. Returns the partitions in which the other
// site may still lack one of these records.
Task<std::set<PartitionId>> ShipRecords(ShardCore* core, FeedPtr feed, std::vector<RecordKey> keys, ShipWay way);

}  // namespace henge
