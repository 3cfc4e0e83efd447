// The data directory of one store. It is locked against a second process, and its format is checked.
//
//   <data_dir>/LOCK     held while the node runs
//   <data_dir>/FORMAT   one line, "henge-store 2": the release level of the store (core/base/release_level.h)
//   <data_dir>/data     the RocksDB of records and metadata
//   <data_dir>/synced   how far its log was synced (synced_mark.h)
//
// Owned by the store. The lock lasts as long as this object.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/release_level.h"

namespace rocksdb {
class Env;
class FileLock;
class FileSystem;
class IOStatus;
}  // namespace rocksdb

namespace henge {

class DataDir {
 public:
  // Creates missing directories and files durably, and takes the lock. A new directory gets the oldest of the `known`
  // levels. Errors as OpenStoreEngine's.
  static absl::StatusOr<std::unique_ptr<DataDir>> Open(rocksdb::Env& env, std::string path, LevelRange known);
  ~DataDir();
  DataDir(const DataDir&) = delete;
  DataDir& operator=(const DataDir&) = delete;

  const std::string& path() const { return path_; }
  // Of the data directory `path`, whether it exists or not.
  static std::string DatabasePathIn(const std::string& path) { return path + "/data"; }
  std::string DatabasePath() const { return DatabasePathIn(path_); }
  std::string SyncedPath() const { return path_ + "/synced"; }
  // Any thread.
  ReleaseLevel level() const { return level_.load(std::memory_order_acquire); }
  // Raises the level durably; a lower one changes nothing. One thread at a time.
  absl::Status RaiseLevel(ReleaseLevel level);
  // Whether the directory has a completely created database.
  bool HasDatabase() const;

 private:
  DataDir(std::shared_ptr<rocksdb::FileSystem> fs, std::string path, LevelRange known);

  absl::Status MakeDirectories(const std::string& path);
  absl::Status Lock();
  absl::Status ReadLevel();
  absl::Status WriteLevel(ReleaseLevel level);
  absl::Status SyncDirectory(const std::string& path);

  std::shared_ptr<rocksdb::FileSystem> fs_;
  std::string path_;
  const LevelRange known_;
  std::atomic<ReleaseLevel> level_;
  rocksdb::FileLock* lock_ = nullptr;
};

// Makes the names of the files in `folder` durable.
rocksdb::IOStatus SyncNamesIn(rocksdb::FileSystem& fs, const std::string& folder);

}  // namespace henge
