// A node's memory budget for collections that have pages. One shard may use all of it, because the Redis databases
// share a shard. When the budget is used up, the shards above an equal share unload collections.
//
// Shared by the sequencers of all shards; thread-safe.
#pragma once

#include <atomic>
#include <cstddef>

#include "core/model/messages/command_message.h"

namespace henge {

struct CollectionMemory {
  CollectionMemory(size_t limit, size_t shards, size_t command_limit = kLongJobBytesMax)
      : bytes_max(limit), share(limit / shards), command_bytes_max(command_limit) {}

  const size_t bytes_max;
  const size_t share;
  const size_t command_bytes_max;  // The bounds of a long job are derived from this size.
  std::atomic<size_t> bytes = 0;
};

}  // namespace henge
