// The part of Replica that reads and writes the records of typed buckets in batches.
#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "replica/replica_impl.h"

namespace henge {
namespace {

// Collects the results of several operations, then calls `done` with the first error. Call Expect() before each
// operation and Take() with its result. Call Take() once more when all operations have begun.
class StatusCollector {
 public:
  explicit StatusCollector(absl::AnyInvocable<void(absl::Status)> done) : done_(std::move(done)) {}

  void Expect() { ++open_; }
  void Take(const absl::Status& status) {
    HENGE_CHECK(open_ > 0);
    status_.Update(status);
    if (--open_ == 0) done_(status_);
  }

 private:
  absl::AnyInvocable<void(absl::Status)> done_;
  absl::Status status_;
  size_t open_ = 1;
};

const Overwrite* OverwriteAt(const BatchReplica::Merges& merges, size_t index) {
  if (merges.overwrites.empty()) return nullptr;
  const std::optional<Overwrite>& known = merges.overwrites[index];
  return known.has_value() ? &*known : nullptr;
}

}  // namespace

void Replica::Impl::OnWrite(ReplicaStore::WriteCallback written) {
  written_ = std::move(written);
  store_.OnWrite([this](const RecordKey& key, const Object& object) {
    if (writes_arrival_) return arrived_(key, object);
    if (!writes_own_batch_) written_(key, object);
  });
}

void Replica::Impl::ReadAll(const Place& place, std::vector<RecordKey> keys, ReadAllFn done) {
  absl::Status fits = Fence(place.partition, place.epoch);
  if (fits.ok()) fits = CheckNotBehind(place.partition, place.era);
  if (!fits.ok()) return done(std::move(fits));
  auto objects = std::make_unique<std::vector<std::string>>(keys.size());
  std::string* const first = objects->data();
  const auto all = std::make_shared<StatusCollector>(
      [objects = std::move(objects), done = std::move(done)](const absl::Status& status) mutable {
        if (!status.ok()) return done(status);
        done(std::move(*objects));
      });
  for (size_t i = 0; i < keys.size(); ++i) {
    if (ring_->state().IsDropped(keys[i].bucket, place.partition)) continue;
    fits = CheckKey(keys[i]);
    if (!fits.ok()) break;
    ++figures_.reads;
    all->Expect();
    store_.AwaitDurable(keys[i], [this, all, key = keys[i], into = first + i](const absl::Status& durable) mutable {
      if (!durable.ok()) return all->Take(durable);
      store_.Read(std::move(key), [all, into](absl::StatusOr<std::optional<StoredRecord>> record) {
        if (record.ok() && record->has_value()) *into = std::move((*record)->object);
        all->Take(record.status());
      });
    });
  }
  all->Take(fits);
}

absl::StatusOr<std::vector<Object>> Replica::Impl::CheckMerges(const Place& place, const Merges& merges) {
  HENGE_RETURN_IF_ERROR(AdmitWrite(/*tombstone=*/!merges.stores));
  HENGE_RETURN_IF_ERROR(Fence(place.partition, place.epoch));
  HENGE_RETURN_IF_ERROR(CheckAge(place.partition, place.era));
  std::vector<Object> objects;
  if (merges.overwrites.empty()) objects.reserve(merges.records.size());
  for (size_t i = 0; i < merges.records.size(); ++i) {
    const ScannedRecord& record = merges.records[i];
    if (!ring_->state().IsDropped(record.key.bucket, record.key.partition)) HENGE_RETURN_IF_ERROR(CheckKey(record.key));
    if (OverwriteAt(merges, i) != nullptr && !record.object.empty()) continue;
    HENGE_ASSIGN_OR_RETURN(objects.emplace_back(), Object::Decode(record.object));
  }
  return objects;
}

void Replica::Impl::MergeAll(const Place& place, Merges merges, absl::AnyInvocable<void(absl::Status)> done) {
  HENGE_CHECK(merges.overwrites.empty() || merges.overwrites.size() == merges.records.size());
  const std::optional<uint64_t> root = store_.NewestRoot(place.partition);
  if (!root.has_value()) merges.overwrites.clear();
  std::vector<RecordKey> to_read;
  if (merges.overwrites.empty()) to_read.reserve(merges.records.size());
  for (size_t i = 0; i < merges.records.size(); ++i) {
    if (OverwriteAt(merges, i) == nullptr) to_read.push_back(merges.records[i].key);
  }
  if (to_read.size() == merges.records.size()) merges.overwrites.clear();
  store_.HoldBases(std::move(to_read), [this, place, root, merges = std::move(merges), done = std::move(done)](
                                           const absl::Status& held, ReplicaStore::BaseAt base_at) mutable {
    if (!held.ok()) return done(held);
    // Another write changed the partition's Merkle root during the reads. The records that were to be overwritten
    // without a read may have changed too, so start again and read all records.
    if (!merges.overwrites.empty() && store_.NewestRoot(place.partition) != root) {
      merges.overwrites.clear();
      return MergeAll(place, std::move(merges), std::move(done));
    }
    absl::StatusOr<std::vector<Object>> incoming = CheckMerges(place, merges);
    if (absl::Status may = incoming.ok() ? merges.admit() : incoming.status(); !may.ok()) return done(std::move(may));
    WriteAll(std::move(merges), base_at, *std::move(incoming), std::move(done));
  });
}

void Replica::Impl::WriteAll(Merges merges, ReplicaStore::BaseAt base_at, std::vector<Object> incoming,
                             absl::AnyInvocable<void(absl::Status)> done) {
  const auto all = std::make_shared<StatusCollector>(std::move(done));
  const int64_t now_ms = WallMs();
  // Where and when tombstone collection must look at the records that are overwritten rather than merged.
  std::vector<ReapPlaces::Place> places;
  const RecordKey* overwritten = nullptr;
  size_t merged = 0;
  writes_own_batch_ = merges.own;
  writes_arrival_ = merges.arrived;
  for (size_t i = 0; i < merges.records.size(); ++i) {
    auto& [key, bytes] = merges.records[i];
    const Overwrite* const overwrite = OverwriteAt(merges, i);
    const size_t base = overwrite == nullptr ? merged++ : 0;
    if (ring_->state().IsDropped(key.bucket, key.partition)) continue;
    if (overwrite == nullptr) {
      all->Expect();
      const std::optional<RecordSummary> stored =
          MergeInto(base_at(base), {.key = key, .object = std::move(bytes)}, std::move(incoming[base]),
                    [all](const absl::StatusOr<MergeReply>& one) { all->Take(one.status()); });
      if (merges.written) merges.written(key, stored);
      continue;
    }
    ++figures_.merges;
    ++figures_.merges_unread;
    if (const auto place = ReapPlaces::PlaceOf(key, overwrite->after); place.has_value()) places.push_back(*place);
    const ReplicaStore::Overwritten stored =
        store_.WriteOver(overwrite->before, std::move(key), overwrite->after.kind, std::move(bytes), now_ms, nullptr);
    overwritten = stored.key;
    if (merges.written) merges.written(*stored.key, stored.summary);
  }
  writes_own_batch_ = false;
  store_.SetArriving(writes_arrival_ = false);
  if (merges.urgent) store_.Hurry();
  if (overwritten == nullptr) return all->Take(absl::OkStatus());
  store_.AwaitDurable(*overwritten, [this, all, places = std::move(places)](const absl::Status& status) {
    for (const ReapPlaces::Place& place : places) NoteForReaping(place);
    all->Take(status);
  });
}

std::optional<RecordSummary> Replica::Impl::Summarize(const RecordKey& key, std::string_view object) const {
  if (object.empty()) return RecordSummary();
  const absl::StatusOr<Object> record = Object::Decode(object);
  if (!record.ok()) return std::nullopt;
  return RecordSummary{RecordHash(engine_.tree_key(), key.bucket, key.key, object), KeyKind::Of(*record),
                       static_cast<uint32_t>(object.size())};
}

BatchReplica& Replica::batches() { return *impl_; }

void Replica::OnArrival(ReplicaStore::WriteCallback arrived) { impl_->OnArrival(std::move(arrived)); }

void Replica::OnCommit(ReplicaStore::CommitCallback committing) { impl_->OnCommit(std::move(committing)); }

void Replica::CheckRepairsWith(RepairCheck check) { impl_->CheckRepairsWith(std::move(check)); }

void Replica::OnWrite(ReplicaStore::WriteCallback written) { impl_->OnWrite(std::move(written)); }

}  // namespace henge
