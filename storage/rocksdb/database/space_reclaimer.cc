#include "storage/rocksdb/database/space_reclaimer.h"

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/metadata.h>
#include <rocksdb/options.h>

#include <rocksdb/version.h>
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "core/base/status_macros.h"
#include "storage/records/generations.h"
#include "storage/rocksdb/database/compaction_room.h"
#include "storage/rocksdb/database/rocks_base.h"
#include "storage/rocksdb/database/rocks_status.h"

namespace henge {
namespace {

constexpr uint64_t kNanosPerSecond = 1'000'000'000;
// The shortest interval by which the activity of a store is judged.
constexpr uint64_t kLookPeriodNanos = 5 * kNanosPerSecond;
constexpr uint64_t kPauseWithoutRoomNanos = 30 * kNanosPerSecond;
constexpr uint64_t kPauseAfterFailureNanos = 3600 * kNanosPerSecond;
// So many new bytes cancel a compaction. The compactions that these need can't run beside it.
constexpr uint64_t kBytesToCancel = uint64_t{16} << 20;

absl::Status CompactionStatus(const rocksdb::Status& status) {
  if (status.IsManualCompactionPaused() || status.IsShutdownInProgress()) return absl::CancelledError();
  if (status.IsCompactionTooLarge()) return absl::ResourceExhaustedError("the disk has no room for a compaction");
  return FromRocksRead(status, "can't compact the store");
}

}  // namespace

struct SpaceReclaimer::Files {
  StoreShape shape() const { return {levels, {record_table_bytes, live_blob_bytes}, blobs, oldest_table_s}; }

  LevelBytes levels = {};
  uint64_t record_table_bytes = 0;
  uint64_t oldest_table_s = UINT64_MAX;
  uint64_t table_bytes = 0;       // with those of the Merkle leaves
  std::vector<TableUse> deepest;  // of the deepest level, unless that is the first one
  std::vector<BlobFileUse> blobs;
  uint64_t live_blob_bytes = 0;
  uint64_t live_blobs = 0;
  uint64_t dead_blob_bytes = 0;
};

void SpaceReclaimer::Start(RocksBase& base, WorkerFactory& workers) {
  if (base.flush_bytes != 0) return;
  base_ = &base;
  worker_ = workers.MakeWorker("reclaim", [this](const auto& /*items*/) {
    Run();
    running_.store(false);
  });
}

void SpaceReclaimer::NoteReady(uint64_t records) {
  if (worker_ == nullptr || ready_.load()) return;
  records_at_start_ = records;
  looked_at_nanos_ = env_.NowNanos();
  due_at_nanos_.store(looked_at_nanos_ + kLookPeriodNanos);
  ready_.store(true);
}

void SpaceReclaimer::NoteWrite(uint64_t bytes, uint64_t replaced_bytes) {
  replaced_bytes_.fetch_add(replaced_bytes, std::memory_order_relaxed);
  const uint64_t written = written_bytes_.fetch_add(bytes, std::memory_order_relaxed) + bytes;
  if (compacting_.load() && written > cancel_at_bytes_.load()) cancelled_.store(true);
}

void SpaceReclaimer::Consider() {
  if (!ready_.load() || env_.NowNanos() < due_at_nanos_.load() || running_.exchange(true)) return;
  worker_->Submit(std::make_unique<WorkItem>());
}

void SpaceReclaimer::Stop() {
  if (worker_ == nullptr) return;
  stopped_.store(true);
  cancelled_.store(true);
  // The worker may be waiting for a compaction that RocksDB has begun by itself.
  if (running_.load()) rocksdb::CancelAllBackgroundWork(base_->db.get(), /*wait=*/false);
  worker_->Stop();
}

void SpaceReclaimer::OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) {
  if (reason != rocksdb::BackgroundErrorReason::kCompaction || !compacting_.load()) return;
  // RocksDB says only in its text whether the disk has failed a read or a write.
  const bool in_read = status->IsCorruption() || absl::StrContains(status->ToString(), "pread");
  if (in_read && absl::IsDataLoss(CompactionStatus(*status))) *status = rocksdb::Status::OK();
}

void SpaceReclaimer::Run() {
  if (stopped_.load() || !base_->sticky->ok()) return;
  const uint64_t now = env_.NowNanos();
  const uint64_t written = written_bytes_.load(std::memory_order_relaxed);
  const uint64_t replaced = replaced_bytes_.load(std::memory_order_relaxed);
  const StoreActivity activity{
      .seconds = static_cast<double>(now - std::exchange(looked_at_nanos_, now)) / kNanosPerSecond,
      .written_bytes = written - std::exchange(written_at_look_, written),
      .replaced_bytes = replaced - std::exchange(replaced_at_look_, replaced),
      .disk_is_short = base_->disk->Class() >= DiskClass::kControlOnly};
  const Files files = ListFiles();
  if (const std::optional<uint64_t> records = std::exchange(records_at_start_, std::nullopt)) {
    unmerged_bytes_ = DeadBytesOfEarlierRuns(files, *records);
    steering_.emplace(*base_, files.shape());
  }
  unmerged_bytes_ += activity.replaced_bytes;

  const uint64_t factor = RewriteFactor(activity, unmerged_bytes_ + files.dead_blob_bytes);
  steering_->Steer(files.shape(), env_.NowMicros() / 1'000'000, SpareBytes(), /*is_busy=*/factor == 0);
  const absl::Status status = factor == 0 || now < paused_until_nanos_ ? absl::OkStatus() : Reclaim(factor);
  if (absl::IsResourceExhausted(status)) {
    paused_until_nanos_ = now + kPauseWithoutRoomNanos;
  } else if (!status.ok() && !absl::IsCancelled(status)) {
    paused_until_nanos_ = now + kPauseAfterFailureNanos;
    if (absl::IsDataLoss(status)) unreadable_.fetch_add(1, std::memory_order_relaxed);
    tracer_.Event(Severity::kError, "SpaceNotReclaimed", {{"why", std::string(status.message())}});
  }
  due_at_nanos_.store(now + kLookPeriodNanos);
}

SpaceReclaimer::Files SpaceReclaimer::ListFiles() const {
  Files files;
  rocksdb::ColumnFamilyMetaData records;
  base_->db->GetColumnFamilyMetaData(&records);
  files.table_bytes = files.record_table_bytes = records.size;
  for (const rocksdb::LevelMetaData& level : records.levels) {
    files.levels.at(static_cast<size_t>(level.level)) = level.size;
    for (const rocksdb::SstFileMetaData& table : level.files) {
      files.oldest_table_s = std::min(files.oldest_table_s, table.file_creation_time);
    }
    if (level.level == 0 || level.files.empty()) continue;
    files.deepest.clear();
    for (const rocksdb::SstFileMetaData& table : level.files) files.deepest.push_back({table.largestkey, table.size});
  }
  for (const rocksdb::BlobMetaData& blob : records.blob_files) {
    const uint64_t live = LiveBytesOf(blob);
    files.blobs.push_back({blob.blob_file_number, live, blob.garbage_blob_bytes});
    files.live_blob_bytes += live;
    files.live_blobs += blob.total_blob_count - blob.garbage_blob_count;
    files.dead_blob_bytes += blob.garbage_blob_bytes;
  }
  if (base_->leaves == nullptr) return files;
  rocksdb::ColumnFamilyMetaData leaves;
  base_->db->GetColumnFamilyMetaData(base_->leaves.get(), &leaves);
  files.table_bytes += leaves.size;
  return files;
}

// Nobody has noted their sizes. Each dead entry counts as an average one, with an average large value.
uint64_t SpaceReclaimer::DeadBytesOfEarlierRuns(const Files& files, uint64_t records) const {
  rocksdb::TablePropertiesCollection tables;
  if (!base_->db->GetPropertiesOfAllTables(&tables).ok()) return 0;  // reads report the damage
  uint64_t entries = 0;
  for (const auto& [name, table] : tables) entries += table->num_entries;  // order-free: a sum
  if (entries <= records) return 0;
  const uint64_t dead = entries - records;
  const uint64_t blobs = std::min(dead, files.live_blobs);
  return dead * (files.table_bytes / entries) + (blobs == 0 ? 0 : blobs * (files.live_blob_bytes / files.live_blobs));
}

absl::Status SpaceReclaimer::Reclaim(uint64_t factor) {
  if (IsWorthRewriting(unmerged_bytes_, ListFiles().table_bytes, factor)) {
    HENGE_RETURN_IF_ERROR(CompactAll(/*last_blob_file=*/0));
    if (base_->leaves != nullptr) {
      rocksdb::CompactRangeOptions options;
      options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
      HENGE_RETURN_IF_ERROR(Compact(base_->leaves.get(), KeyRange(), options));
    }
    unmerged_bytes_ = 0;
  }
  return EmptyBlobFiles(factor);
}

absl::Status SpaceReclaimer::EmptyBlobFiles(uint64_t factor) {
  Files files = ListFiles();
  if (files.dead_blob_bytes == 0) return absl::OkStatus();
  const size_t wanted = BlobFilesToEmpty(files.blobs, files.table_bytes, SpareBytes(), factor);
  if (wanted == 0) return absl::OkStatus();
  const uint64_t last_wanted = files.blobs[wanted - 1].number;
  while (!files.blobs.empty() && files.blobs.front().number <= last_wanted) {
    const size_t count = BlobFilesOfStep(files.blobs, files.table_bytes, SpareBytes());
    if (count == 0) return absl::ResourceExhaustedError("the disk has no room for the values of a blob file");
    const uint64_t oldest = files.blobs.front().number;
    HENGE_RETURN_IF_ERROR(CompactAll(std::min(files.blobs[count - 1].number, last_wanted)));
    files = ListFiles();
    // Other files came or went meanwhile, so that RocksDB's share was another one. The next run makes a new plan.
    if (!files.blobs.empty() && files.blobs.front().number == oldest) break;
  }
  return absl::OkStatus();
}

// The erasures may still be in the memtable, and the log holds what they have erased.
absl::Status SpaceReclaimer::Flush() {
  uint64_t bytes = 0;
  base_->db->GetAggregatedIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &bytes);
  // A flush that finds no room would end the store. It may use half of the kept space, since it deletes the log.
  const uint64_t spare = SpareBytes();
  if (spare == 0 || spare + free_bytes_kept_ / 2 < bytes) {
    return absl::ResourceExhaustedError("the disk has no room for a flush");
  }
  rocksdb::FlushOptions options;
  options.allow_write_stall = true;
  return CompactionStatus(base_->db->Flush(options, AllFamilies(*base_)));
}

absl::Status SpaceReclaimer::CompactAll(uint64_t last_blob_file) {
  HENGE_RETURN_IF_ERROR(Flush());
  const std::vector<KeyRange> ranges = RangesToCompact(ListFiles().deepest, SpareBytes());
  rocksdb::CompactRangeOptions options;
  // Tables of the deepest level that no merge has touched list the values to move, too. A merge alone leaves them out
  // if there are several ranges: it would write again what the range before has just written.
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kSkip;
  const bool has_leftovers = base_->generations != nullptr && base_->generations->has_leftovers();
  if (last_blob_file != 0 || ranges.size() == 1 || has_leftovers) {
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  }
  absl::Status status;
  base_->room->Lend(true);
  for (size_t i = 0; i < ranges.size() && status.ok(); ++i) {
    base_->disk->Look();
    options.blob_garbage_collection_age_cutoff = ShareUpTo(ListFiles().blobs, last_blob_file);
    status = Compact(base_->db->DefaultColumnFamily(), ranges[i], options);
  }
  base_->room->Lend(false);
  base_->disk->Look();
  return status;
}

absl::Status SpaceReclaimer::Compact(rocksdb::ColumnFamilyHandle* family, const KeyRange& range,
                                     rocksdb::CompactRangeOptions options) {
  // It runs alone: its step is sized for all of the spare space, and RocksDB 7.8 may stall writes for good after two
  // that end together (docs/internals/dependencies.md).
  options.exclusive_manual_compaction = true;
  options.allow_write_stall = true;
  options.canceled = &cancelled_;
  cancel_at_bytes_.store(written_bytes_.load(std::memory_order_relaxed) + kBytesToCancel);
  cancelled_.store(false);
  if (stopped_.load()) return absl::CancelledError();
  const rocksdb::Slice first = range.first.has_value() ? *range.first : rocksdb::Slice();
  const rocksdb::Slice last = range.last.has_value() ? *range.last : rocksdb::Slice();
  compacting_.store(true);
  absl::Status status = CompactionStatus(base_->db->CompactRange(
      options, family, range.first.has_value() ? &first : nullptr, range.last.has_value() ? &last : nullptr));
  compacting_.store(false);
  if (status.ok() || stopped_.load()) return status;
  // RocksDB leaves the new files of a cancelled compaction, and looks for such files only every six hours. It also
  // looks when deletions are allowed again.
  if (base_->db->DisableFileDeletions().ok()) {
#if ROCKSDB_MAJOR >= 9
    status.Update(CompactionStatus(base_->db->EnableFileDeletions()));
#else
    status.Update(CompactionStatus(base_->db->EnableFileDeletions(/*force=*/false)));
#endif
  }
  // After a failure RocksDB doesn't begin the compactions that had to wait, until something else changes.
  status.Update(CompactionStatus(base_->db->EnableAutoCompaction({family})));
  return status;
}

uint64_t SpaceReclaimer::SpareBytes() const {
  base_->disk->Look();
  const uint64_t free_bytes = base_->disk->free_bytes();
  return free_bytes - std::min(free_bytes, free_bytes_kept_);
}

}  // namespace henge
