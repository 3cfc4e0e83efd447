// The synced mark says up to where the log was synced. It lies in a file beside the log. If the end of the log is
// missing, the next start of the store can tell whether that part had been synced.
//
// The mark is written after each sync of the log, and is never synced itself. A mark that survives a crash therefore
// proves that the log was synced before. There are two slots, written in turn, each with a checksum. So an interrupted
// write can damage only one of them. If a mark can't be written or read, the store only knows less. Owned by the store;
// one writer.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"

namespace rocksdb {
class FileSystem;
class FSRandomRWFile;
}  // namespace rocksdb

namespace henge {

class SyncedMark {
 public:
  // The greatest sequence number known to have been synced; 0 if nothing is known.
  static uint64_t Read(rocksdb::FileSystem& fs, const std::string& path);

  // Opens for writing; makes the file durable if it is new. `last` is the result of Read().
  static absl::StatusOr<std::unique_ptr<SyncedMark>> Open(std::shared_ptr<rocksdb::FileSystem> fs, std::string path,
                                                          uint64_t last);
  ~SyncedMark();

  void Note(uint64_t sequence);

 private:
  SyncedMark(std::shared_ptr<rocksdb::FileSystem> fs, std::unique_ptr<rocksdb::FSRandomRWFile> file, uint64_t last);

  std::shared_ptr<rocksdb::FileSystem> fs_;
  std::unique_ptr<rocksdb::FSRandomRWFile> file_;
  uint64_t last_;
  int slot_ = 0;
  bool broken_ = false;
};

}  // namespace henge
