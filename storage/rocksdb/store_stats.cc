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

// Tables don't tell the sizes of the large values that they list, so a partition gets its share of them.
uint64_t RocksEngine::EstimateBytes(PartitionId partition) const {
  if (parts_.flush_bytes != 0) return 0;
  rocksdb::DB& db = *parts_.db;
  const std::string ends[] = {PartitionBegin(partition), PartitionEnd(partition), PartitionBegin(PartitionId(0)),
                              PartitionEnd(PartitionId(kPartitionCount - 1))};
  const rocksdb::Range ranges[] = {{ends[0], ends[1]}, {ends[2], ends[3]}};
  uint64_t bytes[2] = {};
  if (!db.GetApproximateSizes(db.DefaultColumnFamily(), ranges, 2, bytes).ok() || bytes[1] == 0) return 0;
  const double share = static_cast<double>(bytes[0]) / static_cast<double>(bytes[1]);
  return bytes[0] +
         static_cast<uint64_t>(share * static_cast<double>(Property(db, rocksdb::DB::Properties::kLiveBlobFileSize)));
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
