// Lets a loop read records that the system's page cache holds, and never wait for the disk. Internal to storage.
//
// RocksDB passes nothing from a read to its file system, so the wish to wait for nothing is the calling thread's.
#pragma once

#include <memory>

namespace rocksdb {
class Env;
}

namespace henge {

// The system's files. It must outlive the database.
std::unique_ptr<rocksdb::Env> MakeEnvWithPageCacheReads();

// While it lives, this thread's reads through that Env fail unless they are small, and need no disk.
class OnlyPageCache {
 public:
  OnlyPageCache();
  ~OnlyPageCache();
  OnlyPageCache(const OnlyPageCache&) = delete;
  OnlyPageCache& operator=(const OnlyPageCache&) = delete;

  // Whether a read has failed for that reason.
  bool missed() const { return missed_; }
  void NoteMiss() { missed_ = true; }

 private:
  bool missed_ = false;
};

}  // namespace henge
