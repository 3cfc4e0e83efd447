#include "storage/rocksdb/database/spare_readers.h"

#include <algorithm>
#include <utility>

#include "storage/records/key_format.h"

namespace henge {

SpareReaders::Reader SpareReaders::Take(rocksdb::DB& db, PartitionId partition) {
  Reader reader;
  {
    std::lock_guard lock(mutex_);
    reader.clears = clears_;
    // The distance wraps around, so the nearest reader before the partition wins.
    const auto nearest = std::ranges::min_element(spares_, {}, [partition](const Reader& spare) {
      return static_cast<uint16_t>(partition.value() - spare.partition.value());
    });
    if (nearest != spares_.end()) {
      reader = std::move(*nearest);
      spares_.erase(nearest);
    }
  }
  reader.partition = partition;
  if (reader.range != nullptr && reader.sequence >= written_[partition.value()].load(std::memory_order_acquire)) {
    reader.range->MoveEnd(PartitionEnd(partition));
  } else {
    reader.sequence = db.GetLatestSequenceNumber();
    reader.range = std::make_unique<RangeReader>(db, PartitionEnd(partition));
  }
  return reader;
}

// There are never more readers than scans have run at once.
void SpareReaders::Keep(Reader reader) {
  std::lock_guard lock(mutex_);
  if (reader.clears == clears_) spares_.push_back(std::move(reader));
}

void SpareReaders::Clear() {
  std::vector<Reader> closed;  // outlives the lock, because a reader's end may delete files
  std::lock_guard lock(mutex_);
  closed.swap(spares_);
  ++clears_;
}

}  // namespace henge
