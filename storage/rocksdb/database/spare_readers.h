// Keeps the readers of finished scans for the next ones. Internal to storage.
//
// A move scans thousands of partitions in ascending order. A new reader must read a block of each table of the first
// level, which costs more than the records of a small partition do. The last reader still stands in those blocks.
//
// A reader sees the store as it was when it was opened, so it serves only partitions that were not written since. It
// also keeps replaced tables and memtables alive, so the owner calls Clear() every few seconds. Thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "storage/rocksdb/database/range_reader.h"

namespace henge {

class SpareReaders {
 public:
  struct Reader {
    std::unique_ptr<RangeReader> range;
    PartitionId partition;
    uint64_t sequence = 0;  // it sees at least the writes up to this one
    uint64_t clears = 0;    // before it was opened
  };

  // A reader that ends with the partition, and sees all of its finished writes. A seek must follow.
  Reader Take(rocksdb::DB& db, PartitionId partition);
  // Not for a reader that has met an error.
  void Keep(Reader reader);
  // The database's only writer calls this before a batch that changes records of the partition.
  void NoteWrite(const rocksdb::DB& db, PartitionId partition) {
    written_[partition.value()].store(db.GetLatestSequenceNumber() + 1, std::memory_order_release);
  }
  // Closes the spare readers, and those in use when they come back. It may wait for the disk.
  void Clear();

 private:
  std::array<std::atomic<uint64_t>, kPartitionCount> written_{};  // a sequence number within the last such batch
  std::mutex mutex_;
  // Protected by mutex_:
  std::vector<Reader> spares_;
  uint64_t clears_ = 0;
};

}  // namespace henge
