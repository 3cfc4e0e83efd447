// How a replica mints: lifetimes (P3-P7), stamps (P9), and the one step that cannot fail (P6).
#include <algorithm>

#include "core/base/check.h"
#include "core/model/versions/read_edge.h"
#include "replica/context_check.h"
#include "replica/mint_step.h"
#include "replica/replica_impl.h"

namespace henge {
namespace {

// The greatest stamp that the clock may have to reach or exceed for the new version. One that is too far ahead is
// ignored, as the mint does.
uint64_t StampToReach(const MintCommand& command, uint64_t base_hlc, int64_t wall_ms) {
  const uint64_t leased = HybridClock::TooFarAhead(command.stamp, wall_ms) ? 0 : command.stamp;
  return std::max({command.context.hlc_max, base_hlc, leased});
}

}  // namespace

// ---- Lifetimes ----

void Replica::Impl::DrawLifetime() {
  henge::DrawLifetime(env_.random, &minter_);
  lifetimes_.push_back(minter_.lifetime);
}

void Replica::Impl::CloseLifetime(Lifetime lifetime, const char* why) {
  if (lifetime != minter_.lifetime) return;
  ++figures_.lifetimes_closed;
  DrawLifetime();
  env_.tracer.Event(Severity::kAlarm, "LifetimeClosed", {{"why", std::string(why)}});
}

void Replica::Impl::CheckAmnesia(RecordKey key, Dot seen, AmnesiaFn done) {
  RecordKey wanted = key;
  store_.ReadBase(std::move(wanted),
                  [this, key = std::move(key), seen, done = std::move(done)](absl::StatusOr<BaseRecord> base) mutable {
                    if (!base.ok()) {
                      done(base.status());
                      return;
                    }
                    const std::optional<Mark>& mark = base->mark;
                    const bool minted_here = seen.actor.store == minter_.store && mark.has_value() &&
                                             mark->lifetime == seen.actor.lifetime && mark->epoch == seen.actor.epoch &&
                                             mark->counter >= seen.counter;
                    // The record that would show it may be gone.
                    const bool forgotten = MayHaveForgotten(key.partition) && seen.actor.lifetime == minter_.lifetime &&
                                           seen.actor.epoch <= minter_.last_epoch;
                    if (forgotten) {
                      done(false);
                      return;
                    }
                    if (!minted_here)
                      CloseLifetime(seen.actor.lifetime, "a peer knows versions that were never minted here");
                    done(!minted_here);
                  });
}

// The base has all versions that this lifetime minted, unless they were reaped or given up. A record that shows more
// comes from a clone of the store, or from this store before it lost data.
void Replica::Impl::CheckOwnHistory(PartitionId partition, const Object& base, const Object& incoming) {
  for (const VersionVector::Entry& entry : incoming.vv().entries()) {
    if (entry.actor.store != minter_.store || entry.actor.lifetime != minter_.lifetime) continue;
    if (entry.counter <= base.vv().Get(entry.actor)) continue;
    if (MayHaveForgotten(partition) && entry.actor.epoch <= minter_.last_epoch) continue;
    CloseLifetime(minter_.lifetime, "a record came in with versions of this run that were never minted here");
    return;
  }
}

void Replica::Impl::CountCollision() {
  ++figures_.dot_collisions;
  env_.tracer.Event(Severity::kAlarm, "DotCollision", {{"collisions", uint64_t{figures_.dot_collisions}}});
}

void Replica::Impl::CountStampAhead(uint64_t stamp) {
  ++figures_.stamps_ahead;
  env_.tracer.Event(Severity::kWarning, "StampTooFarAhead", {{"stamp", stamp}});
}

// ---- Minting ----

absl::Status Replica::Impl::AdmitWrite(bool tombstone) const {
  if (absl::Status health = engine_.health(); !health.ok()) {
    return absl::UnavailableError(absl::StrCat("this node's store has failed, restart it: ", health.ToString()));
  }
  return CheckDisk(engine_.disk_class(), tombstone ? WriteClass::kControl : WriteClass::kClient);
}

void Replica::Impl::Mint(MintCommand command, MintedFn minted, DurableFn durable, ReadBudget::Ticket room) {
  RecordKey key = command.key;
  store_.ReadBase(
      std::move(key), [this, command = std::move(command), minted = std::move(minted), durable = std::move(durable),
                       room = std::move(room)](absl::StatusOr<BaseRecord> base) mutable {
        // An old copy may hold deleted versions. The new one must neither stand beside them nor be refused for them
        // (P24).
        if (base.ok() && !base->object.empty() && IsInDoubt(command.key.partition) && !Expired(command.deadline)) {
          return AwaitComparison(std::move(command), std::move(minted), std::move(durable));
        }
        if (absl::Status status = CheckMint(command, base); !status.ok()) {
          minted(std::move(status));
          return;
        }
        const VersionVector& replaced = ReplacedBy(command, base->object);
        if (const size_t kept = KeptBytes(base->object, replaced, *ring_, command.key.bucket); kept > 0) {
          if (!minting_.Cover(&room, kept)) {
            return AwaitRoom(std::move(command), kept, std::move(minted), std::move(durable));
          }
          minted = WithRoom(std::move(room), std::move(minted));
        }
        if (AnswerFound(command, *base, minted, durable)) return;
        if (!HasStamp(command, base->object)) {
          AwaitStamp(std::move(command), base->object.MaxHlc(), std::move(minted), std::move(durable));
          return;
        }
        MintOn(std::move(command), *std::move(base), std::move(minted), std::move(durable));
      });
}

void Replica::Impl::AwaitComparison(MintCommand command, MintedFn minted, DurableFn durable) {
  const PartitionId partition = command.key.partition;
  const size_t bytes = command.key.key.size() + command.mutation.value_bytes();
  if (absl::Status room = reaping_->doubts.CheckRoom(bytes); !room.ok()) return minted(std::move(room));
  reaping_->doubts.Await(
      partition, bytes,
      [this, command = std::move(command), minted = std::move(minted), durable = std::move(durable)]() mutable {
        Mint(std::move(command), std::move(minted), std::move(durable));
      });
}

absl::Status Replica::Impl::CheckMint(const MintCommand& command, const absl::StatusOr<BaseRecord>& base) const {
  if (!base.ok()) return base.status();
  if (Expired(command.deadline)) return TooLateError();
  if (!IsOwner(command.key.partition)) {
    return absl::UnavailableError("this node ceased to own the key while the request waited: retry");
  }
  const bool forgotten = MayHaveForgotten(command.key.partition);
  absl::Status future = forgotten ? CheckOwnEpochs(command.context.vv, minter_, base->mark)
                                  : CheckOwnFuture(command.context.vv, base->object.vv(), minter_);
  if (!future.ok()) return future;
  if (absl::Status key = CheckKey(command.key); !key.ok()) return key;  // the bucket may be dropped by now (P34)
  return CheckMutation(command, base->object, ring_->ConflictOf(command.key.bucket), stamps_, WallMs());
}

bool Replica::Impl::AnswerFound(const MintCommand& command, const BaseRecord& base, MintedFn& minted,
                                DurableFn& durable) {
  const Sibling* same_op = FindFormerMint(command, base.object);
  if (same_op == nullptr) return false;
  MintResult result = MintResultOf(base.object, same_op->dot, command.context, base.object.Encode(), WallMs());
  result.found = true;
  result.era = EraOf(command.key.partition);
  result.incomplete = !CountsForReads(command.key.partition);
  minted(std::move(result));
  if (base.durable) {
    durable(absl::OkStatus());
  } else {
    store_.AwaitDurable(command.key, std::move(durable));
  }
  return true;
}

// Whether the next stamp of a last-writer-wins bucket stays below the durable ceiling; other buckets need none.
bool Replica::Impl::HasStamp(const MintCommand& command, const Object& base) {
  if (ring_->ConflictOf(command.key.bucket) != ConflictPolicy::kLastWriterWins) return true;
  const int64_t now_ms = WallMs();
  return stamps_.Ready(StampToReach(command, base.MaxHlc(), now_ms), now_ms);
}

// Waits for the durable ceiling. The mint then starts again, from the record as it is at that time.
void Replica::Impl::AwaitStamp(MintCommand command, uint64_t base_hlc, MintedFn minted, DurableFn durable) {
  const int64_t now_ms = WallMs();
  const uint64_t reach = StampToReach(command, base_hlc, now_ms);
  stamps_.Await(reach, now_ms,
                [this, command = std::move(command), minted = std::move(minted),
                 durable = std::move(durable)](const absl::Status& status) mutable {
                  if (status.ok()) {
                    Mint(std::move(command), std::move(minted), std::move(durable));
                  } else {
                    minted(status);
                  }
                });
}

// From here on nothing can fail until the commit is enqueued (P6).
void Replica::Impl::MintOn(MintCommand command, BaseRecord base, MintedFn minted, DurableFn durable) {
  HENGE_CHECK(IsOwner(command.key.partition));  // P6, P12: nothing has waited since the checks
  const int64_t now_ms = WallMs();
  const ConflictPolicy conflict = ring_->ConflictOf(command.key.bucket);
  if (base.object.empty() && !command.context.vv.empty() && env_.tracer.Enabled(Severity::kDebug)) {
    env_.tracer.Event(Severity::kDebug, "MintWithoutHistory", {{"partition", uint64_t{command.key.partition.value()}}});
  }
  MintedVersion made = MintOver(std::move(base.object), base.mark, conflict, now_ms, &command, &stamps_, &minter_);
  ++figures_.mints;
  if (made.result.siblings_live > 1) ++figures_.conflicts_kept;
  made.result.era = EraOf(command.key.partition);
  made.result.incomplete = !CountsForReads(command.key.partition);
  const std::optional<ReapPlaces::Place> place = ReapPlaces::PlaceOf(command.key, made.version.object);
  const std::optional<uint64_t> root = store_.NewestRoot(command.key.partition);
  const RecordChange change = store_.Write(std::move(command.key), std::move(made.version.object),
                                           std::move(made.encoded), made.version.mark, now_ms,
                                           [this, place, lifetime = made.version.dot.actor.lifetime,
                                            durable = std::move(durable)](absl::Status status) mutable {
                                             NoteForReaping(place);
                                             // Others may have seen the dot, but the mint mark that records it is not
                                             // on disk.
                                             if (!status.ok())
                                               CloseLifetime(lifetime, "a commit failed after its mint");
                                             durable(std::move(status));
                                           });
  if (root.has_value()) made.result.base = {*root, change.before};
  minted(std::move(made.result));
}

}  // namespace henge
