// The part of ReplicaStore that reads the current records of several keys together, as the bases for a write. Until the
// last record has been read, each one is pinned (held) in the overlay, the in-memory map of recent writes. Other writes
// keep it up to date there.
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "storage/records/replica_store_impl.h"

namespace henge {

ReplicaStore::Impl::Overlay::value_type* ReplicaStore::Impl::Hold(BaseRecord base) {
  const RecordKey& key = *delivery_.key;
  const auto [held, is_new] = overlay_.try_emplace(key);
  Entry& entry = held->second;
  if (is_new) {
    entry.object = std::move(base.object);
    entry.mark = base.mark;
    entry.summary = SummaryOfBase(key, overlay_.end());
  }
  ++entry.holds;
  return &*held;
}

// Unpins an entry of the overlay. If its record is already durable, the entry stays until the end of this turn of the
// loop. A read in this turn may have found the entry and therefore skipped the cache and the engine, so that read still
// needs it.
void ReplicaStore::Impl::Release(Overlay::value_type* held) {
  HENGE_CHECK(held->second.holds > 0);
  if (held->second.batch != nullptr) {
    --held->second.holds;
    return;
  }
  loop_.AtTurnEnd(TurnPhase::kCommit, [self = weak_from_this(), held] {
    const auto alive = self.lock();
    if (alive == nullptr || --held->second.holds > 0 || held->second.batch != nullptr) return;
    if (!alive->IsOnDisk(HashedKey(held->first))) alive->overlay_.erase(alive->overlay_.find(held->first));
  });
}

void ReplicaStore::Impl::HoldBases(std::vector<RecordKey> keys, BasesCallback done) {
  if (keys.empty()) return done(absl::OkStatus(), [](size_t) { return BaseRecord(); });
  struct Group {
    Impl& store;
    BasesCallback done;
    std::vector<Overlay::value_type*> held;
    size_t missing = 0;
    absl::Status status = {};

    void Take(size_t index, absl::StatusOr<BaseRecord> base) {
      status.Update(base.status());
      if (base.ok()) held[index] = store.Hold(*std::move(base));
      if (--missing > 0) return;
      done(status, [this](size_t at) { return held[at]->second.AsBase(); });
      for (Overlay::value_type* one : held) {
        if (one != nullptr) store.Release(one);
      }
    }
  };
  const auto group = std::make_shared<Group>(
      Group{*this, std::move(done), std::vector<Overlay::value_type*>(keys.size()), keys.size()});
  for (size_t i = 0; i < keys.size(); ++i) {
    const size_t hash = HashedKey(keys[i]).hash;
    Enqueue({std::move(keys[i]), hash, nullptr,
             [group, i](absl::StatusOr<BaseRecord> base) { group->Take(i, std::move(base)); }});
  }
}

void ReplicaStore::HoldBases(std::vector<RecordKey> keys, BasesCallback done) {
  impl_->HoldBases(std::move(keys), std::move(done));
}

}  // namespace henge
