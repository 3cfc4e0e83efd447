// The settings of a node's part in the links between sites. Plain values.
#pragma once

#include <chrono>
#include <cstdint>

#include "core/base/time.h"

namespace henge {

struct SiteOptions {
  uint64_t journal_bytes_max = uint64_t{64} << 20;  // of all shards together, in memory and again on disk
  Duration away_max{0};                             // then a silent site is removed by force; 0 = never
  Duration check_interval = std::chrono::hours(24 * 7);
  Duration heartbeat = std::chrono::seconds(1);
  Duration ship_pause = std::chrono::milliseconds(10);  // between two shipments of a shard to one site
  size_t cut_part_bytes = size_t{1} << 20;  // a larger cut is staged at the other site, in parts of about this size
};

// A client's wait until other sites have the writes that this site has acknowledged (S14).
struct SiteWait {
  uint32_t sites = 1;   // how many
  MonotonicTime since;  // it concerns the writes that were acknowledged by then
  MonotonicTime until;  // a longer wait may be made of several with the same `since`
};

}  // namespace henge
