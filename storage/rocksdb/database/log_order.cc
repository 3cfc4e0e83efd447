#include "storage/rocksdb/database/log_order.h"

#include <rocksdb/db.h>

#include <utility>

#include "storage/rocksdb/database/rocks_status.h"

namespace henge {

LogOrder::LogOrder(std::shared_ptr<StickyStatus> sticky) : sticky_(std::move(sticky)) {}

void LogOrder::OnMemTableSealed(const rocksdb::MemTableInfo&) {
  rocksdb::DB* const db = db_.load();
  if (db == nullptr || !unsynced_.load()) return;
  const rocksdb::Status status = db->SyncWAL();
  if (!status.ok()) sticky_->Fail(FatalStatus(status, "the store can't sync its log"));
}

}  // namespace henge
