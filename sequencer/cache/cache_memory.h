// The memory of a node for caches. Shared by its shards; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

#include "sequencer/model/cache/cache_table.h"

namespace henge {

class CacheMemory {
 public:
  CacheMemory(size_t limit, size_t shard_count) : bytes_max(limit), shards(shard_count) {}

  std::shared_ptr<CacheUsage> UsageOf(BucketId bucket) {
    const std::lock_guard lock(mutex_);
    std::erase_if(usages_, [](const auto& one) { return one.second.expired(); });
    std::shared_ptr<CacheUsage> usage = usages_[bucket].lock();
    if (usage == nullptr) usages_[bucket] = usage = std::make_shared<CacheUsage>();
    return usage;
  }

  // Returns an id that distinguishes this process from the node's earlier processes, whose cached data is gone. The
  // first call derives the id from `random`.
  uint64_t Process(uint64_t random) {
    const std::lock_guard lock(mutex_);
    if (process_ == 0) process_ = random | 1;
    return process_;
  }

  const size_t bytes_max;
  const size_t shards;

 private:
  std::mutex mutex_;
  // Protected by mutex_:
  std::map<BucketId, std::weak_ptr<CacheUsage>> usages_;
  uint64_t process_ = 0;
};

}  // namespace henge
