// Keeps the writes of a store's log in order: a crash that undoes one write also undoes all later ones. Internal to
// storage.
//
// RocksDB begins a new log file with each memtable, and syncs the old file later. If writes at the end of the old file
// are not synced, a crash could undo them, but keep those in the new file. So the old file is synced before the new one
// gets its first write.
//
// Shared by the store and its RocksDB, which calls it on the thread that writes or flushes. Thread-safe.
#pragma once

#include <rocksdb/listener.h>

#include <atomic>
#include <memory>

#include "storage/rocksdb/database/sticky_status.h"

namespace henge {

class LogOrder final : public rocksdb::EventListener {
 public:
  // A sync that fails ends the store.
  explicit LogOrder(std::shared_ptr<StickyStatus> sticky);

  // To be called once the database is open.
  void Watch(rocksdb::DB& db) { db_.store(&db); }

  // Whether the log may hold writes that are not synced. The commit worker sets this before such a write begins, and
  // clears it after a synced one.
  void SetUnsynced(bool unsynced) { unsynced_.store(unsynced); }

  // Runs after the new log file is made, and before anything is written to it.
  void OnMemTableSealed(const rocksdb::MemTableInfo& info) override;

 private:
  const std::shared_ptr<StickyStatus> sticky_;
  std::atomic<rocksdb::DB*> db_{nullptr};
  std::atomic<bool> unsynced_{false};
};

}  // namespace henge
