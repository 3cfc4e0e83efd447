// The part of Replica that ingests copied records as table files (P45), and drops whole partitions (P46).
#include <algorithm>
#include <utility>

#include "core/model/ring/slot.h"
#include "replica/replica_impl.h"

namespace henge {

// Returns whether a copied record may be ingested in a table file instead of being merged. Only the merge path checks
// versions that this store itself created (P7), and notifies the Voter of the sequencers' term promises and batch
// entries.
bool Replica::Impl::FitsTable(const RecordKey& key, const Object& object) const {
  const auto is_own = [this](const VersionVector::Entry& entry) {
    return entry.actor.store == minter_.store && entry.actor.lifetime == minter_.lifetime;
  };
  // Ingesting a table file adds nothing to the journal of changes for other sites. Only an owner that is recovering may
  // skip the journal, because it notes instead that whole segments must be compared with the other sites (S12).
  const bool needs_entry = ring_->state().FindShared(key.bucket) != nullptr && IsOwner(key.partition) &&
                           (recovery_ == nullptr || !recovery_->IsRecovering(key.partition));
  return !needs_entry && key.bucket != kPromiseBucket && CheckKey(key).ok() && !object.empty() &&
         !object.HasDotCollision() && std::ranges::none_of(object.vv().entries(), is_own) &&
         (reaping_ == nullptr || !reaping_->condemned.contains(key));
}

void Replica::Impl::AddToTable(CopyTable::Page page, std::vector<ScannedRecord> records, CopyTable* table) {
  table->pages.push_back(page);
  for (ScannedRecord& scanned : records) {
    TableRecord& record =
        table->records.emplace_back(TableRecord{std::move(scanned.key), std::move(scanned.object), {}, page.era});
    table->bytes += sizeof(record) + record.key.key.size() + record.object.size();
    const absl::StatusOr<Object> object = Object::Decode(record.object);
    record.is_left = record.key.partition != page.partition || !object.ok() || !FitsTable(record.key, *object);
    if (record.is_left) continue;
    record.kind = KeyKind::Of(*object);
    ObserveStamp(ring_->ConflictOf(record.key.bucket), *object);
    if (const auto place = ReapPlaces::PlaceOf(record.key, *object); place.has_value())
      table->to_reap.push_back(*place);
    // If a typed key that sites share has siblings, queue it for the Reaper, which has the siblings merged into one
    // version. The merge path does the same (S26).
    const Bucket* const shared = ring_->state().FindShared(record.key.bucket);
    if (shared != nullptr && shared->typed && object->siblings().size() > 1)
      table->to_reap.push_back({record.key.partition, SegmentOf(record.key.bucket, record.key.key)});
  }
}

// Checks the disk space, the layout epoch and the age of the copied pages again, just before the store gets the table,
// because the pages may have waited long since they were fetched (P22, P33).
void Replica::Impl::Ingest(CopyTable table, TableFn done) {
  const bool has_capacity = CheckDisk(engine_.disk_class(), WriteClass::kCopy).ok() && !store_.IsIngesting();
  std::bitset<kPartitionCount> refused;
  for (const CopyTable::Page& page : table.pages) {
    const bool fits = has_capacity && Fence(page.partition, ring_->Epoch(page.partition)).ok() &&
                      CheckAge(page.partition, page.era).ok();
    if (!fits) refused.set(page.partition.value());
  }
  for (TableRecord& record : table.records) {
    record.is_left = record.is_left || refused[record.key.partition.value()] ||
                     ring_->state().IsDropped(record.key.bucket, record.key.partition);
  }
  if (std::ranges::all_of(table.records, &TableRecord::is_left)) {
    return env_.executor.Post(
        [left = std::move(table.records), done = std::move(done)]() mutable { done(std::move(left)); });
  }
  std::vector<TableRecord> records = std::move(table.records);
  store_.Ingest(std::move(records), WallMs(),
                [this, table = std::move(table), done = std::move(done)](const absl::Status& status,
                                                                         std::vector<TableRecord> back) mutable {
                  table.records = std::move(back);
                  if (status.ok()) {
                    AfterTable(table);
                    std::erase_if(table.records, [](const TableRecord& record) { return !record.is_left; });
                  } else {
                    env_.tracer.Event(Severity::kWarning, "TableNotIngested", {{"why", std::string(status.message())}});
                  }
                  done(std::move(table.records));
                });
}

void Replica::Impl::AfterTable(const CopyTable& table) {
  for (const ReapPlaces::Place& place : table.to_reap) {
    if (reaping_ != nullptr) reaping_->places.Note(place);
  }
  for (const TableRecord& record : table.records) {
    const Bucket* const bucket = ring_->state().FindBucket(ListedBucketOf(record.key.bucket));
    // Report the write only on an owner: it may be the sequencer, whose loaded copy of the key is then stale.
    if (record.is_left || !written_ || bucket == nullptr || !bucket->typed || !IsOwner(record.key.partition)) continue;
    written_(record.key, Object::Decode(record.object).value_or(Object()));
  }
  const auto has_left = [this](const CopyTable::Page& page) { return !ring_->Holds(page.partition, self_); };
  if (stray_ && std::ranges::any_of(table.pages, has_left)) stray_();
}

void Replica::Impl::DropPartition(WholePartition whole, std::vector<RecordKey> announced, ReapedFn done) {
  erased_.set(whole.partition.value());
  store_.DropPartition(std::move(whole), std::move(announced), std::move(done));
}

void Replica::AddToTable(CopyTable::Page page, std::vector<ScannedRecord> records, CopyTable* table) {
  impl_->AddToTable(page, std::move(records), table);
}
void Replica::Ingest(CopyTable table, TableFn done) { impl_->Ingest(std::move(table), std::move(done)); }
void Replica::OnStrayRecords(std::function<void()> stray) { impl_->OnStrayRecords(std::move(stray)); }
void Replica::DropPartition(WholePartition whole, std::vector<RecordKey> announced, ReapedFn done) {
  impl_->DropPartition(std::move(whole), std::move(announced), std::move(done));
}
bool Replica::MayDrop(PartitionId partition) const { return impl_->MayDrop(partition); }

}  // namespace henge
