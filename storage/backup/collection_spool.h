// Keeps the records of one partition's collections while a restore scans the partition. A collection consists of a main
// record (its head) and of further records with its members (its pages).
//
// A collection's pages are scattered over its partition. Looking them up in an object store would cost several requests
// each, and download the partition many times. The spool stays in memory while it is small, and then spills into one
// table file in the scratch directory.
//
// Internal to storage. Owned by a BackupReader, on the backup worker. Its calls block.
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

  // `place` must outlive the spool.
  explicit CollectionSpool(const BackupPlace& place, size_t memory_bytes = kMemoryBytes);
  ~CollectionSpool();
  CollectionSpool(const CollectionSpool&) = delete;
  CollectionSpool& operator=(const CollectionSpool&) = delete;

  // Adds a record, unless the spool is full. Records must come in storage order, and all before the first read.
  absl::Status Add(const Record& record);
  // Returns whether the spool has refused a record because the disk has too little free space.
  bool is_full() const { return is_full_; }

  absl::StatusOr<std::optional<Record>> Find(const RecordKey& key);
  // Returns the next main record of a collection, skipping the pages that hold members. Returns nullopt after the last
  // one.
  absl::StatusOr<std::optional<Record>> NextHead();

 private:
  struct Entry {
    std::string key;  // Empty if there is no entry.
    std::string value;
  };

  std::string path() const { return place_.scratch + "/collections.sst"; }
  absl::Status Spill();
  // Returns the first entry at or after `key`.
  absl::StatusOr<Entry> Seek(const std::string& key);

  const BackupPlace& place_;
  const size_t memory_bytes_max_;
  std::map<std::string, std::string> memory_;  // The entries not yet spilled. Their keys follow those in the file.
  size_t memory_bytes_ = 0;
  std::unique_ptr<rocksdb::SstFileWriter> writer_;
  std::unique_ptr<rocksdb::SstFileReader> reader_;
  std::unique_ptr<rocksdb::Iterator> at_;
  std::string next_head_;  // The key at which NextHead continues its search.
  bool is_full_ = false;
};

}  // namespace henge
