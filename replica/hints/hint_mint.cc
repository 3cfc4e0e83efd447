// How a fallback mints as a coordinator: onto the merge of all its hints for the key (P12). It continues its epoch only
// if that merge still shows its last mint.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/versions/read_edge.h"
#include "replica/context_check.h"
#include "replica/disk_admission.h"
#include "replica/hints/hint_keeper.h"
#include "replica/mint_step.h"

namespace henge {
namespace {

// Upper bounds of what a mint adds to a record besides its value: the fields of the version, and entries of the vector
// and of the retried writes. Beyond those of the context, it adds one entry to the vector and two retried writes.
constexpr size_t kVersionBytesMax = 96;
constexpr size_t kEntryBytesMax = 40;

}  // namespace

void HintKeeper::CloseLifetime(Lifetime lifetime, const char* why) {
  if (lifetime != minter_.lifetime) return;
  DrawLifetime(env_.random, &minter_);
  lifetimes_.push_back(minter_.lifetime);
  env_.tracer.Event(Severity::kAlarm, "LifetimeClosed", {{"why", std::string(why)}});
}

void HintKeeper::Mint(MintCommand command, MemberId target, uint32_t needed, LocalReplica::MintedFn minted,
                      LocalReplica::DurableFn durable) {
  RecordKey key = command.key;
  shelf_.Load(std::move(key),
              [this, command = std::move(command), target, needed, minted = std::move(minted),
               durable = std::move(durable)](absl::StatusOr<const HintShelf::Targets*> targets) mutable {
                if (!targets.ok()) {
                  minted(targets.status());
                  return;
                }
                MintNow(std::move(command), target, needed, **targets, std::move(minted), std::move(durable));
              });
}

absl::Status HintKeeper::CheckMint(const MintCommand& command, MemberId target, const Object& base,
                                   const HintShelf::Targets& targets) {
  if (env_.clock.Now() >= command.deadline) return TooLateError();
  if (absl::Status fence = Fence(options_.self, command.key, target); !fence.ok()) {
    ++shelf_.figures().fenced;
    return absl::UnavailableError(
        absl::StrCat("this node can't stand in for an owner any more: ", std::string(fence.message()), ": retry"));
  }
  HENGE_RETURN_IF_ERROR(CheckOwnEpochs(command.context.vv, minter_, last_mints_.Of(command.key)));
  absl::Status status = CheckMutation(command, base, ring_->ConflictOf(command.key.bucket), stamps_, WallMs());
  if (!status.ok()) return status;
  const WriteClass write = command.mutation.deletes() ? WriteClass::kControl : WriteClass::kClient;
  if (absl::Status disk = CheckDisk(shelf_.disk_class(), write); !disk.ok()) return disk;
  const HintKey key{target, command.key};
  const size_t object_bytes = base.EncodedSize() + command.mutation.value_bytes() + kVersionBytesMax +
                              (command.context.vv.size() + command.context.retried.size() + 3) * kEntryBytesMax;
  auto kept = targets.find(target);
  const uint64_t before = kept == targets.end() ? 0 : kept->second.bytes;
  return CheckRoom(static_cast<int64_t>(HintBytes(key, {}) + object_bytes) - static_cast<int64_t>(before));
}

// Whether the mint must wait until the durable ceiling covers its stamp. It then starts again, from the hints as they
// are at that time.
bool HintKeeper::AwaitStamp(MintCommand* command, MemberId target, uint32_t needed, const Object& base,
                            LocalReplica::MintedFn* minted, LocalReplica::DurableFn* durable) {
  if (ring_->ConflictOf(command->key.bucket) != ConflictPolicy::kLastWriterWins) return false;
  const uint64_t seen = std::max(command->context.hlc_max, base.MaxHlc());
  if (stamps_.Ready(seen, WallMs())) return false;
  stamps_.Await(seen, WallMs(),
                [this, alive = std::weak_ptr<bool>(alive_), command = std::move(*command), target, needed,
                 minted = std::move(*minted), durable = std::move(*durable)](const absl::Status& status) mutable {
                  if (alive.expired()) return;
                  if (status.ok()) {
                    Mint(std::move(command), target, needed, std::move(minted), std::move(durable));
                  } else {
                    minted(status);
                  }
                });
  return true;
}

void HintKeeper::MintNow(MintCommand command, MemberId target, uint32_t needed, const HintShelf::Targets& targets,
                         LocalReplica::MintedFn minted, LocalReplica::DurableFn durable) {
  Object base = MergeOf(command.key, targets);
  if (absl::Status status = CheckMint(command, target, base, targets); !status.ok()) {
    minted(std::move(status));
    return;
  }
  const HintKey key{target, command.key};
  const Era era = OldestEra(command.key.partition, targets);
  if (const Sibling* former = FindFormerMint(command, base); former != nullptr) {
    // The request mints nothing, but the version that it finds is kept for this target too (P8).
    std::string encoded = base.Encode();
    MintResult result = MintResultOf(base, former->dot, command.context, encoded, WallMs());
    result.found = true;
    result.era = era;
    Keep(key, {.object = std::move(base), .encoded = std::move(encoded), .needed = needed, .era = era},
         std::move(durable));
    minted(std::move(result));
    return;
  }
  if (AwaitStamp(&command, target, needed, base, &minted, &durable)) return;
  // From here on nothing can fail until the commit is enqueued (P6).
  MintedVersion made = MintOver(std::move(base), last_mints_.Of(key.record), ring_->ConflictOf(command.key.bucket),
                                WallMs(), &command, &stamps_, &minter_);
  last_mints_.Note(key.record, made.version.mark);
  ++shelf_.figures().minted;
  made.result.era = era;
  Keep(key,
       {.object = std::move(made.version.object), .encoded = std::move(made.encoded), .needed = needed, .era = era},
       [this, lifetime = made.version.dot.actor.lifetime, durable = std::move(durable)](absl::Status status) mutable {
         // Others may have seen the dot, but its copy here is not on disk.
         if (!status.ok()) CloseLifetime(lifetime, "a commit failed after its mint");
         durable(std::move(status));
       });
  minted(std::move(made.result));
}

}  // namespace henge
