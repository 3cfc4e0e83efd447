// A shard's part in bucket conversions and tablet splits. Before a call gets here, the SwapMember has checked that this
// node has the cluster state which the call needs.
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/model/tablets/split_changes.h"
#include "node/shards/shard.h"
#include "replica/disk_admission.h"
#include "sequencer/cache/cache_holder.h"

namespace henge {
namespace {

const Bucket* SourceOfCall(const SwapCall& call, const ClusterState& state) {
  if (!call.split.has_value()) return state.FindBucket(call.source);
  return FindSplit(state, *call.split) != nullptr ? FindSplittingBucket(state) : nullptr;
}

absl::AnyInvocable<void(absl::Status)> AnswerEmpty(Shard::SwapDone done) {
  return [done = std::move(done)](const absl::Status& status) mutable {
    done(status.ok() ? absl::StatusOr<SwapAnswer>(SwapAnswer()) : absl::UnavailableError(status.message()));
  };
}

// Empties the partitions into which a split or conversion copies a cache. Cache items can't be merged, so a new attempt
// to copy must not find the items that earlier attempts left there (T62).
void EmptyTargets(const SwapCall& call, const Bucket& source, const ClusterState& state, CacheHolder* caches) {
  const BucketSwap* const swap = state.FindSwap(source.id);
  if (swap != nullptr && swap->copy.has_value()) {
    const Bucket& copy = *swap->copy;
    for (size_t i = 0; i < copy.tablets.size(); ++i) caches->EmptyTarget(copy.id, copy.tablets[i].partition);
  } else if (call.partition.has_value() && !source.tablets.Uses(*call.partition)) {
    caches->EmptyTarget(source.id, *call.partition);
  }
}

// Validates the keys of the records that a split or conversion sends in `call`. These records must never be written to
// a partition from which clients read.
absl::Status CheckCopies(const SwapCall& call, const ClusterState& state) {
  std::set<std::pair<BucketId, std::string_view>> seen;
  for (const CopiedKey& copy : call.copies) {
    const RecordKey& key = copy.key;
    const Bucket* const bucket = state.FindBucket(ListedBucketOf(key.bucket));
    const bool is_listed = bucket != nullptr && !bucket->name.empty() && bucket->tablets.Uses(key.partition);
    if (is_listed || key.partition != call.partition || PartitionOf(key.key) != key.partition ||
        key.key.size() > kRecordKeyBytesMax || !seen.emplace(key.bucket, key.key).second) {
      return absl::InvalidArgumentError("a copy has a key that is out of place");
    }
    if (!state.IsCopied(key.bucket, key.partition) && !state.IsDropped(key.bucket, key.partition))
      return absl::UnavailableError("it has another cluster state");
  }
  return absl::OkStatus();
}

// Stores the cache items that a split or conversion has copied. A conversion may give this node more of the cache than
// fits in its memory. The call fails if that loses an item which the eviction policy must keep.
absl::Status StoreCopiedItems(BucketId bucket, PartitionId target, std::span<CopiedKey> items, CacheHolder* caches) {
  HeldCache* const cache = caches->Of(bucket);
  if (cache == nullptr) return absl::OkStatus();
  const int64_t now_ms = caches->now().wall_ms;
  std::vector<std::string_view> must_stay;
  for (const CopiedKey& item : items) {
    const bool expires = item.expires_at_ms != 0;
    const bool exists = !item.bytes.empty() && (!expires || item.expires_at_ms > now_ms);
    const bool is_last_step = item.next_page >= item.patch.count;
    if (exists && is_last_step && !cache->table.MayEvict(expires)) must_stay.emplace_back(item.key.key);
  }
  caches->StoreItems(bucket, target, items);
  for (const std::string_view key : must_stay) {
    if (cache->table.Find(target, key) != nullptr) continue;
    return absl::FailedPreconditionError(
        "it has no room for its new share of the cache: delete keys, change --max-memory or --eviction, or --cancel");
  }
  return absl::OkStatus();
}

}  // namespace

void Shard::ServeSwap(const SwapCall& call, SwapDone done) {
  // These steps lead to a change of the cluster state, which would restart a running backup. So they are refused during
  // a backup.
  const bool precedes_change =
      call.step == SwapStep::kCheckDisk || (call.step == SwapStep::kHints && call.split.has_value());
  if (precedes_change && now() < reap_member_->held_until())
    return done(absl::UnavailableError("a backup or a restore is under way"));
  if (call.step == SwapStep::kCheckDisk) return done(SwapAnswer());
  const Bucket* const source = SourceOfCall(call, ring_->state());
  if (source == nullptr) return done(absl::UnavailableError("it has another cluster state"));
  switch (call.step) {
    case SwapStep::kProgress:
      return done(SwapAnswer{.crossed = sequencer_->CrossSlotUses(*source)});
    case SwapStep::kQuiet:
      return sequencer_->AwaitQuiet(call.partition.has_value() ? TabletMap::Together(*call.partition) : source->tablets,
                                    AnswerEmpty(std::move(done)));
    case SwapStep::kSettle:
      return sequencer_->AwaitSettled(call.partition.value_or(PartitionId()), AnswerEmpty(std::move(done)));
    case SwapStep::kHints:
      if (KeepsHints() && !source->cache.has_value() &&
          (!call.partition.has_value() || keeper_->shelf().HoldsAny(*call.partition)))
        return done(absl::UnavailableError("it has yet to deliver its hints"));
      return done(SwapAnswer());
    case SwapStep::kTrack:
      if (copies_.Begin(call) && source->cache.has_value()) EmptyTargets(call, *source, ring_->state(), &caches());
      return done(SwapAnswer());
    case SwapStep::kItems:
      return done(SwapAnswer{.items = caches().ReadItems(source->id, call.copies)});
    default:
      return done(copies_.NameChanges(call, now()));
  }
}

void Shard::StoreCopies(SwapCall call, DiskClass disk, SwapDone done) {
  const Bucket* const source = SourceOfCall(call, ring_->state());
  if (source == nullptr || call.copies.empty()) return done(absl::UnavailableError("it has another cluster state"));
  if (absl::Status fits = CheckCopies(call, ring_->state()); !fits.ok()) return done(std::move(fits));
  const PartitionId target = call.copies.front().key.partition;
  if (source->cache.has_value()) {
    if (call.epoch != ring_->Epoch(target)) return done(absl::UnavailableError("it has another cluster state"));
    if (absl::Status in_order = copies_.AdmitItems(call); !in_order.ok()) return done(std::move(in_order));
    absl::Status stored = StoreCopiedItems(call.copies.front().key.bucket, target, call.copies, &caches());
    if (!stored.ok()) return done(std::move(stored));
    return done(SwapAnswer());
  }
  if (absl::Status space = CheckDisk(disk, WriteClass::kCopy); !space.ok()) return done(std::move(space));
  BatchReplica::Merges merges{.records = {}, .stores = true, .admit = [] { return absl::OkStatus(); }};
  merges.records.reserve(call.copies.size());
  for (CopiedKey& copy : call.copies) merges.records.push_back({std::move(copy.key), std::move(copy.bytes)});
  replica_->batches().MergeAll({target, call.epoch, call.era}, std::move(merges), AnswerEmpty(std::move(done)));
}

}  // namespace henge
