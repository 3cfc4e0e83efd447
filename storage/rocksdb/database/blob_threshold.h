// Leaves large values in their tables while the disk may be too small for them in blob files (P37). Internal to
// storage.
//
// A table compresses neighbouring values together, and a blob file each one alone. So a compaction that takes values
// out of the tables of an earlier release may write several times what it reads. While there is no room for that, the
// store uses the threshold of those releases.
//
// Owned by the store's DiskWatch; thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "core/runtime/tracer.h"

namespace rocksdb {
class DB;
class TablePropertiesCollectorFactory;
}  // namespace rocksdb

namespace henge {

class BlobThreshold {
 public:
  // Notes in each new table the bytes of its values from `bytes_min` on.
  static std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> MakeCollectors(uint64_t bytes_min);

  // `db` was opened with `bytes_min` and its collectors. It and `tracer` must outlive this.
  BlobThreshold(rocksdb::DB& db, uint64_t bytes_min, Tracer& tracer);

  // To be called after each measurement of the disk, with the free space that puts may still take. Blocks.
  void Fit(uint64_t spare_bytes);
  // To be called every few seconds, on a worker that no request waits for. It may open all tables.
  void Refresh(uint64_t now_s);

 private:
  static constexpr uint64_t kUnknown = UINT64_MAX;

  void Measure();

  rocksdb::DB& db_;
  const uint64_t bytes_min_;
  Tracer& tracer_;
  std::atomic<uint64_t> growth_bytes_{kUnknown};  // the most that the store grows if all such values leave the tables
  std::atomic<uint64_t> store_bytes_{0};
  std::atomic<bool> is_raised_{false};
  uint64_t refreshed_at_s_ = 0;  // the worker's
};

}  // namespace henge
