// Figures for operators. No code may depend on them, because they depend on when the background jobs ran.
#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/version.h>
#if ROCKSDB_MAJOR >= 8
#include <rocksdb/advanced_cache.h>
#endif

#include "absl/strings/numbers.h"
#include "storage/records/key_format.h"
#include "storage/rocksdb/database/background_work.h"
#include "storage/rocksdb/database/space_reclaimer.h"
#include "storage/rocksdb/database/write_pace.h"
#include "storage/rocksdb/rocks_engine.h"

namespace henge {
namespace {

uint64_t Property(rocksdb::DB& db, const rocksdb::Slice& name) {
  uint64_t value = 0;
  return db.GetIntProperty(name, &value) ? value : 0;
}

}  // namespace

// These three choose between ways with the same result. A deterministic store doesn't ask RocksDB.

bool RocksEngine::HasBlobFiles() const { return Property(*parts_.db, rocksdb::DB::Properties::kLiveBlobFileSize) > 0; }

StoreEngine::TableRoom RocksEngine::table_room() const {
  // Compactions hurry by then, and clients' writes are not slowed down yet.
  constexpr int kNewTablesToWait = kNewTablesBehind + 8;
  if (level() < kLevelOfTables || tree_key_ == ClusterId{}) return TableRoom::kNever;
  std::string text;
  int tables = 0;
  const bool knows = parts_.flush_bytes == 0 &&
                     parts_.db->GetProperty(rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &text) &&
                     absl::SimpleAtoi(text, &tables);
  return knows && tables >= kNewTablesToWait ? TableRoom::kLater : TableRoom::kNow;
}

// Tables don't tell the sizes of the large values that they list, so each partition gets its share of them.
std::vector<uint64_t> RocksEngine::GuessSizes(const std::vector<PartitionId>& partitions) const {
  rocksdb::DB& db = *parts_.db;
  std::vector<uint64_t> sizes;
  sizes.reserve(partitions.size());
  uint64_t sum = 0;
  for (const PartitionId partition : partitions) {
    const std::string begin = PartitionBegin(partition);
    const std::string end = PartitionEnd(partition);
    const rocksdb::Range range(begin, end);
    uint64_t bytes = 0;
    if (!db.GetApproximateSizes(db.DefaultColumnFamily(), &range, 1, &bytes).ok()) bytes = 0;
    sum += sizes.emplace_back(bytes);
  }
  if (sum == 0) return sizes;
  const uint64_t blob_bytes = Property(db, rocksdb::DB::Properties::kLiveBlobFileSize);
  const double factor = 1 + static_cast<double>(blob_bytes) / static_cast<double>(sum);
  for (uint64_t& bytes : sizes) bytes = static_cast<uint64_t>(static_cast<double>(bytes) * factor);
  return sizes;
}

StoreFigures RocksEngine::figures() const {
  rocksdb::DB& db = *parts_.db;
  StoreFigures figures = figures_;
  figures.Add(parts_.work->figures());
  figures.unreadable += parts_.space->unreadable();
  // The memory of the memtables depends on the allocator. Plans of moves depend on this sum.
  const uint64_t in_memory =
      parts_.flush_bytes != 0 ? parts_.unflushed_bytes : Property(db, rocksdb::DB::Properties::kCurSizeAllMemTables);
  figures.data_bytes = Property(db, rocksdb::DB::Properties::kTotalSstFilesSize) +
                       Property(db, rocksdb::DB::Properties::kTotalBlobFileSize) + in_memory;
  figures.free_bytes = parts_.disk->free_bytes();
  figures.memory_bytes = Property(db, rocksdb::DB::Properties::kCurSizeAllMemTables) +
                         Property(db, rocksdb::DB::Properties::kEstimateTableReadersMem) + parts_.cache->GetUsage();
  return figures;
}

}  // namespace henge
