// All settings of RocksDB. Internal to storage.
#pragma once

#include <memory>
#include <string>

#include "storage/records/store_engine.h"
#include "storage/rocksdb/database/sticky_status.h"

namespace rocksdb {
class Cache;
struct ColumnFamilyOptions;
struct Options;
}  // namespace rocksdb

namespace henge {

// How many compactions a store runs at once. Each of them may be divided among threads, too.
int CompactionsAtOnce(int compaction_threads);

// The size of the first two levels of a store with these options, at about which its writes stop.
uint64_t FirstLevelsBytesMax(const rocksdb::Options& options);

std::shared_ptr<rocksdb::Cache> MakeBlockCache(const StoreOptions& options);

// For the store itself. `env` is never null.
rocksdb::Options MakeRocksOptions(const StoreOptions& options, rocksdb::Env* env, std::shared_ptr<rocksdb::Cache> cache,
                                  std::shared_ptr<StickyStatus> sticky);

// The column family of the records. Hints have other keys, and keep the options of their store.
rocksdb::ColumnFamilyOptions MakeRecordsOptions(const StoreOptions& options, const rocksdb::Options& store);

// The column family of the Merkle leaves: a few million small values at most, each overwritten now and then.
inline constexpr char kLeavesFamily[] = "leaves";
rocksdb::ColumnFamilyOptions MakeLeavesOptions(const rocksdb::Options& store);

// For a read-only replay of the log. RocksDB reports some damage only in its info log, with the name of the file. That
// text is added to `*findings`.
rocksdb::Options MakeInspectOptions(const StoreOptions& options, rocksdb::Env* env, std::string* findings);

}  // namespace henge
