// The changes of a ReplicaStore that go straight to the engine instead of through write batches: ingesting table files
// of copied records (P45), and dropping partitions (P46).
//
// No write may be computed from a record that such a change is replacing. So ReadBase requests for those records wait
// (are parked) until the change has ended.
#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "storage/records/replica_store_impl.h"

namespace henge {

void ReplicaStore::Impl::Park(std::vector<Request>* requests) {
  const auto waits = [this](const Request& request) {
    const PartitionId partition = request.key.partition;
    return request.base && IsReplaced(partition) &&
           (dropping_[partition.value()] || table_keys_.contains(request.key_hash));
  };
  if (std::ranges::none_of(*requests, waits)) return;
  for (Request& request : std::exchange(*requests, {}))
    (waits(request) ? parked_ : *requests).push_back(std::move(request));
}

// Puts the requests that waited in `parked_` back into the queue. They go ahead of the newer requests, so that the
// requests for one key stay in order.
void ReplicaStore::Impl::Unpark() {
  const size_t later = requests_.size();
  for (Request& request : std::exchange(parked_, {})) Enqueue(std::move(request));
  std::rotate(requests_.begin(), requests_.begin() + static_cast<std::ptrdiff_t>(later), requests_.end());
}

void ReplicaStore::Impl::Ingest(std::vector<TableRecord> records, int64_t now_ms, StoreEngine::TableDone done) {
  HENGE_CHECK(!IsIngesting());
  used_ = true;
  table_keys_.reserve(records.size());
  for (TableRecord& record : records) {
    const HashedKey key(record.key);
    const size_t partition = record.key.partition.value();
    record.is_left = record.is_left || damaged_[partition] || dropping_[partition] || IsOverlaid(key) || IsOnDisk(key);
    if (record.is_left) continue;
    in_table_.set(partition);
    table_keys_.insert(key.hash);
  }
  auto ended = [self = weak_from_this(), done = std::move(done)](absl::Status status,
                                                                 std::vector<TableRecord> back) mutable {
    const auto alive = self.lock();
    if (alive == nullptr) return;
    alive->in_table_.reset();
    alive->table_keys_ = {};
    alive->Unpark();
    for (const TableRecord& record : back) {
      if (status.ok() && !record.is_left) alive->changed_(record.key, /*erased=*/false);
    }
    done(std::move(status), std::move(back));
  };
  engine_.Ingest(std::move(records), now_ms, loop_, std::move(ended));
}

void ReplicaStore::Impl::DropPartition(WholePartition whole, std::vector<RecordKey> announced, EraseCallback done) {
  const PartitionId partition = whole.partition;
  const auto is_of_it = [partition](const auto& entry) { return entry.first.partition == partition; };
  if (NewestRoot(partition) != whole.root || std::ranges::any_of(overlay_, is_of_it) ||
      std::ranges::any_of(disk_reads_, is_of_it)) {
    return done(false);
  }
  dropping_.set(partition.value());
  auto ended = [self = weak_from_this(), partition, announced = std::move(announced),
                done = std::move(done)](absl::StatusOr<bool> dropped) mutable {
    const auto alive = self.lock();
    if (alive == nullptr) return;
    alive->dropping_.reset(partition.value());
    alive->cache_.Forget(partition);
    alive->Unpark();
    for (size_t i = 0; dropped.value_or(false) && i < announced.size(); ++i) {
      alive->written_(announced[i], Object());
      alive->changed_(announced[i], /*erased=*/true);
    }
    done(std::move(dropped));
  };
  engine_.DropPartition(std::move(whole), loop_, std::move(ended));
}

std::optional<uint64_t> ReplicaStore::Impl::DurableLeaf(const RecordKey& key) const {
  if (damaged_[key.partition.value()] || IsReplaced(key.partition) || engine_.tree_key() == ClusterId{})
    return std::nullopt;
  if (!overlay_.empty() && overlay_.contains(key)) return std::nullopt;
  return engine_.ReadLeaf({key.partition, SegmentOf(key.bucket, key.key)});
}

// Compares the Merkle roots before it reads the leaf. Equal roots show that no write is under way. The leaf alone could
// mislead, because the engine makes a record visible a moment before it updates the record's leaf.
bool ReplicaStore::Impl::IsLeafSettled(LeafId leaf, uint64_t hash) const {
  return NewestRoot(leaf.partition) == engine_.ReadRoot(leaf.partition) && engine_.ReadLeaf(leaf) == hash;
}

bool ReplicaStore::IsLeafSettled(LeafId leaf, uint64_t hash) const { return impl_->IsLeafSettled(leaf, hash); }

void ReplicaStore::Ingest(std::vector<TableRecord> records, int64_t now_ms, StoreEngine::TableDone done) {
  impl_->Ingest(std::move(records), now_ms, std::move(done));
}

void ReplicaStore::DropPartition(WholePartition whole, std::vector<RecordKey> announced, EraseCallback done) {
  impl_->DropPartition(std::move(whole), std::move(announced), std::move(done));
}

bool ReplicaStore::IsDamaged(PartitionId partition) const { return impl_->IsDamaged(partition); }
bool ReplicaStore::IsIngesting() const { return impl_->IsIngesting(); }
std::optional<uint64_t> ReplicaStore::DurableLeaf(const RecordKey& key) const { return impl_->DurableLeaf(key); }

}  // namespace henge
