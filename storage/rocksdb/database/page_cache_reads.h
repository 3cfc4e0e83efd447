// Lets an event loop read records from the system's page cache, without ever waiting for the disk. Internal to storage.
//
// RocksDB has no read option for this that reaches its file system, so a thread-local variable carries the request.
#pragma once

#include <memory>

namespace rocksdb {
class Env;
}

namespace henge {

// Returns an Env on the system's files that obeys OnlyPageCache, and reads ahead in blob files (read_runs.h). It must
// outlive the database.
std::unique_ptr<rocksdb::Env> MakeEnvWithPageCacheReads();

// While this object exists, the thread's reads through the Env above fail unless they are small and in the page cache.
class OnlyPageCache {
 public:
  OnlyPageCache();
  ~OnlyPageCache();
  OnlyPageCache(const OnlyPageCache&) = delete;
  OnlyPageCache& operator=(const OnlyPageCache&) = delete;

  // Returns whether a read has failed because it was too large or needed the disk.
  bool missed() const { return missed_; }
  void NoteMiss() { missed_ = true; }

 private:
  bool missed_ = false;
};

}  // namespace henge
