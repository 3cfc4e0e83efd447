// Chooses a node's number of shards from its settings and its machine's cores.
#pragma once

#include <algorithm>

#include "node/config/node_config.h"
#include "platform/os/usable_cpu.h"

namespace henge {

inline constexpr int kShardsDefaultMax = 8;

inline int ShardCount(const NodeConfig& config) {
  if (config.shards > 0) return config.shards;
  // Half of the cores are left for gRPC, commits and RocksDB. With more shards, each shard would also have fewer writes
  // to batch together.
  return std::clamp(static_cast<int>(UsableCores()) / 2, 1, kShardsDefaultMax);
}

}  // namespace henge
