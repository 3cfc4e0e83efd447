// Tracks the open snapshots of one RocksDB. A snapshot's user may outlive the database, which refuses to close while a
// snapshot is open.
//
// Shared by the engine and the snapshots' users; thread-safe.
#pragma once

#include <memory>
#include <mutex>
#include <set>

#include <rocksdb/db.h>

namespace henge {

class OpenSnapshots : public std::enable_shared_from_this<OpenSnapshots> {
 public:
  std::shared_ptr<const rocksdb::Snapshot> Take(rocksdb::DB& db) {
    const std::lock_guard lock(mutex_);
    return {*open_.insert(db.GetSnapshot()).first, [self = shared_from_this(), &db](const rocksdb::Snapshot* snapshot) {
              const std::lock_guard releasing(self->mutex_);
              if (self->open_.erase(snapshot) > 0) db.ReleaseSnapshot(snapshot);
            }};
  }

  // Releases all snapshots, so that the database can close. No read may use them any more.
  void ReleaseAll(rocksdb::DB& db) {
    const std::lock_guard lock(mutex_);
    for (const rocksdb::Snapshot* const snapshot : open_) db.ReleaseSnapshot(snapshot);
    open_.clear();
  }

 private:
  std::mutex mutex_;
  std::set<const rocksdb::Snapshot*> open_;  // protected by mutex_
};

}  // namespace henge
