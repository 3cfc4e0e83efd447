// Watches the free space of a store's disk (P37). Space that the next compaction needs doesn't count as free.
//
// Owned by the store; thread-safe. Class() and ClaimDue() are cheap. Look() asks the file system, so it runs on a
// worker.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "storage/records/store_engine.h"
#include "storage/rocksdb/database/blob_threshold.h"
#include "storage/rocksdb/database/compaction_room.h"

namespace henge {

class DiskWatch {
 public:
  // `threshold` is null in a deterministic store.
  DiskWatch(rocksdb::Env& env, std::string path, uint64_t free_bytes_for_writes, uint64_t free_bytes_for_control,
            std::unique_ptr<CompactionRoom> compactions, std::unique_ptr<BlobThreshold> threshold, Tracer& tracer);

  DiskClass Class() const { return class_.load(std::memory_order_relaxed); }
  // As of the last look, with the old files that are about to go; 0 before the first one.
  uint64_t free_bytes() const { return free_bytes_.load(std::memory_order_relaxed); }

  // Whether a new look is due. Returns true to only one caller, which must then let a worker call Look().
  bool ClaimDue();
  void Look();

 private:
  // `spare_bytes` remain free during the next compaction.
  DiskClass Classify(uint64_t free_bytes, uint64_t spare_bytes) const;

  rocksdb::Env& env_;
  const std::string path_;
  const uint64_t free_bytes_for_writes_;
  const uint64_t free_bytes_for_control_;
  const std::unique_ptr<CompactionRoom> compactions_;
  const std::unique_ptr<BlobThreshold> threshold_;
  Tracer& tracer_;
  std::atomic<DiskClass> class_{DiskClass::kPlenty};
  std::atomic<uint64_t> free_bytes_{0};
  std::atomic<uint64_t> looked_at_micros_{0};
  std::atomic<bool> claimed_{false};
};

}  // namespace henge
