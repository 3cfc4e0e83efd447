// Limits the disk space that the compactions of a store take (P37).
//
// A compaction deletes its old files only once all new ones are written. On a disk that is nearly full, it could use
// the last space and then fail. So RocksDB begins only compactions that fit. The store refuses puts early enough that
// the next compaction still fits (disk_watch.h). So deletes can still free space.
//
// On a disk with more room, files that nobody needs go slowly. Some file systems tell the disk of each freed block
// (mount option `discard`), and syncs wait behind that.
//
// Owned by the store's DiskWatch; thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace rocksdb {
class DB;
class Env;
class SstFileManager;
struct BlobMetaData;
}  // namespace rocksdb

namespace henge {

// A compaction moves the large values that it finds in the oldest blob files. On a disk that is short of space, at most
// this share of the files counts as old.
inline constexpr double kBlobFilesMovedMax = 0.25;

// What a compaction has to move before `file` can go.
uint64_t LiveBytesOf(const rocksdb::BlobMetaData& file);

class CompactionRoom {
 public:
  struct Limits {
    uint64_t free_bytes_kept = 0;         // what a compaction must leave free
    uint64_t blob_bytes_moved_max = 0;    // on a disk that is short of space; see Fit()
    uint64_t first_levels_bytes_max = 0;  // of the two levels that are compacted together, before writes stop
  };

  // For the options of the database that is about to be opened in `folder`. On a disk that is more than half full, no
  // compaction begins before the first Fit(). Old files go at `bytes_deleted_per_second`, and faster if many wait. They
  // go at once if that is 0 or space is short.
  static std::shared_ptr<rocksdb::SstFileManager> MakeFileManager(rocksdb::Env& env, const std::string& folder,
                                                                  uint64_t bytes_deleted_per_second);

  // `files` is the one in the options of `db`.
  CompactionRoom(rocksdb::DB& db, std::shared_ptr<rocksdb::SstFileManager> files, Limits limits);

  // To be called with the free space after each measurement. Returns how much of it the next compaction would leave,
  // but at most `enough`. Blocks.
  //
  // Space is short if it holds neither a copy of the store, nor a quarter of it beside the first two levels. Fit() then
  // also limits the large values that are moved before their old files go. The limit is `blob_bytes_moved_max`, or at
  // most twice as much. In a store with deep levels they may take all but `enough`.
  uint64_t Fit(uint64_t free_bytes, uint64_t enough);
  // While the room is lent, the borrower sizes its own compactions, and others move no large values on a disk that is
  // short of space. Fit() repeats its last result: the borrower gives back more space than it takes.
  void Lend(bool lent) { lent_.store(lent); }
  // The share of the blob files that counts as old from the next Fit() on, unless space is short.
  void WantFilesMoved(double share) { files_moved_wanted_.store(share); }
  // Of old files that go slowly.
  uint64_t BytesToDelete() const;

 private:
  // Keeps the moves below twice `most`. Returns how much the next compactions move, at most.
  uint64_t LimitMoves(const std::vector<rocksdb::BlobMetaData>& files, uint64_t most);

  void SetFilesMoved(double share);

  rocksdb::DB& db_;
  const std::shared_ptr<rocksdb::SstFileManager> files_;
  const int64_t delete_rate_;
  const Limits limits_;
  std::atomic<double> blob_files_moved_{kBlobFilesMovedMax};  // as RocksDB has it
  std::atomic<double> files_moved_wanted_{kBlobFilesMovedMax};
  std::atomic<bool> lent_{false};
  std::atomic<uint64_t> left_{0};  // the last result of Fit()
};

}  // namespace henge
