// The parts of MonitoredEngine that report ingested tables and dropped partitions to the monitor, and plant bugs in
// both.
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
  // No write to the partition is in flight, so the drop will happen unless the process ends.
  monitor_.OnDrop(node_, monitor_.KeysOf(node_, partition), *ring_());
  for (const RecordKey& key : monitor_.KeysOf(node_, partition)) unread_writes_.Forget(key);
  engine_->DropPartition(std::move(whole), loop, std::move(done));
}

// Plants a bug that turns `erasure` into a write of the ingested record, as if a copied page had waited through the
// round of reaping and no check had refused it.
void MonitoredEngine::ReviveFromTable(CommitItem* erasure) {
  const RecordKey& key = erasure->key;
  if (!of_tables_.contains(key) || !ring_()->Holds(key.partition, MemberId(static_cast<uint32_t>(node_)))) return;
  erasure->erase = false;
  erasure->record.object = std::move(of_tables_.extract(key).mapped());
  erasure->leaf_delta ^= RecordHash(engine_->tree_key(), key.bucket, key.key, erasure->record.object);
}

// Plants a bug that drops a partition again just after its return, as if its key range were removed in the background.
// The first new batch is lost with it.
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
