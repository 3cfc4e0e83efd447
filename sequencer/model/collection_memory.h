// A node's memory budget for large collections, whose members span several records (pages). One shard may use the whole
// budget, because the Redis databases all lie on one shard. When the budget is used up, each shard that uses more than
// an equal part of it unloads collections.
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
  // The size limit of one command. The limits of a long-running job are derived from it.
  const size_t command_bytes_max;
  std::atomic<size_t> bytes = 0;
};

}  // namespace henge
