// How many shards a node has, by its settings and its machine.
#pragma once

#include <algorithm>

#include "node/config/node_config.h"
#include "platform/os/usable_cpu.h"

namespace henge {

inline constexpr int kShardsDefaultMax = 8;

inline int ShardCount(const NodeConfig& config) {
  if (config.shards > 0) return config.shards;
  // The other half of the cores is for gRPC, the commits and RocksDB; more loops make smaller batches.
  return std::clamp(static_cast<int>(UsableCores()) / 2, 1, kShardsDefaultMax);
}

}  // namespace henge
