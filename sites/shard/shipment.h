// Brings some records to another site (S8). The journal's shipper and the walks both use this.
//
// On the shard's loop. The core outlives the tasks.
#pragma once

#include <set>
#include <vector>

#include "core/runtime/task.h"
#include "sites/shard/shard_core.h"

namespace henge {

// Of one shipment. A larger record goes alone.
inline constexpr size_t kShipmentRecordsMax = 1024;
inline constexpr size_t kShipmentBytesMax = size_t{1} << 20;

enum class ShipWay : uint8_t {
  kAtOnce,
  kOfferFirst,  // only the records go that differ there
  kCheck,       // likewise, but it gives the writes of the other site time to come, and counts what differs then
};

// Reads the records after the call. Returns the partitions in which the site may still lack one of them.
Task<std::set<PartitionId>> ShipRecords(ShardCore* core, FeedPtr feed, std::vector<RecordKey> keys, ShipWay way);

}  // namespace henge
