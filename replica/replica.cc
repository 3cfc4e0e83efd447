#include "replica/replica.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/slot.h"
#include "core/model/versions/read_edge.h"
#include "replica/merge_marks.h"
#include "replica/model/record_traits.h"
#include "replica/replica_impl.h"

namespace henge {
absl::Status Replica::Impl::CheckWhole(PartitionId partition) {
  if (recovery_ == nullptr || !recovery_->IsRecovering(partition)) return absl::OkStatus();
  ++figures_.refused_recovering;
  return absl::FailedPreconditionError(absl::StrCat("recovering: this node may have lost data of partition ",
                                                    partition.value(),
                                                    " and has not compared it with the other owners yet"));
}

bool Replica::Impl::CountsForReads(PartitionId partition) const {
  const bool recovers = recovery_ != nullptr && recovery_->IsRecovering(partition);
  return !recovers && !IsInDoubt(partition);
}

MemberId Replica::Impl::AwaitedIn(PartitionId partition) const {
  if (recovery_ == nullptr || !recovery_->IsUnconfirmed(partition)) return {};
  for (const std::span<const MemberId> holders : {ring_->Owners(partition), ring_->Others(partition)}) {
    for (MemberId holder : holders) {
      if (holder != self_ && recovery_->Awaits(partition, holder)) return holder;
    }
  }
  return {};
}

void Replica::Impl::Read(RecordKey key, ReadFn done) {
  const PartitionId partition = key.partition;
  absl::Status whole = CheckWhole(partition);
  if (whole.ok() && IsInDoubt(partition)) {
    const size_t bytes = key.key.size();
    whole = reaping_->doubts.CheckRoom(bytes);
    if (whole.ok()) {
      return reaping_->doubts.Await(partition, bytes, [this, key = std::move(key), done = std::move(done)]() mutable {
        Read(std::move(key), std::move(done));
      });
    }
  }
  if (!whole.ok()) {
    // The error goes through a normal read, because `done` must not run inside this call.
    store_.Read(std::move(key),
                [done = std::move(done), whole = std::move(whole)](const auto&) mutable { done(std::move(whole)); });
    return;
  }
  ReadStored(std::move(key), std::move(done));
}

void Replica::Impl::ReadStored(RecordKey key, ReadFn done) {
  ++figures_.reads;
  // The era of the call, because the record is at least as new.
  const Era era = EraOf(key.partition);
  const MemberId awaits = AwaitedIn(key.partition);
  // The leaf tells of the record that is read only if it is the same before and after.
  const std::optional<uint64_t> leaf = store_.DurableLeaf(key);
  const LeafId id{key.partition, SegmentOf(key.bucket, key.key)};
  store_.Read(std::move(key), [this, era, awaits, id, leaf,
                               done = std::move(done)](absl::StatusOr<std::optional<StoredRecord>> record) mutable {
    if (!record.ok()) {
      done(std::move(record).status());
      return;
    }
    ReadReply reply{.era = era, .awaits = awaits};
    if (leaf.has_value() && store_.IsLeafSettled(id, *leaf)) reply.leaf = leaf;
    if (record->has_value()) {
      reply.found = true;
      reply.object = std::move((*record)->object);
      reply.mark = (*record)->mark;
      reply.written_at_ms = static_cast<uint64_t>(std::max<int64_t>((*record)->written_at_ms, 0));
    }
    done(std::move(reply));
  });
}

void Replica::Impl::Merge(MergeRequest request, MergeFn done, bool given_up, ReadBudget::Ticket room) {
  absl::StatusOr<Object> incoming = Object::Decode(request.object);
  if (!incoming.ok()) {
    ++figures_.undecodable;
    env_.tracer.Event(Severity::kError, "UndecodableObject", {{"bytes", uint64_t{request.object.size()}}});
    done(std::move(incoming).status());
    return;
  }
  const bool may_be_known = request.cause == MergeCause::kExchange;
  // A record that only a former owner has is a write that this replica missed. Without it the move would not end, and
  // no plan could begin that makes room here.
  const WriteClass write = IsControlWrite(*incoming) || given_up || request.cause == MergeCause::kTerm
                               ? WriteClass::kControl
                           : may_be_known ? WriteClass::kCopy
                                          : WriteClass::kClient;
  absl::Status disk = CheckDisk(engine_.disk_class(), write);
  if (!disk.ok() && !may_be_known) {
    done(std::move(disk));
    return;
  }
  if (disk.ok() && HasBaseOf(request, *incoming)) {
    return WriteOverBase(std::move(request), *std::move(incoming), std::move(done));
  }
  RecordKey key = request.key;
  store_.ReadBase(
      std::move(key), [this, disk, given_up, request = std::move(request), incoming = *std::move(incoming),
                       room = std::move(room), done = std::move(done)](absl::StatusOr<BaseRecord> base) mutable {
        // An unreadable base is not an absent one: a merge onto nothing would drop its versions.
        if (!base.ok()) {
          done(base.status());
          return;
        }
        if (absl::Status fence = CheckPlaceOf(request); !fence.ok()) {
          done(std::move(fence));
          return;
        }
        if (base->object.empty() && IsCondemned(request)) {
          done(AckOf(request, incoming));
          return;
        }
        // A copy that brings nothing new needs no space. A former holder deletes its record only after this answer
        // (P28).
        if (!disk.ok() && !RecordIncludes(ring_->ConflictOf(request.key.bucket), base->object, incoming)) {
          done(std::move(disk));
          return;
        }
        if (check_repair_ != nullptr && request.cause != MergeCause::kWrite &&
            !RecordIncludes(ring_->ConflictOf(request.key.bucket), base->object, incoming)) {
          if (absl::Status may = check_repair_(request.key, request.cause); !may.ok()) return done(std::move(may));
        }
        if (const size_t kept = KeptBytes(base->object, incoming.vv(), *ring_, request.key.bucket); kept > 0) {
          if (!merging_.Cover(&room, kept)) return AwaitRoom(std::move(request), kept, std::move(done), given_up);
          done = WithRoomUntilMerged(std::move(room), std::move(done));
        }
        MergeInto(*std::move(base), std::move(request), std::move(incoming), std::move(done));
      });
}

absl::Status Replica::Impl::CheckPlaceOf(const MergeRequest& request) {
  HENGE_RETURN_IF_ERROR(CheckKey(request.key));
  HENGE_RETURN_IF_ERROR(Fence(request.key.partition, request.epoch));
  return CheckAge(request.key.partition, request.era);
}

// Only a mint of this process leaves a mark that counts (P4), and the sender's record then has its actor, too.
bool Replica::Impl::HasBaseOf(const MergeRequest& request, const Object& incoming) const {
  if (!request.base.has_value() || store_.NewestRoot(request.key.partition) != request.base->root) return false;
  const auto is_own = [this](const VersionVector::Entry& entry) {
    return entry.actor.store == minter_.store && std::ranges::count(lifetimes_, entry.actor.lifetime) > 0;
  };
  return std::ranges::none_of(incoming.vv().entries(), is_own) && !IsCondemned(request);
}

void Replica::Impl::WriteOverBase(MergeRequest&& request, Object&& incoming, MergeFn done) {
  absl::Status may = engine_.health();
  if (may.ok()) may = CheckPlaceOf(request);
  if (!may.ok()) return done(std::move(may));
  ++figures_.merges;
  ++figures_.merges_unread;
  ObserveStamp(ring_->ConflictOf(request.key.bucket), incoming);
  ReplicaStore::DurableCallback durable = AfterMerge(request, incoming, std::move(done));
  store_.WriteOver(request.base->record, std::move(request.key), std::move(incoming), std::move(request.object),
                   WallMs(), std::move(durable));
}

// A stamp that is too far ahead is merged, but moves no clock (P9).
void Replica::Impl::ObserveStamp(ConflictPolicy conflict, const Object& incoming) {
  if (conflict == ConflictPolicy::kLastWriterWins && !stamps_.Observe(incoming.MaxHlc(), WallMs())) {
    CountStampAhead(incoming.MaxHlc());
  }
}

MergeReply Replica::Impl::AckOf(const MergeRequest& request, const Object& merged) const {
  MergeReply reply{.minter_counter = request.minter.has_value() ? merged.vv().Get(*request.minter) : 0};
  if (request.replacing.IsNone()) return reply;
  reply.others = OtherVersions(merged, request.replacing, ring_->ConflictOf(request.key.bucket));
  reply.incomplete = !CountsForReads(request.key.partition);
  return reply;
}

ReplicaStore::DurableCallback Replica::Impl::AfterMerge(const MergeRequest& request, const Object& merged,
                                                        MergeFn done) {
  const RecordKey& key = request.key;
  const MergeReply reply = AckOf(request, merged);
  RecordTraits traits = TraitsOfRecord(merged);
  // No load joins the siblings of a shared typed record, so reaping has to see to that (S26).
  if (const Bucket* const shared = merged.siblings().size() > 1 ? ring_->state().FindShared(key.bucket) : nullptr) {
    const int64_t soon_ms = WallMs() + kSiblingsLookMs;
    if (shared->typed) traits.reap_at_ms = std::min(traits.reap_at_ms.value_or(soon_ms), soon_ms);
  }
  return [this, place = ReapPlaces::PlaceOf(key, traits), reply, done = std::move(done)](absl::Status status) mutable {
    NoteForReaping(place);
    done(status.ok() ? absl::StatusOr<MergeReply>(reply) : absl::StatusOr<MergeReply>(std::move(status)));
  };
}

std::optional<RecordSummary> Replica::Impl::MergeInto(BaseRecord&& base, MergeRequest&& request, Object&& incoming,
                                                      MergeFn done) {
  ++figures_.merges;
  CheckOwnHistory(request.key.partition, base.object, incoming);
  const ConflictPolicy conflict = ring_->ConflictOf(request.key.bucket);
  MarkMerge(env_.tracer, {request.cause, conflict, WallMs()}, base.object, incoming);
  bool collided = base.object.HasDotCollision();
  ObserveStamp(conflict, incoming);
  if (conflict != ConflictPolicy::kSiblings) {
    if (DotsCollide(base.object, incoming)) CountCollision();
    collided = true;
  }
  const bool incoming_wins = RecordIncludes(conflict, incoming, base.object);
  bool changed = false;
  if (incoming_wins) {
    changed = incoming != base.object;
    base.object = std::move(incoming);
  } else {
    changed = MergeRecord(conflict, &base.object, std::move(incoming));
    const bool decides = conflict == ConflictPolicy::kLastWriterWins;
    if (changed && conflict != ConflictPolicy::kNone)
      ++(decides ? figures_.conflicts_decided : figures_.conflicts_kept);
  }
  if (!changed) {
    const MergeReply reply = AckOf(request, base.object);
    ++figures_.merges_without_change;
    if (base.durable) {
      done(reply);
      return std::nullopt;
    }
    // The equal record may still be lost, so the answer waits until it is durable (P11).
    store_.AwaitDurable(request.key, [reply, done = std::move(done)](absl::Status status) mutable {
      done(status.ok() ? absl::StatusOr<MergeReply>(reply) : absl::StatusOr<MergeReply>(std::move(status)));
    });
    return std::nullopt;
  }
  Object merged = std::move(base.object);
  std::string encoded = incoming_wins ? std::move(request.object) : merged.Encode();
  if (!collided && merged.HasDotCollision()) CountCollision();
  ReplicaStore::DurableCallback durable = AfterMerge(request, merged, std::move(done));
  const Caching caching = request.cause == MergeCause::kExchange ? Caching::kIfCached : Caching::kAlways;
  // A result that differs from the shipment goes back. The sender may have erased or folded what this site adds (S10).
  if (writes_arrival_) store_.SetArriving(incoming_wins);
  const RecordChange change = store_.Write(std::move(request.key), std::move(merged), std::move(encoded), base.mark,
                                           WallMs(), std::move(durable), caching);
  return incoming_wins ? std::optional(change.after) : std::nullopt;
}

LeaseReply Replica::Impl::Lease(const LeaseRequest& request) {
  const PartitionId partition = request.key.partition;
  const bool only_owner = ring_->Owners(partition).size() == 1 && ring_->MoveOf(partition) == nullptr;
  return leases_.Serve(request, only_owner, env_.clock.Now());
}

Replica::Replica(MemberId self, ShardEnvironment environment, StoreEngine& engine, RingPtr ring, StampStart stamps,
                 size_t cache_bytes)
    : impl_(std::make_unique<Impl>(self, environment, engine, std::move(ring), stamps, cache_bytes)) {}

Replica::~Replica() = default;

void Replica::UpdateRing(RingPtr ring) { impl_->UpdateRing(std::move(ring)); }

absl::Status Replica::AdmitWrite(bool tombstone) const { return impl_->AdmitWrite(tombstone); }

void Replica::Mint(MintCommand command, MintedFn minted, DurableFn durable) {
  impl_->Mint(std::move(command), std::move(minted), std::move(durable));
}

void Replica::HeedRecovery(const Recovery* recovery) { impl_->HeedRecovery(recovery); }

void Replica::OnChanged(ReplicaStore::ChangedCallback changed) { impl_->OnChanged(std::move(changed)); }

Era Replica::EraOf(PartitionId partition) const { return impl_->EraOf(partition); }

void Replica::HeedReaping(ReapBooks* books, std::function<void(PartitionId)> behind, HeardFn heard) {
  impl_->HeedReaping(books, std::move(behind), std::move(heard));
}

void Replica::Erase(RecordKey key, uint64_t hash, Sync sync, ReapedFn done) {
  impl_->Erase(std::move(key), hash, sync, std::move(done));
}

void Replica::EraseListed(std::vector<ListedRecord> records, uint64_t root, ReapedFn done) {
  impl_->EraseListed(std::move(records), root, std::move(done));
}

void Replica::DropLeaf(LeafId leaf, uint64_t hash, ReapedFn done) { impl_->DropLeaf(leaf, hash, std::move(done)); }

void Replica::FoldVector(RecordKey key, uint64_t hash, ReapedFn done) {
  impl_->FoldVector(std::move(key), hash, std::move(done));
}

void Replica::KeepOwnPart(RecordKey key, ReapedFn done) { impl_->KeepOwnPart(std::move(key), std::move(done)); }

void Replica::ReadStored(RecordKey key, ReadFn done) { impl_->ReadStored(std::move(key), std::move(done)); }

void Replica::Read(RecordKey key, ReadFn done) { impl_->Read(std::move(key), std::move(done)); }

void Replica::Merge(MergeRequest request, MergeFn done) { impl_->Merge(std::move(request), std::move(done)); }

void Replica::CheckAmnesia(RecordKey key, Dot seen, AmnesiaFn done) {
  impl_->CheckAmnesia(std::move(key), seen, std::move(done));
}

LeaseReply Replica::Lease(const LeaseRequest& request) { return impl_->Lease(request); }

StampSource& Replica::stamps() { return impl_->stamps(); }

const ReplicaFigures& Replica::figures() const { return impl_->figures(); }
void Replica::RestIfIdle() { impl_->RestIfIdle(); }

}  // namespace henge
