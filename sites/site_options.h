// The options of a node's work for the links between sites. All are plain values.
#pragma once

#include <chrono>
#include <cstdint>

#include "core/base/time.h"

namespace henge {

struct SiteOptions {
  // The maximum size of all shards' journals together. A journal lists the changes that other sites have yet to get.
  // The limit applies to memory and to the disk separately.
  uint64_t journal_bytes_max = uint64_t{64} << 20;
  Duration away_max{0};  // Another site that is silent for this long is removed by force. 0 means never.
  Duration check_interval = std::chrono::hours(24 * 7);
  Duration heartbeat = std::chrono::seconds(1);
  // The pause between two messages with records that one shard sends to one other site.
  Duration ship_pause = std::chrono::milliseconds(10);
  // A consistent copy of a partition (a cut) that exceeds this size is sent in parts of about this size. The other site
  // keeps the parts until it has them all.
  size_t cut_part_bytes = size_t{1} << 20;
};

// Describes a client's wait until other sites have the writes that this site has acknowledged (S14).
struct SiteWait {
  uint32_t sites = 1;   // The number of sites that must have the writes.
  MonotonicTime since;  // The wait covers the writes that were acknowledged by this time.
  MonotonicTime until;  // The deadline. A longer wait may consist of several waits with the same `since`.
};

}  // namespace henge
