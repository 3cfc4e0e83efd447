// The methods of MonitoredEngine that ingest table files and drop partitions. They report both actions to the
// simulator's monitor, and can plant bugs in them.
#include <utility>

#include "core/model/trees/merkle.h"
#include "tests/sim/checkers/monitor.h"

namespace henge::sim {

void MonitoredEngine::Ingest(std::vector<TableRecord> records, int64_t now_ms, Executor& loop, TableDone done) {
  auto ended = [this, &loop, done = std::move(done)](absl::Status status, std::vector<TableRecord> back) mutable {
    for (TableRecord& record : back) {
      const absl::StatusOr<Object> object = Object::Decode(record.object);
      if (!status.ok() || !object.ok()) continue;
      if (record.is_left && bug_ == EngineBug::kOverwritingTables) {
        Commit({{.key = record.key, .record = {record.object}, .leaf_from_scan = false}}, loop,
               [](const auto&, const auto&) {});
      }
      if (record.is_left) continue;
      if (bug_ == EngineBug::kRevivingTables) of_tables_.try_emplace(record.key, record.object);
      unread_writes_.Forget(record.key);
      monitor_.NoteKey(node_, record.key);
      monitor_.OnCommit(node_, monitor_.NameOf(record.key), *object);
      monitor_.OnDurable(node_, monitor_.NameOf(record.key), object->vv());
    }
    done(std::move(status), std::move(back));
  };
  engine_->Ingest(std::move(records), now_ms, loop, std::move(ended));
}

void MonitoredEngine::DropPartition(WholePartition whole, Executor& loop, DropDone done) {
  const PartitionId partition = whole.partition;
  if (bug_ == EngineBug::kLateDrops) late_drops_.insert(partition);
  // No write to the partition is in flight, so only the end of the process can prevent the drop. The monitor can
  // therefore be told in advance.
  monitor_.OnDrop(node_, monitor_.KeysOf(node_, partition), *ring_());
  for (const RecordKey& key : monitor_.KeysOf(node_, partition)) unread_writes_.Forget(key);
  engine_->DropPartition(std::move(whole), loop, std::move(done));
}

// Plants a bug that brings a deleted record back: `erasure` becomes a write of the record that was ingested earlier.
// This imitates an old copy from another node that is wrongly accepted after the key's tombstone was erased.
void MonitoredEngine::ReviveFromTable(CommitItem* erasure) {
  const RecordKey& key = erasure->key;
  if (!of_tables_.contains(key) || !ring_()->Holds(key.partition, MemberId(static_cast<uint32_t>(node_)))) return;
  erasure->erase = false;
  erasure->record.object = std::move(of_tables_.extract(key).mapped());
  erasure->leaf_delta ^= RecordHash(engine_->tree_key(), key.bucket, key.key, erasure->record.object);
}

// Plants a bug that drops a partition a second time, just after the partition has moved back to this node. This
// imitates a slow background removal of the key range, which also destroys the first new writes.
void MonitoredEngine::DropAgain(const std::vector<CommitItem>& items, Executor& loop) {
  for (const CommitItem& item : items) {
    if (item.erase || late_drops_.erase(item.key.partition) == 0) continue;
    engine_->Commit({}, loop, [this, &loop, partition = item.key.partition](const auto&, const auto&) {
      engine_->DropPartition({partition, engine_->ReadRoot(partition)}, loop, [](const auto&) {});
      monitor_.OnDrop(node_, monitor_.KeysOf(node_, partition), *ring_());
    });
  }
}

}  // namespace henge::sim
