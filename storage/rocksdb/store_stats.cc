// Figures for operators. No code may depend on them, because they depend on when the background jobs ran.
#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/version.h>
#if ROCKSDB_MAJOR >= 8
#include <rocksdb/advanced_cache.h>
#endif

#include "storage/rocksdb/database/background_work.h"
#include "storage/rocksdb/database/space_reclaimer.h"
#include "storage/rocksdb/rocks_engine.h"

namespace henge {
namespace {

uint64_t Property(rocksdb::DB& db, const rocksdb::Slice& name) {
  uint64_t value = 0;
  return db.GetIntProperty(name, &value) ? value : 0;
}

}  // namespace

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
