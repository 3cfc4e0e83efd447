#include "storage/rocksdb/database/rocks_options.h"

#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/table_properties_collectors.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <cstdarg>
#include <cstdio>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/rocksdb/database/blob_threshold.h"
#include "storage/rocksdb/database/compaction_room.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/database/write_pace.h"
#include "storage/rocksdb/memtable/record_memtable.h"

namespace henge {
namespace {

constexpr int kBloomBitsPerKey = 10;
constexpr size_t kBlockBytes = 8192;
constexpr uint32_t kTableFormat = 5;
constexpr int kRecordsPerRestart = 2;
// With two compactions at once, RocksDB 7.8 may stall writes for good (docs/internals/dependencies.md).
constexpr bool kCompactsSeveralAtOnce = ROCKSDB_MAJOR >= 9;
// These threads mostly wait for the disk.
constexpr int kOpeningThreadsOfCompactionThread = 4;
// The leaves of a full store take about 90 MB. Without a small level above them, each compaction would rewrite all.
constexpr uint64_t kNewLeavesBytes = uint64_t{16} << 20;
constexpr double kLeavesLevelRatio = 100;
constexpr size_t kLevelsAsTheyAre = 2;
constexpr size_t kDenseLevelsFrom = 4;
// Memtables are small, because inserts are faster when a memtable fits the processor's caches. One compaction therefore
// merges more files.
constexpr int kFilesPerCompaction = 8;
constexpr int kFilesPerCompactionOfShortLives = 4;
// A new table that overlaps more of the next level is cut. So its own compaction needs little more space than this,
// which a disk has when it takes no more puts (compaction_room.h).
constexpr uint64_t kOverlapBytesMax = uint64_t{512} << 20;
constexpr uint64_t kBlobFileBytesMin = uint64_t{8} << 20;
constexpr double kDeletesToCompact = 0.5;
constexpr int kFilesToSlowDown = 2 * kNewTablesBehind;
constexpr int kFilesToStop = 64;
constexpr size_t kSmallArenaBytes = size_t{64} << 10;
constexpr int kManyWriteBuffers = 1 << 10;
constexpr int kNeverFullFactor = 16;
constexpr int kNeverTriggers = 1 << 30;
constexpr int kFindingsMax = 2;
// RocksDB divides its open files among 2^bits parts, each with a limit of its own. With few files, fewer parts.
constexpr int kFewOpenFiles = 4096;
constexpr int kPartBitsOfFewFiles = 2;
// Tables go to the disk in such pieces, so that a sync of the log waits for little else.
constexpr size_t kPieceBytes = size_t{256} << 10;
// RocksDB's default for writes that it slows down.
constexpr uint64_t kDelayedBytesPerSecond = uint64_t{16} << 20;

// Makes every background error final but one, and stops RocksDB from recovering (P36). A compaction without room only
// leaves the tables as they were. RocksDB deletes what it has written, and tries again a second later (P37).
class FatalListener : public rocksdb::EventListener {
 public:
  explicit FatalListener(std::shared_ptr<StickyStatus> sticky) : sticky_(std::move(sticky)) {}

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) override {
    const char* doing = DoingWhat(reason);
    if (doing == nullptr || status->ok()) return;  // OK: SpaceReclaimer has taken the error over
    absl::Status failure = FatalStatus(*status, absl::StrCat("the store can't ", doing));
    if (reason == rocksdb::BackgroundErrorReason::kCompaction && absl::IsResourceExhausted(failure)) {
      *status = rocksdb::Status::OK();
    } else {
      sticky_->Fail(std::move(failure));
    }
  }

  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status, bool* auto_recovery) override {
    *auto_recovery = false;
  }

 private:
  // Null for an error that the write itself returns to the commit worker, which reports it with more detail.
  static const char* DoingWhat(rocksdb::BackgroundErrorReason reason) {
    switch (reason) {
      case rocksdb::BackgroundErrorReason::kWriteCallback:
      case rocksdb::BackgroundErrorReason::kMemTable:
        return nullptr;
      case rocksdb::BackgroundErrorReason::kCompaction:
        return "compact its tables";
      case rocksdb::BackgroundErrorReason::kManifestWrite:
      case rocksdb::BackgroundErrorReason::kManifestWriteNoWAL:
        return "write its manifest";
      default:
        return "flush to a table";
    }
  }

  const std::shared_ptr<StickyStatus> sticky_;
};

// Drops RocksDB's info log, so that it makes no file. Errors reach us as statuses.
class QuietLogger : public rocksdb::Logger {
 public:
  QuietLogger() : Logger(rocksdb::InfoLogLevel::FATAL_LEVEL) {}
  using Logger::Logv;
  void Logv(const char*, va_list) override {}
};

// Keeps the first messages about a damaged log file, which no status contains. One flipped bit may cause hundreds of
// them.
class FindingsLogger : public rocksdb::Logger {
 public:
  explicit FindingsLogger(std::string* findings) : Logger(rocksdb::InfoLogLevel::WARN_LEVEL), findings_(findings) {}
  using Logger::Logv;
  void Logv(const char* format, va_list arguments) override {
    char line[512];
    std::vsnprintf(line, sizeof(line), format, arguments);
    if (!absl::StrContains(line, "dropping") || kept_++ >= kFindingsMax) return;
    absl::StrAppend(findings_, findings_->empty() ? "" : "; ", line);
  }

 private:
  std::string* const findings_;
  int kept_ = 0;
};

rocksdb::CompressionType BestOf(std::initializer_list<rocksdb::CompressionType> wanted) {
  std::vector<rocksdb::CompressionType> known = rocksdb::GetSupportedCompressions();
  for (rocksdb::CompressionType type : wanted) {
    if (std::find(known.begin(), known.end(), type) != known.end()) return type;
  }
  return rocksdb::kNoCompression;
}

// The settings that decide whether acknowledged data is there after a crash.
void SetDurability(rocksdb::Options* options) {
  // A tail that was never synced may be torn. Damage before it makes the open fail. This mode excludes recycled log
  // files.
  options->wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  options->recycle_log_file_num = 0;
  options->track_and_verify_wals_in_manifest = true;
  options->avoid_flush_during_recovery = false;  // recovered writes are synced before they are served
  options->paranoid_checks = true;
  options->max_bgerror_resume_count = 0;
  options->wal_bytes_per_sync = 0;
}

// The commit worker is the only writer: features for concurrent writers would only cost time.
void SetWritePath(const StoreOptions& wanted, rocksdb::Options* options) {
  options->allow_concurrent_memtable_write = false;
  options->enable_write_thread_adaptive_yield = false;
  options->unordered_write = false;
  options->enable_pipelined_write = false;
  options->write_buffer_size = wanted.write_buffer_bytes;
  options->max_write_buffer_number = wanted.write_buffers_max;
  options->max_write_buffer_size_to_maintain = 0;
  options->level0_file_num_compaction_trigger = kFilesPerCompaction;
  // The second level is as large as what one compaction brings to it. A smaller one would hand the same bytes down more
  // often.
  options->max_bytes_for_level_base =
      std::max(options->max_bytes_for_level_base, uint64_t{wanted.write_buffer_bytes} * kFilesPerCompaction);
  options->max_compaction_bytes = kOverlapBytesMax;
  options->level0_slowdown_writes_trigger = kFilesToSlowDown;
  options->level0_stop_writes_trigger = kFilesToStop;
  // All keys share one insert hint (a prefix of no bytes). Batches are sorted, so each insert starts where the last one
  // ended.
  options->memtable_insert_with_hint_prefix_extractor.reset(rocksdb::NewFixedPrefixTransform(0));
  options->memtable_whole_key_filtering = true;
  options->memtable_prefix_bloom_size_ratio = 0.02;
}

// Tables reach the disk in small pieces, and no faster than they have to.
void SetPace(rocksdb::Options* options) {
  const auto pace = std::make_shared<WritePace>(*options->env);
  options->rate_limiter = pace->limiter();
  options->listeners.push_back(pace);
  options->writable_file_max_buffer_size = kPieceBytes;
  options->bytes_per_sync = kPieceBytes;
  options->delayed_write_rate = kDelayedBytesPerSecond;  // otherwise RocksDB takes the rate of the limiter
}

// The first two levels are small and soon rewritten, so they stay uncompressed. Deeper levels hold more bytes and are
// rewritten less often, so their compression is denser.
void SetCompression(rocksdb::Options* options) {
  const rocksdb::CompressionType fast = BestOf({rocksdb::kLZ4Compression, rocksdb::kSnappyCompression});
  const rocksdb::CompressionType dense =
      BestOf({rocksdb::kZSTD, rocksdb::kLZ4Compression, rocksdb::kSnappyCompression});
  options->compression = fast;
  options->compression_per_level.assign(static_cast<size_t>(options->num_levels), dense);
  std::fill_n(options->compression_per_level.begin(), kDenseLevelsFrom, fast);
  std::fill_n(options->compression_per_level.begin(), kLevelsAsTheyAre, rocksdb::kNoCompression);
}

void SetTables(const StoreOptions& wanted, std::shared_ptr<rocksdb::Cache> cache, rocksdb::Options* options) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = cache;
  table.block_size = kBlockBytes;
  table.checksum = rocksdb::kXXH3;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(kBloomBitsPerKey));
  // Filters and indexes are divided into blocks, which RocksDB keeps in the block cache. Only their small tops stay in
  // memory. So do the undivided ones of release 0.6, which are too large to be read for a single key.
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;
  table.cache_index_and_filter_blocks = false;
  // Each read asks the filters of all new tables. They are few, so their blocks stay at hand.
  table.metadata_cache_options.partition_pinning = rocksdb::PinningTier::kFlushedAndSimilar;
  table.format_version = kTableFormat;
  // Each step from one record of a block to the next misses the processor's caches. Keys begin with hashes, so they
  // share little that longer runs could save.
  table.block_restart_interval = kRecordsPerRestart;
  table.data_block_index_type = rocksdb::BlockBasedTableOptions::kDataBlockBinaryAndHash;
  options->table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  SetCompression(options);
  options->enable_blob_files = true;
  options->min_blob_size = wanted.blob_bytes_min;
  // The live values of one file are moved in one step. A disk that takes no more puts must have room for them.
  const uint64_t spare =
      wanted.free_bytes_for_writes - std::min(wanted.free_bytes_for_writes, wanted.free_bytes_for_control);
  options->blob_file_size = std::clamp(spare / 2, kBlobFileBytesMin, options->blob_file_size);
  options->blob_compression_type = options->compression;
  options->enable_blob_garbage_collection = true;
  options->blob_garbage_collection_age_cutoff = kBlobFilesMovedMax;
  options->blob_cache = std::move(cache);
}

// One flush at a time keeps up with the one commit thread.
void SetThreads(int compaction_threads, rocksdb::Options* options) {
  options->max_background_flushes = 1;
  options->max_background_compactions = CompactionsAtOnce(compaction_threads);
  options->max_subcompactions = static_cast<uint32_t>(compaction_threads);
  options->max_file_opening_threads = kOpeningThreadsOfCompactionThread * compaction_threads;
}

// No job runs on its own, and no call waits for a background job: the caller runs those itself, on the same thread.
void SetDeterministic(rocksdb::Options* options) {
  options->max_background_jobs = 1;
  // RocksDB's measure of a full memtable depends on random heights in its skip list. The engine therefore counts bytes
  // itself, and flushes.
  options->write_buffer_size *= kNeverFullFactor;
  options->max_write_buffer_number = kManyWriteBuffers;
  // By default both grow with the write buffer, and every flush would clear megabytes.
  options->arena_block_size = kSmallArenaBytes;
  options->memtable_prefix_bloom_size_ratio = 0;
  options->level0_file_num_compaction_trigger = kFilesPerCompactionOfShortLives;
  options->level0_slowdown_writes_trigger = kNeverTriggers;
  options->level0_stop_writes_trigger = kNeverTriggers;
  options->soft_pending_compaction_bytes_limit = 0;
  options->hard_pending_compaction_bytes_limit = 0;
}

rocksdb::Options CommonOptions(rocksdb::Env* env) {
  rocksdb::Options options;
  options.env = env;
  options.db_host_id = "";
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  options.max_file_opening_threads = 1;
  options.max_subcompactions = 1;
  // On by default from RocksDB 8.4. The levels fill from the top, and level_plan.h sizes them.
  options.level_compaction_dynamic_level_bytes = false;
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  return options;
}

}  // namespace

int CompactionsAtOnce(int compaction_threads) { return kCompactsSeveralAtOnce ? compaction_threads : 1; }

uint64_t FirstLevelsBytesMax(const rocksdb::Options& options) {
  // A table of copied records may be larger than a write buffer.
  constexpr uint64_t kCopiedTableBytes = uint64_t{32} << 20;
  return kFilesToStop * std::max<uint64_t>(options.write_buffer_size, kCopiedTableBytes) +
         2 * options.max_bytes_for_level_base;
}

std::shared_ptr<rocksdb::Cache> MakeBlockCache(const StoreOptions& options) {
  rocksdb::LRUCacheOptions cache;
  cache.capacity = options.block_cache_bytes;
  // The keys of cached blocks differ between runs. With a single shard they don't decide which block is evicted.
  cache.num_shard_bits = options.deterministic ? 0 : -1;
  return rocksdb::NewLRUCache(cache);
}

rocksdb::Options MakeRocksOptions(const StoreOptions& wanted, rocksdb::Env* env, std::shared_ptr<rocksdb::Cache> cache,
                                  std::shared_ptr<StickyStatus> sticky) {
  rocksdb::Options options = CommonOptions(env);
  options.create_if_missing = true;
  options.create_missing_column_families = true;  // an old store may have no leaves
  // RocksDB deletes a log file once all its data is in tables. Families that are flushed together don't make each other
  // keep one.
  options.atomic_flush = true;
  options.info_log = std::make_shared<QuietLogger>();
  options.max_open_files = wanted.open_files_max;
  if (wanted.open_files_max >= 0 && wanted.open_files_max < kFewOpenFiles) {
    options.table_cache_numshardbits = kPartBitsOfFewFiles;
  }
  SetDurability(&options);
  SetWritePath(wanted, &options);
  SetTables(wanted, std::move(cache), &options);
  if (wanted.deterministic) {
    SetDeterministic(&options);
  } else {
    // Deletes are small. Without this, gigabytes of deleted records would stay until other writes fill enough tables.
    // RocksDB chooses among such tables by chance, so that a simulated store does without.
    options.table_properties_collector_factories.push_back(
        rocksdb::NewCompactOnDeletionCollectorFactory(0, 0, kDeletesToCompact));
    options.table_properties_collector_factories.push_back(BlobThreshold::MakeCollectors(wanted.blob_bytes_min));
    SetPace(&options);
    SetThreads(wanted.compaction_threads, &options);
  }
  options.listeners.push_back(std::make_shared<FatalListener>(std::move(sticky)));
  return options;
}

rocksdb::ColumnFamilyOptions MakeRecordsOptions(const StoreOptions& wanted, const rocksdb::Options& store) {
  rocksdb::ColumnFamilyOptions records(store);
  // A simulated store has few records and many flushes, each of which would clear all buckets.
  records.memtable_factory = MakeRecordMemtables(wanted.deterministic ? kSmallArenaBytes : wanted.write_buffer_bytes);
  records.memtable_insert_with_hint_prefix_extractor = nullptr;
  records.periodic_compaction_seconds = 0;  // with a compaction filter, RocksDB would rewrite all tables each month
  return records;
}

rocksdb::ColumnFamilyOptions MakeLeavesOptions(const rocksdb::Options& store) {
  rocksdb::ColumnFamilyOptions leaves(store);
  leaves.enable_blob_files = false;
  leaves.max_bytes_for_level_base = kNewLeavesBytes;
  leaves.max_bytes_for_level_multiplier = kLeavesLevelRatio;
  leaves.memtable_whole_key_filtering = false;
  leaves.memtable_prefix_bloom_size_ratio = 0;
  // Leaves are read once, at the open: sorting them can wait for the flush.
  leaves.memtable_insert_with_hint_prefix_extractor = nullptr;
  leaves.memtable_factory = std::make_shared<rocksdb::VectorRepFactory>();
  // Their tables need no filter, and no index within a block.
  rocksdb::BlockBasedTableOptions table;
  table.no_block_cache = true;
  table.block_size = kBlockBytes;
  table.checksum = rocksdb::kXXH3;
  table.format_version = kTableFormat;
  leaves.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  leaves.compression = rocksdb::kNoCompression;  // hashes don't shrink
  leaves.bottommost_compression = rocksdb::kNoCompression;
  return leaves;
}

rocksdb::Options MakeInspectOptions(const StoreOptions& wanted, rocksdb::Env* env, std::string* findings) {
  rocksdb::Options options = CommonOptions(env);
  options.info_log = std::make_shared<FindingsLogger>(findings);
  options.write_buffer_size = wanted.write_buffer_bytes;
  options.enable_blob_files = true;
  options.max_open_files = 16;  // only the log is of interest: don't open every table
  options.track_and_verify_wals_in_manifest = true;
  options.paranoid_checks = true;
  return options;
}

}  // namespace henge
