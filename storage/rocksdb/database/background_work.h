// Measures flushes and compactions, and how long writes had to wait for them. Internal to storage.
//
// Shared by the store and its RocksDB, which reports each job here. Thread-safe.
#pragma once

#include <rocksdb/listener.h>

#include <atomic>
#include <cstdint>
#include <mutex>

#include "storage/records/store_engine.h"
#include "storage/rocksdb/database/plans/level_plan.h"

namespace henge {

class BackgroundWork final : public rocksdb::EventListener {
 public:
  // `env` must outlive this.
  explicit BackgroundWork(rocksdb::Env& env) : env_(env) {}

  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& job) override;
  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo& job) override;
  void OnStallConditionsChanged(const rocksdb::WriteStallInfo& info) override;

  // Only the figures of background jobs are set. A stall that has not ended counts until now.
  StoreFigures figures() const;
  // Of the records, since the start.
  FileBytes flushed() const;

 private:
  rocksdb::Env& env_;
  mutable std::mutex mutex_;  // for the writers of the next two
  StoreFigures figures_;
  FileBytes flushed_;
  std::atomic<uint32_t> stalling_{0};  // a bit for each column family that slows writes down or stops them
  std::atomic<uint64_t> stalled_since_micros_{0};
};

}  // namespace henge
