// The options of a node's work for the links between sites. All are plain values.
#pragma once

#include <chrono>
#include <cstdint>

#include "core/base/time.h"

namespace henge {

struct SiteOptions {
  // Maximum size of the journals of all shards together. It applies in memory, and again on disk.
  uint64_t journal_bytes_max = uint64_t{64} << 20;
  Duration away_max{0};  // A site that is silent for this long is removed by force. 0 means never.
  Duration check_interval = std::chrono::hours(24 * 7);
  Duration heartbeat = std::chrono::seconds(1);
  Duration ship_pause = std::chrono::milliseconds(10);  // The pause between two shipments of a shard to one site.
  size_t cut_part_bytes = size_t{1} << 20;  // A larger cut is staged at the other site, in parts of about this size.
};

// Describes a client's wait until other sites have the writes that this site has acknowledged (S14).
struct SiteWait {
  uint32_t sites = 1;   // The number of sites that must have the writes.
  MonotonicTime since;  // The wait covers the writes that were acknowledged by this time.
  MonotonicTime until;  // The deadline. A longer wait may consist of several waits with the same `since`.
};

}  // namespace henge
