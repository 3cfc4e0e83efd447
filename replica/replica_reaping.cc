// The part of a replica that serves reaping: the checks of eras (P21, P22, P24), and the removal of records (P23, P40).
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/trees/merkle.h"
#include "replica/model/reapable.h"
#include "replica/replica_impl.h"

namespace henge {

absl::Status Replica::Impl::CheckNotBehind(PartitionId partition, Era era) {
  if (reaping_ == nullptr) return absl::OkStatus();
  const PartitionEras& ours = reaping_->eras.Of(partition);
  if (AgeOf(ours, era) != Age::kAhead) {
    if (era > ours.era && heard_) heard_(partition, era);
    return absl::OkStatus();
  }
  behind_(partition);
  return absl::UnavailableError(absl::StrCat("this node's copy of partition ", partition.value(),
                                             " is older than the last reaping there: it catches up first"));
}

absl::Status Replica::Impl::CheckAge(PartitionId partition, Era era) {
  if (absl::Status behind = CheckNotBehind(partition, era); !behind.ok()) return behind;
  if (reaping_ == nullptr || AgeOf(reaping_->eras.Of(partition), era) == Age::kFresh) return absl::OkStatus();
  ++figures_.refused_stale;
  env_.tracer.Event(Severity::kInfo, "StaleContentRefused",
                    {{"partition", uint64_t{partition.value()}}, {"era", uint64_t{era.value()}}});
  return absl::OutOfRangeError(absl::StrCat("stale era: the record was read in era ", era.value(), " of partition ",
                                            partition.value(), ", and deleted records were erased there since"));
}

// The leader counts the records whoever has minted them: a sequencer need not be the first owner.
void Replica::Impl::NoteForReaping(const std::optional<ReapPlaces::Place>& place) {
  if (reaping_ == nullptr || !place.has_value()) return;
  reaping_->places.Note(place);
  const std::span<const MemberId> owners = ring_->Owners(place->partition);
  if (owners.empty() || owners.front() != self_) return;
  ++reaping_->deletes;
  const auto backlog = reaping_->backlogs.find(place->partition);
  if (backlog != reaping_->backlogs.end()) backlog->second.NoteArrival();
}

// Whether the owners are erasing exactly this record.
bool Replica::Impl::IsCondemned(const MergeRequest& request) const {
  if (reaping_ == nullptr || reaping_->condemned.empty()) return false;
  const auto at = reaping_->condemned.find(request.key);
  return at != reaping_->condemned.end() &&
         at->second == RecordHash(engine_.tree_key(), request.key.bucket, request.key.key, request.object);
}

void Replica::Impl::Erase(RecordKey key, uint64_t hash, Sync sync, ReapedFn done) {
  // No request asks about a dropped bucket, so the partition's other records stay under the check for lost versions.
  if (!ring_->state().IsDropped(key.bucket, key.partition)) erased_.set(key.partition.value());
  store_.Erase(std::move(key), hash, sync, std::move(done));
}

void Replica::Impl::EraseListed(std::vector<ListedRecord> records, uint64_t root, ReapedFn done) {
  erased_.set(records.front().key.partition.value());
  store_.EraseListed(std::move(records), root, std::move(done));
}

void Replica::Impl::DropLeaf(LeafId leaf, uint64_t hash, ReapedFn done) {
  erased_.set(leaf.partition.value());
  store_.DropLeaf(leaf, hash, std::move(done));
}

void Replica::Impl::Rewrite(RecordKey key, Object object, std::optional<Mark> mark, ReapedFn done) {
  std::string encoded = object.Encode();
  store_.Write(std::move(key), std::move(object), std::move(encoded), mark, WallMs(),
               [done = std::move(done)](const absl::Status& status) mutable {
                 done(status.ok() ? absl::StatusOr<bool>(true) : absl::StatusOr<bool>(status));
               });
}

void Replica::Impl::FoldVector(RecordKey key, uint64_t hash, ReapedFn done) {
  RecordKey wanted = key;
  store_.ReadBase(std::move(wanted),
                  [this, key = std::move(key), hash, done = std::move(done)](absl::StatusOr<BaseRecord> base) mutable {
                    if (!base.ok()) return done(base.status());
                    if (RecordHash(engine_.tree_key(), key.bucket, key.key, base->object.Encode()) != hash)
                      return done(false);
                    Fold(&base->object);
                    Rewrite(std::move(key), std::move(base->object), base->mark, std::move(done));
                  });
}

void Replica::Impl::KeepOwnPart(RecordKey key, ReapedFn done) {
  RecordKey wanted = key;
  store_.ReadBase(std::move(wanted),
                  [this, key = std::move(key), done = std::move(done)](absl::StatusOr<BaseRecord> base) mutable {
                    if (!base.ok()) return done(base.status());
                    if (base->object.empty()) return done(true);
                    Object own = OwnPart(base->object, minter_.store, lifetimes_);
                    if (own == base->object) return done(true);
                    if (!own.empty()) return Rewrite(std::move(key), std::move(own), base->mark, std::move(done));
                    const uint64_t hash = RecordHash(engine_.tree_key(), key.bucket, key.key, base->object.Encode());
                    Erase(std::move(key), hash, Sync::kNow, std::move(done));
                  });
}

}  // namespace henge
