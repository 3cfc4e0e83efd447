// The part of a replica that reads and writes the records of typed buckets, several at a time.
#include <utility>

#include "core/base/status_macros.h"
#include "replica/replica_impl.h"

namespace henge {
namespace {

// Calls `done` with the first error, once it has had as many results as it expects, and one more.
class Gathering {
 public:
  explicit Gathering(absl::AnyInvocable<void(absl::Status)> done) : done_(std::move(done)) {}

  void Expect() { ++open_; }
  void Take(const absl::Status& status) {
    status_.Update(status);
    if (--open_ == 0) done_(status_);
  }

 private:
  absl::AnyInvocable<void(absl::Status)> done_;
  absl::Status status_;
  size_t open_ = 1;
};

}  // namespace

void Replica::Impl::OnWrite(ReplicaStore::WriteCallback written) {
  store_.OnWrite([this, written = std::move(written)](const RecordKey& key, const Object& object) mutable {
    if (!writes_own_batch_) written(key, object);
  });
}

void Replica::Impl::ReadAll(const Place& place, std::vector<RecordKey> keys, ReadAllFn done) {
  absl::Status fits = Fence(place.partition, place.epoch);
  if (fits.ok()) fits = CheckNotBehind(place.partition, place.era);
  if (!fits.ok()) return done(std::move(fits));
  auto objects = std::make_unique<std::vector<std::string>>(keys.size());
  std::string* const first = objects->data();
  const auto all = std::make_shared<Gathering>(
      [objects = std::move(objects), done = std::move(done)](const absl::Status& status) mutable {
        status.ok() ? done(std::move(*objects)) : done(status);
      });
  for (size_t i = 0; i < keys.size(); ++i) {
    if (ring_->state().IsDropped(keys[i].bucket)) continue;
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
  objects.reserve(merges.records.size());
  for (const ScannedRecord& record : merges.records) {
    if (!ring_->state().IsDropped(record.key.bucket)) HENGE_RETURN_IF_ERROR(CheckKey(record.key));
    HENGE_ASSIGN_OR_RETURN(objects.emplace_back(), Object::Decode(record.object));
  }
  return objects;
}

void Replica::Impl::MergeAll(const Place& place, Merges merges, absl::AnyInvocable<void(absl::Status)> done) {
  std::vector<RecordKey> keys;
  keys.reserve(merges.records.size());
  for (const ScannedRecord& record : merges.records) keys.push_back(record.key);
  store_.HoldBases(std::move(keys), [this, place, merges = std::move(merges), done = std::move(done)](
                                        const absl::Status& held, ReplicaStore::BaseAt base_at) mutable {
    absl::StatusOr<std::vector<Object>> incoming = held.ok() ? CheckMerges(place, merges) : held;
    if (absl::Status may = incoming.ok() ? merges.admit() : incoming.status(); !may.ok()) return done(std::move(may));
    const auto all = std::make_shared<Gathering>(std::move(done));
    writes_own_batch_ = merges.own;
    for (size_t i = 0; i < merges.records.size(); ++i) {
      ScannedRecord& record = merges.records[i];
      if (ring_->state().IsDropped(record.key.bucket)) continue;
      // Reaping may go as fast as clients give it work.
      if (merges.own && reaping_ != nullptr && !(*incoming)[i].HasLiveValue(kExpiresAtMsMax)) ++reaping_->deletes;
      all->Expect();
      MergeInto(base_at(i), {.key = std::move(record.key), .object = std::move(record.object)},
                std::move((*incoming)[i]), [all](const absl::StatusOr<MergeReply>& one) { all->Take(one.status()); });
    }
    writes_own_batch_ = false;
    all->Take(absl::OkStatus());
  });
}

BatchReplica& Replica::batches() { return *impl_; }

void Replica::OnWrite(ReplicaStore::WriteCallback written) { impl_->OnWrite(std::move(written)); }

}  // namespace henge
