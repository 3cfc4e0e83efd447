#include "storage/rocksdb/database/rocks_base.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/options.h>
#include <rocksdb/write_batch.h>

#include "absl/strings/str_cat.h"
#include "storage/rocksdb/database/log_order.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/database/space_reclaimer.h"

namespace henge {
namespace {

absl::Status Write(RocksBase& base, rocksdb::WriteBatch* batch, Sync sync) {
  rocksdb::WriteOptions options;
  options.sync = sync == Sync::kNow;
  rocksdb::Status status = base.db->Write(options, batch);
  if (status.ok()) return absl::OkStatus();
  base.sticky->Fail(FatalStatus(status, absl::StrCat("the store in ", base.dir->path(), " can't write its log")));
  return base.sticky->Get();
}

}  // namespace

RocksBase::RocksBase() = default;
RocksBase::~RocksBase() = default;
RocksBase::RocksBase(RocksBase&&) noexcept = default;
RocksBase& RocksBase::operator=(RocksBase&&) noexcept = default;

std::vector<rocksdb::ColumnFamilyHandle*> AllFamilies(const RocksBase& base) {
  std::vector<rocksdb::ColumnFamilyHandle*> families = {base.db->DefaultColumnFamily()};
  if (base.leaves != nullptr) families.push_back(base.leaves.get());
  return families;
}

absl::Status WriteSynced(RocksBase& base, rocksdb::WriteBatch* batch) { return Write(base, batch, Sync::kNow); }

absl::Status WriteGroup(RocksBase& base, const rocksdb::Status& filled, rocksdb::WriteBatch* batch, size_t bytes,
                        Sync sync) {
  if (!filled.ok()) {
    base.sticky->Fail(FatalStatus(filled, "can't build a batch"));
    return base.sticky->Get();
  }
  if (sync == Sync::kLater) base.log_order->SetUnsynced(true);
  if (absl::Status written = Write(base, batch, sync); !written.ok()) return written;
  if (sync == Sync::kNow) {
    base.log_order->SetUnsynced(false);
    base.synced->Note(base.db->GetLatestSequenceNumber());
  }
  if (base.flush_bytes == 0) return absl::OkStatus();
  base.unflushed_bytes += bytes;
  ++base.unflushed_commits;
  const bool many = base.flush_every_commits != 0 && base.unflushed_commits >= base.flush_every_commits;
  if (!many && base.unflushed_bytes < base.flush_bytes) return absl::OkStatus();
  base.unflushed_bytes = 0;
  base.unflushed_commits = 0;
  return BeginFlush(base);
}

absl::Status BeginFlush(RocksBase& base) {
  rocksdb::FlushOptions options;
  options.wait = false;
  options.allow_write_stall = true;
  rocksdb::Status status = base.db->Flush(options, AllFamilies(base));
  if (!status.ok()) base.sticky->Fail(FatalStatus(status, "the store can't begin a flush"));
  return base.sticky->Get();
}

absl::Status CloseRocksBase(RocksBase& base) {
  if (base.db == nullptr) return absl::OkStatus();
  if (base.table_worker != nullptr) base.table_worker->Stop();
  if (base.commit_worker != nullptr) base.commit_worker->Stop();
  if (base.read_worker != nullptr) base.read_worker->Stop();
  if (base.scan_worker != nullptr) base.scan_worker->Stop();
  if (base.move_worker != nullptr) base.move_worker->Stop();
  base.snapshots->ReleaseAll(*base.db);
  base.sticky->Disarm();
  rocksdb::Status status;
  // A log that is flushed now needn't be replayed by the next open.
  if (base.flush_bytes == 0 && base.sticky->ok()) {
    rocksdb::FlushOptions options;
    options.allow_write_stall = true;  // nobody writes any more: don't wait until compactions have caught up
    status = base.db->Flush(options, AllFamilies(base));
  }
  base.space->Stop();  // after the flush, which it would cancel
  base.leaves.reset();
  rocksdb::Status closed = base.db->Close();
  if (status.ok()) status = closed;
  base.db.reset();
  base.dir.reset();
  return FromRocks(status, "can't close the store");
}

}  // namespace henge
