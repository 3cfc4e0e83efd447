// The snapshots of one RocksDB. Their holders may outlive the database, which refuses to close while it has one.
//
// Shared by the engine and those holders; thread-safe.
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

  // Nobody reads any more.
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
