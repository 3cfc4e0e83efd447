// Opens a store. The checks of the directory and the log come before RocksDB may change anything.
#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/options.h>

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "storage/rocksdb/database/background_work.h"
#include "storage/rocksdb/database/dropped_filter.h"
#include "storage/rocksdb/database/log_order.h"
#include "storage/rocksdb/database/opened_db.h"
#include "storage/rocksdb/database/page_cache_reads.h"
#include "storage/rocksdb/database/rocks_options.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/database/space_reclaimer.h"
#include "storage/rocksdb/rocks_engine.h"

namespace henge {
namespace {

// As fast as new tables come while nothing is behind (write_pace.cc).
constexpr uint64_t kBytesDeletedPerSecond = uint64_t{32} << 20;
// The data and the hints. Each needs a thread for its flushes and one for its compactions, so that the slow ones of one
// store don't hold up the other's.
constexpr int kStoresOfNode = 2;

absl::Status LostTail(const DataDir& dir, uint64_t found, uint64_t synced, const char* advice = kDamageAdvice) {
  return absl::DataLossError(absl::StrCat("the store in ", dir.path(),
                                          " has lost the end of its log: it ends at write ", found, ", but write ",
                                          synced, " had been synced: ", advice));
}

std::string CantOpen(const DataDir& dir) { return absl::StrCat("can't open the store in ", dir.path()); }

// Adds the advice for an operator if data is damaged.
absl::Status Damaged(const absl::Status& mapped, const std::string& findings) {
  if (mapped.code() == absl::StatusCode::kDataLoss) {
    const char* separator = findings.empty() ? "" : "; ";
    return absl::DataLossError(absl::StrCat(mapped.message(), separator, findings, ": ", kDamageAdvice));
  }
  if (mapped.code() == absl::StatusCode::kResourceExhausted) {
    return absl::ResourceExhaustedError(absl::StrCat(mapped.message(), "; free some space"));
  }
  return mapped;
}

bool HasLog(rocksdb::FileSystem& fs, const std::string& path) {
  std::vector<std::string> names;
  if (!fs.GetChildren(path, rocksdb::IOOptions(), &names, nullptr).ok()) return false;
  for (const std::string& name : names) {
    uint64_t size = 0;
    if (!absl::EndsWith(name, ".log")) continue;
    bool sized = fs.GetFileSize(absl::StrCat(path, "/", name), rocksdb::IOOptions(), &size, nullptr).ok();
    if (!sized || size > 0) return true;
  }
  return false;
}

// Replays the log into memory only, so that a damaged or shortened log is refused before any byte of it changes.
absl::Status InspectLog(const StoreOptions& options, rocksdb::Env* env, const DataDir& dir, uint64_t synced) {
  if (!dir.HasDatabase()) return synced == 0 ? absl::OkStatus() : LostTail(dir, 0, synced);
  if (!HasLog(*env->GetFileSystem(), dir.DatabasePath())) return absl::OkStatus();
  std::string findings;
  OpenedDb opened = nullptr;
  rocksdb::Status status =
      rocksdb::DB::OpenForReadOnly(MakeInspectOptions(options, env, &findings), dir.DatabasePath(), &opened);
  std::unique_ptr<rocksdb::DB> db = TakeOpened(&opened);
  if (!status.ok()) return Damaged(FromRocksRead(status, CantOpen(dir)), findings);
  uint64_t found = db->GetLatestSequenceNumber();
  return found < synced ? LostTail(dir, found, synced) : absl::OkStatus();
}

}  // namespace

absl::StatusOr<RocksBase> OpenRocksBase(const StoreOptions& options, RocksFamilies families, Tracer& tracer,
                                        std::function<void(absl::Status)> on_fatal) {
  rocksdb::Env* env = options.env != nullptr ? options.env : rocksdb::Env::Default();
  RocksBase base;
  if (options.env == nullptr && families == RocksFamilies::kWithLeaves) {
    base.page_cache_env = MakeEnvWithPageCacheReads();
    env = base.page_cache_env.get();
  }
  if (options.deterministic) base.flush_bytes = options.write_buffer_bytes;
  base.flush_every_commits = options.flush_every_commits;
  base.sticky = std::make_shared<StickyStatus>(tracer, std::move(on_fatal));
  HENGE_ASSIGN_OR_RETURN(base.dir, DataDir::Open(*env, options.data_dir, options.levels));
  const DataDir& dir = *base.dir;
  uint64_t synced = SyncedMark::Read(*env->GetFileSystem(), dir.SyncedPath());
  HENGE_RETURN_IF_ERROR(InspectLog(options, env, dir, synced));

  base.cache = MakeBlockCache(options);
  if (!options.deterministic) {
    env->IncBackgroundThreadsIfNeeded(kStoresOfNode, rocksdb::Env::HIGH);
    env->IncBackgroundThreadsIfNeeded(kStoresOfNode - 1 + CompactionsAtOnce(options.compaction_threads),
                                      rocksdb::Env::LOW);
  }
  OpenedDb opened = nullptr;
  base.work = std::make_shared<BackgroundWork>(*env);
  rocksdb::Options rocks = MakeRocksOptions(options, env, base.cache, base.sticky);
  base.space = std::make_shared<SpaceReclaimer>(*env, options.free_bytes_for_control, tracer);
  rocks.listeners.insert(rocks.listeners.begin(), base.space);
  rocks.listeners.push_back(base.work);
  base.log_order = std::make_shared<LogOrder>(base.sticky);
  rocks.listeners.push_back(base.log_order);
  // The store of hints is small. Its old files would only take space from the other one.
  const bool slowly = !options.deterministic && families == RocksFamilies::kWithLeaves;
  rocks.sst_file_manager =
      CompactionRoom::MakeFileManager(*env, dir.DatabasePath(), slowly ? kBytesDeletedPerSecond : 0);
  std::vector<rocksdb::ColumnFamilyDescriptor> descriptors = {{rocksdb::kDefaultColumnFamilyName, rocks}};
  if (families == RocksFamilies::kWithLeaves) {
    descriptors.front().options = MakeRecordsOptions(options, rocks);
    base.generations = std::make_shared<Generations>();
    descriptors.front().options.compaction_filter_factory = MakeDroppedFilters(base.generations);
    descriptors.emplace_back(kLeavesFamily, MakeLeavesOptions(rocks));
  }
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::Status status = rocksdb::DB::Open(rocks, dir.DatabasePath(), descriptors, &handles, &opened);
  base.db = TakeOpened(&opened);
  for (rocksdb::ColumnFamilyHandle* handle : handles) {
    std::unique_ptr<rocksdb::ColumnFamilyHandle> family(handle);  // the database has its own for the default family
    if (family->GetName() == kLeavesFamily) base.leaves = std::move(family);
  }
  if (!status.ok()) return Damaged(FromRocks(status, CantOpen(dir)), "");
  base.log_order->Watch(*base.db);
  uint64_t found = base.db->GetLatestSequenceNumber();
  if (found < synced) return LostTail(dir, found, synced, kRebuildAdvice);

  HENGE_ASSIGN_OR_RETURN(base.synced, SyncedMark::Open(env->GetFileSystem(), dir.SyncedPath(), synced));
  const CompactionRoom::Limits limits{.free_bytes_kept = options.free_bytes_for_control,
                                      .blob_bytes_moved_max = options.blob_bytes_moved_max,
                                      .first_levels_bytes_max = FirstLevelsBytesMax(rocks)};
  auto room = std::make_unique<CompactionRoom>(*base.db, rocks.sst_file_manager, limits);
  base.room = room.get();
  std::unique_ptr<BlobThreshold> threshold;
  if (!options.deterministic) threshold = std::make_unique<BlobThreshold>(*base.db, options.blob_bytes_min, tracer);
  base.threshold = threshold.get();
  base.disk =
      std::make_unique<DiskWatch>(*env, dir.path(), options.free_bytes_for_writes, options.free_bytes_for_control,
                                  std::move(room), std::move(threshold), tracer);
  return base;
}

absl::StatusOr<std::unique_ptr<StoreEngine>> OpenStoreEngine(StoreOptions options, WorkerFactory& workers,
                                                             Tracer& tracer,
                                                             std::function<void(absl::Status)> on_fatal) {
  rocksdb::Env* env = options.env != nullptr ? options.env : rocksdb::Env::Default();
  HENGE_ASSIGN_OR_RETURN(RocksBase base,
                         OpenRocksBase(options, RocksFamilies::kWithLeaves, tracer, std::move(on_fatal)));
  std::shared_ptr<StickyStatus> sticky = base.sticky;
  auto engine = std::make_unique<RocksEngine>(std::move(base), tracer);
  HENGE_RETURN_IF_ERROR(engine->Start(*env, workers));
  sticky->Arm();
  HENGE_RETURN_IF_ERROR(sticky->Get());
  return engine;
}

}  // namespace henge
