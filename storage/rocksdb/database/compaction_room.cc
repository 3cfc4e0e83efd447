#include "storage/rocksdb/database/compaction_room.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/metadata.h>
#include <rocksdb/sst_file_manager.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

// RocksDB compares a compaction only with a limit on the size of all tables. A store whose tables reach that limit
// takes no more writes. So the limit lies beyond any disk, and each compaction counts for as much more.
constexpr uint64_t kBeyondAnyDisk = uint64_t{1} << 60;
// The first two levels are compacted together. A compaction below them is about as large (rocks_options.cc).
constexpr int kLevelsTogether = 2;
// A file that goes slowly loses so much at a time. Only one that nothing else links to does.
// Each piece costs a sync.
constexpr uint64_t kDeletedAtOnceBytes = uint64_t{4} << 20;
// The files that wait lose one part in so many each second, if that is more than the usual rate.
constexpr uint64_t kSecondsToDelete = 2;
// If such files hold more than this share of all files, others go at once.
constexpr double kWaitingShareMax = 0.25;
// A round of moves takes less than one part in so many of a store (space_plan.cc).
constexpr uint64_t kStoreBytesOfMovedByte = 4;

uint64_t SumOf(rocksdb::DB& db, const rocksdb::Slice& property) {
  uint64_t sum = 0;
  return db.GetAggregatedIntProperty(property, &sum) ? sum : 0;
}

// As RocksDB rounds.
size_t FilesMoved(double share, size_t files) { return static_cast<size_t>(share * static_cast<double>(files)); }

uint64_t BytesMoved(double share, const std::vector<rocksdb::BlobMetaData>& files) {
  uint64_t bytes = 0;
  for (size_t i = 0; i < FilesMoved(share, files.size()); ++i) bytes += LiveBytesOf(files[i]);
  return bytes;
}

// Whether the disk has room for a second copy of all files in `folder`.
bool FitsTwice(rocksdb::FileSystem& fs, const std::string& folder) {
  std::vector<rocksdb::FileAttributes> files;
  uint64_t free_bytes = 0;
  if (!fs.GetChildrenFileAttributes(folder, rocksdb::IOOptions(), &files, nullptr).ok()) return false;
  if (!fs.GetFreeSpace(folder, rocksdb::IOOptions(), &free_bytes, nullptr).ok()) return false;
  uint64_t bytes = 0;
  for (const rocksdb::FileAttributes& file : files) bytes += file.size_bytes;
  return bytes <= free_bytes;
}

}  // namespace

uint64_t LiveBytesOf(const rocksdb::BlobMetaData& file) {
  return file.blob_file_size - std::min(file.blob_file_size, file.garbage_blob_bytes);
}

std::shared_ptr<rocksdb::SstFileManager> CompactionRoom::MakeFileManager(rocksdb::Env& env, const std::string& folder,
                                                                         uint64_t bytes_deleted_per_second) {
  std::shared_ptr<rocksdb::SstFileManager> files(
      rocksdb::NewSstFileManager(&env, env.GetFileSystem(), nullptr, "", static_cast<int64_t>(bytes_deleted_per_second),
                                 true, nullptr, kWaitingShareMax, kDeletedAtOnceBytes));
  files->SetCompactionBufferSize(kBeyondAnyDisk);
  files->SetMaxAllowedSpaceUsage(FitsTwice(*env.GetFileSystem(), folder) ? 2 * kBeyondAnyDisk : kBeyondAnyDisk);
  return files;
}

CompactionRoom::CompactionRoom(rocksdb::DB& db, std::shared_ptr<rocksdb::SstFileManager> files, Limits limits)
    : db_(db), files_(std::move(files)), delete_rate_(files_->GetDeleteRateBytesPerSecond()), limits_(limits) {}

uint64_t CompactionRoom::Fit(uint64_t free_bytes, uint64_t enough) {
  const bool lent = lent_.load();
  const uint64_t written = files_->GetTotalSize();
  const uint64_t live =
      SumOf(db_, rocksdb::DB::Properties::kLiveSstFilesSize) + SumOf(db_, rocksdb::DB::Properties::kLiveBlobFileSize);
  files_->SetMaxAllowedSpaceUsage(kBeyondAnyDisk + written + free_bytes);
  // The others are the new files of a running compaction, or the old ones of the last. As much space is free again
  // soon.
  const uint64_t usable = free_bytes + (written - std::min(written, live));
  uint64_t moved = 0;
  uint64_t left = enough;
  const uint64_t ample = enough + std::min(live, live / kStoreBytesOfMovedByte + limits_.first_levels_bytes_max);
  const int64_t delete_rate = std::max(delete_rate_, static_cast<int64_t>(BytesToDelete() / kSecondsToDelete));
  // Files that wait for their end are not free yet.
  files_->SetDeleteRateBytesPerSecond(free_bytes >= ample && delete_rate_ > 0 ? delete_rate : 0);
  if (usable < ample) {
    rocksdb::ColumnFamilyMetaData records;
    db_.GetColumnFamilyMetaData(&records);
    uint64_t next = 0;
    uint64_t deeper = 0;
    for (const rocksdb::LevelMetaData& level : records.levels) {
      (level.level < kLevelsTogether ? next : deeper) += level.size;
    }
    uint64_t most = limits_.blob_bytes_moved_max;
    // Old files go once all tables that refer to them were compacted. With deep levels that takes many compactions, and
    // clients replace far more than `most` meanwhile.
    if (deeper > next) most = std::max(most, (usable - std::min(usable, next + enough)) / 2);
    moved = LimitMoves(records.blob_files, lent ? 0 : most);
    next += moved;
    left = std::min(usable - std::min(usable, next), enough);
  } else if (!lent) {
    SetFilesMoved(files_moved_wanted_.load());
  }
  files_->SetCompactionBufferSize(kBeyondAnyDisk + limits_.free_bytes_kept + moved);
  if (lent) return left_.load();
  left_.store(left);
  return left;
}

uint64_t CompactionRoom::BytesToDelete() const { return files_->GetTotalTrashSize(); }

uint64_t CompactionRoom::LimitMoves(const std::vector<rocksdb::BlobMetaData>& files, uint64_t most) {
  double wanted = kBlobFilesMovedMax;
  uint64_t bytes = 0;
  for (size_t i = 0; i < FilesMoved(kBlobFilesMovedMax, files.size()); ++i) {
    bytes += LiveBytesOf(files[i]);
    if (bytes <= most) continue;
    // Half a file more, because RocksDB rounds down.
    wanted = (static_cast<double>(i) + 0.5) / static_cast<double>(files.size());
    break;
  }
  const double present = blob_files_moved_.load();
  if (BytesMoved(present, files) > 2 * most || (most > 0 && present * 2 <= wanted)) SetFilesMoved(wanted);
  return BytesMoved(blob_files_moved_.load(), files);
}

// Each change costs a few syncs.
void CompactionRoom::SetFilesMoved(double share) {
  if (share == blob_files_moved_.load()) return;
  if (db_.SetOptions({{"blob_garbage_collection_age_cutoff", absl::StrCat(share)}}).ok())
    blob_files_moved_.store(share);
}

}  // namespace henge
