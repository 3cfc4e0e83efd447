// The common base of StoreEngine and HintStore: a locked directory, a RocksDB in it, and the rules for failures (P36).
// Internal to storage.
//
// Owned by one store. Only that store's commit worker writes. `sticky`, `cache`, `work`, `disk`, `room`, `space` and
// reads of `db` are thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/runtime/batch_worker.h"
#include "storage/records/store_engine.h"
#include "storage/rocksdb/database/data_dir.h"
#include "storage/rocksdb/database/disk_watch.h"
#include "storage/rocksdb/database/open_snapshots.h"
#include "storage/rocksdb/database/sticky_status.h"
#include "storage/rocksdb/database/synced_mark.h"

namespace rocksdb {
class Cache;
class ColumnFamilyHandle;
class DB;
class Env;
class Status;
class WriteBatch;
}  // namespace rocksdb

namespace henge {

class BackgroundWork;
class Generations;
class LogOrder;
class SpaceReclaimer;

struct RocksBase {
  RocksBase();
  ~RocksBase();
  RocksBase(RocksBase&&) noexcept;
  RocksBase& operator=(RocksBase&&) noexcept;

  std::unique_ptr<rocksdb::Env> page_cache_env;  // null unless reads can ask the page cache alone
  std::unique_ptr<DataDir> dir;
  std::shared_ptr<Generations> generations;  // null in a store of hints
  std::shared_ptr<StickyStatus> sticky;      // armed by the store once it is open
  std::shared_ptr<rocksdb::Cache> cache;
  std::shared_ptr<BackgroundWork> work;
  std::shared_ptr<LogOrder> log_order;
  std::unique_ptr<SyncedMark> synced;
  std::unique_ptr<DiskWatch> disk;
  CompactionRoom* room = nullptr;         // that of `disk`
  BlobThreshold* threshold = nullptr;     // the same; null in a deterministic store
  std::shared_ptr<SpaceReclaimer> space;  // started by the store
  std::shared_ptr<OpenSnapshots> snapshots = std::make_shared<OpenSnapshots>();
  std::unique_ptr<rocksdb::DB> db;  // null once closed
  // The column family of the Merkle leaves, null in a store without trees. All else lies in the default family of `db`.
  std::unique_ptr<rocksdb::ColumnFamilyHandle> leaves;
  std::unique_ptr<BatchWorker> commit_worker;
  std::unique_ptr<BatchWorker> read_worker;
  std::unique_ptr<BatchWorker> scan_worker;   // null in a store of hints
  std::unique_ptr<BatchWorker> table_worker;  // the same, and in a deterministic one
  std::unique_ptr<BatchWorker> move_worker;   // null wherever table_worker is

  size_t flush_bytes = 0;            // a deterministic store flushes after this many bytes; 0: RocksDB decides
  uint64_t flush_every_commits = 0;  // and after this many commits; 0: by bytes alone
  size_t unflushed_bytes = 0;
  uint64_t unflushed_commits = 0;
};

enum class RocksFamilies { kDefaultOnly, kWithLeaves };

// Checks the directory and the log, then opens the database. Errors as OpenStoreEngine's.
absl::StatusOr<RocksBase> OpenRocksBase(const StoreOptions& options, RocksFamilies families, Tracer& tracer,
                                        std::function<void(absl::Status)> on_fatal);

std::vector<rocksdb::ColumnFamilyHandle*> AllFamilies(const RocksBase& base);

// Writes and syncs; a failure is final.
absl::Status WriteSynced(RocksBase& base, rocksdb::WriteBatch* batch);

// Writes the batch of a commit group, about `bytes` long. `filled` is the status of filling it; a failure there is
// final too. After a sync, updates the synced mark. In a deterministic store it also schedules a flush when one is due.
absl::Status WriteGroup(RocksBase& base, const rocksdb::Status& filled, rocksdb::WriteBatch* batch, size_t bytes,
                        Sync sync = Sync::kNow);

// Schedules a flush of all families together without waiting for it. The caller of a deterministic store runs it. A
// failure is final.
absl::Status BeginFlush(RocksBase& base);

// LinkStore of store_link.h. Thread-safe.
absl::Status LinkRocksBase(RocksBase& base, const std::string& folder);

// Lets the workers finish, then closes the database and releases the directory. Failures are returned here, and not
// reported to `on_fatal`. A second call does nothing.
absl::Status CloseRocksBase(RocksBase& base);

}  // namespace henge
