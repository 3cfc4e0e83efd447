// The engine's reads of ranges.
#include <utility>

#include "storage/rocksdb/rocks_engine.h"

namespace henge {

void RocksEngine::ReadRange(PartitionId partition, const RecordRange& range, size_t bytes_max, Executor& loop,
                            ScanDone done) {
  StoreEngine::ReadRange(partition, range, bytes_max, loop, std::move(done));
}

}  // namespace henge
