// Lets flushes and compactions leave out the records of dropped partitions (P46). Internal to storage.
//
// Thread-safe; RocksDB calls it on its own threads.
#pragma once

#include <rocksdb/compaction_filter.h>

#include <memory>

#include "storage/records/generations.h"

namespace henge {

std::shared_ptr<rocksdb::CompactionFilterFactory> MakeDroppedFilters(std::shared_ptr<const Generations> generations);

}  // namespace henge
