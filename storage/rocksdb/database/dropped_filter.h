// A compaction filter by which RocksDB omits the records of dropped partitions from each new table (P46). Internal to
// storage.
//
// Thread-safe; RocksDB calls it on its own threads.
#pragma once

#include <rocksdb/compaction_filter.h>

#include <memory>

#include "storage/records/generations.h"

namespace henge {

std::shared_ptr<rocksdb::CompactionFilterFactory> MakeDroppedFilters(std::shared_ptr<const Generations> generations);

}  // namespace henge
