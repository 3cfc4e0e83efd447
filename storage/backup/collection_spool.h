// Keeps the heads and pages of one partition's collections while a restore scans it.
//
// The pages of a collection are scattered over its partition. To look them up in an object store would cost several
// requests each, and download the partition many times. The spool lies in memory while it is small, and then in one
// table in the scratch folder.
//
// Internal to storage. Owned by a BackupReader, on the worker of backups. Its calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "storage/backup/backup_reader.h"

namespace rocksdb {
class Iterator;
class SstFileReader;
class SstFileWriter;
}  // namespace rocksdb

namespace henge {

class CollectionSpool {
 public:
  using Record = BackupReader::Record;
  static constexpr size_t kMemoryBytes = size_t{16} << 20;

  // `place` outlives it.
  explicit CollectionSpool(const BackupPlace& place, size_t memory_bytes = kMemoryBytes);
  ~CollectionSpool();
  CollectionSpool(const CollectionSpool&) = delete;
  CollectionSpool& operator=(const CollectionSpool&) = delete;

  // Records come in storage order, and before the first read. Does nothing once the spool is full.
  absl::Status Add(const Record& record);
  // Whether it has refused a record, because the disk has too little room.
  bool is_full() const { return is_full_; }

  absl::StatusOr<std::optional<Record>> Find(const RecordKey& key);
  // Returns each record that is no page once.
  absl::StatusOr<std::optional<Record>> NextHead();

 private:
  struct Entry {
    std::string key;  // empty: there is none
    std::string value;
  };

  std::string path() const { return place_.scratch + "/collections.sst"; }
  absl::Status Spill();
  // The first entry from `key` on.
  absl::StatusOr<Entry> Seek(const std::string& key);

  const BackupPlace& place_;
  const size_t memory_bytes_max_;
  std::map<std::string, std::string> memory_;  // its keys follow those of the table
  size_t memory_bytes_ = 0;
  std::unique_ptr<rocksdb::SstFileWriter> writer_;
  std::unique_ptr<rocksdb::SstFileReader> reader_;
  std::unique_ptr<rocksdb::Iterator> at_;
  std::string next_head_;  // where the search for it begins
  bool is_full_ = false;
};

}  // namespace henge
