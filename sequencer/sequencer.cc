#include "sequencer/sequencer.h"

#include <utility>

#include "core/model/messages/repair_refusal.h"
#include "sequencer/call_router.h"
#include "sequencer/entries/entry_settler.h"
#include "sequencer/model/swaps/swap_changes.h"
#include "sites/model/shared_records.h"
#include "sites/model/staged_cuts.h"

namespace henge {

struct Sequencer::Parts {
  Parts(const VoterPlace& place, ShardEnvironment environment, RingPtr ring, size_t loaded_bytes_max)
      : core(place, environment, std::move(ring)), typed(core, terms, loaded_bytes_max) {
    typed.UseRoute([this](SequencedCallPtr call) { return router.Serve(std::move(call)); });
  }

  SequencerCore core;
  TermTable terms{core};
  KeyQueues queues{core, terms};
  TypedSequencer typed;
  EntrySettler settler{core, typed.tenures()};
  CallRouter router{core, terms, queues, typed};
};

Sequencer::Sequencer(const VoterPlace& place, ShardEnvironment environment, RingPtr ring, size_t loaded_bytes_max)
    : parts_(std::make_unique<Parts>(place, environment, std::move(ring), loaded_bytes_max)) {}

Sequencer::~Sequencer() = default;

Task<void> Sequencer::Serve(SequencedCallPtr call) { return parts_->router.Serve(std::move(call)); }

void Sequencer::Vote(MemberId from, VoteRequest&& request, MonotonicTime deadline,
                     absl::AnyInvocable<void(absl::StatusOr<VoteReply>)> done) {
  if (parts_->router.stopping().TakeNotice(from, request)) return done(VoteReply());
  parts_->core.reach.NoteAnswer(from);
  if (parts_->core.large.TakeNotice(from, request) || parts_->core.withdrawn.TakeNotice(request))
    return done(VoteReply());
  parts_->core.voter.Handle(from, std::move(request), deadline, std::move(done));
}

void Sequencer::UpdateRing(RingPtr ring) {
  const auto has_gone = [&ring](const Bucket& bucket) {
    const Bucket* const present = ring->state().FindBucket(bucket.id);
    if (present != nullptr && present->exchange != bucket.exchange) return true;
    return bucket.typed && (ring->state().IsDropped(bucket.id) || HasSplitSince(ring->state(), bucket));
  };
  const bool bucket_has_gone = std::ranges::any_of(parts_->core.ring->state().buckets, has_gone);
  parts_->core.voter.UpdateRing(ring);
  parts_->core.ring = std::move(ring);
  parts_->settler.UpdateRing();
  parts_->queues.WakeAll();
  parts_->typed.CheckWaiters(bucket_has_gone);
  if (bucket_has_gone) parts_->typed.UnloadDropped();
  parts_->typed.cross_slot_log().ForgetDropped(parts_->core.ring->state());
}

void Sequencer::OnPartitionChange(const std::function<void(PartitionId)>& changed) {
  parts_->core.on_tenure_change = changed;
  parts_->core.voter.entries().OnChange(changed);
}

absl::Status Sequencer::CheckInvariants(PartitionId partition) const {
  absl::Status status = parts_->typed.tenures().CheckInvariants(partition);
  status.Update(parts_->core.voter.entries().CheckInvariants(partition));
  return status;
}

void Sequencer::AwaitQuiet(const TabletMap& tablets, absl::AnyInvocable<void(absl::Status)> done) {
  parts_->typed.AwaitQuiet(tablets, std::move(done));
}

void Sequencer::AwaitSettled(PartitionId partition, absl::AnyInvocable<void(absl::Status)> done) {
  parts_->typed.AwaitSettled(partition, std::move(done));
}

void Sequencer::OnCommitted(std::function<void(const RecordKey&)> committed) {
  parts_->core.on_committed = std::move(committed);
}

void Sequencer::HeedCopies(CopyTracker* copies) { parts_->typed.HeedCopies(copies); }

void Sequencer::AddBucketMetrics(FigureList* sum) { parts_->typed.work().AddMetrics(parts_->core.ring->state(), sum); }

std::vector<CrossSlotUse> Sequencer::CrossSlotUses(const Bucket& bucket) {
  return parts_->typed.cross_slot_log().Of(bucket, parts_->core.env.clock.Now());
}

void Sequencer::AfterRounds(Closure settled) {
  parts_->core.settling.emplace_back(parts_->core.rounds.EndAge(), std::move(settled));
  parts_->core.TellSettled();
}

void Sequencer::UpdateLiveness(LivenessPtr liveness) { parts_->core.reach.UpdateLiveness(std::move(liveness)); }

void Sequencer::OnChanged(const RecordKey& key, bool erased) {
  if (IsSlot(key.bucket, key.key) || IsStaged(key)) return;
  if (key.bucket == kPromiseBucket) return parts_->core.voter.OnPromiseChanged(key.partition);
  if (!erased) return parts_->queues.OnChanged(key);
  if (parts_->core.ring->ConflictOf(key.bucket) == ConflictPolicy::kNone) parts_->core.voter.OnErased(key);
}

void Sequencer::UseMemory(std::shared_ptr<CollectionMemory> memory) { parts_->typed.UseMemory(std::move(memory)); }

void Sequencer::OnWrite(const RecordKey& key, const Object& record) {
  if (IsSlot(key.bucket, key.key)) return parts_->core.voter.entries().OnWrite(key, record);
  if (IsStagedList(key)) return parts_->core.voter.entries().OnStagedList(key.partition, record);
  parts_->typed.OnWrite(key, record);
}

void Sequencer::OnArrival(const RecordKey& key, const Object& record) {
  if (IsStagedList(key)) return parts_->core.voter.entries().OnStagedList(key.partition, record);
  parts_->typed.OnArrival(key, record);
}

void Sequencer::EndTenure(PartitionId partition) {
  if (const KeyLoaderPtr loader = parts_->typed.tenures().Of(partition); loader != nullptr) loader->tenure().End();
}

uint64_t Sequencer::CountGaps(PartitionId partition) { return parts_->core.voter.entries().CountGaps(partition); }

void Sequencer::FollowBatches(MonotonicTime until) { parts_->core.voter.entries().FollowBatches(until); }

std::vector<BatchSpan> Sequencer::BatchSpans() { return parts_->core.voter.entries().Spans(); }

// While a backup is beginning, repairs of typed keys are refused, and will be retried. Two kinds are let through. A
// read repair passes because a read is waiting for it. A record that fills a new or recovering replica passes because
// that replica needs every record.
absl::Status Sequencer::AdmitRepair(const RecordKey& key, MergeCause cause) {
  SequencerCore& core = parts_->core;
  if (IsTypedShare(core.ring->state(), key.bucket)) core.voter.entries().NoteGap(key.partition);
  BatchSpan* const span = core.voter.entries().FollowedSpan(key.partition);
  if (span == nullptr || !IsCutByBatches(core.ring->state(), key.bucket)) return absl::OkStatus();
  if (cause != MergeCause::kReadRepair && core.ring->IsOwner(key.partition, core.self) &&
      core.voter.IsWhole(key.partition)) {
    return RepairsWaitForBackupError();
  }
  span->needs = BatchSpan::kUnordered;
  return absl::OkStatus();
}

void Sequencer::StartSettling(uint32_t shard, uint32_t shards) { parts_->settler.Start(shard, shards); }

void Sequencer::AwaitApplied(PartitionId partition, MonotonicTime deadline, absl::AnyInvocable<void(bool)> done) {
  parts_->settler.AwaitApplied(partition, deadline, std::move(done));
}

void Sequencer::AwaitAllApplied(MonotonicTime deadline, absl::AnyInvocable<void(std::vector<PartitionId>)> done) {
  parts_->settler.AwaitAllApplied(deadline, std::move(done));
}

int Sequencer::FirstPending(PartitionId from) const { return parts_->settler.FirstPending(from); }

bool Sequencer::DrainEntries(PartitionId partition, Era era) { return parts_->settler.Drain(partition, era); }

void Sequencer::SendMessagesTo(MessageOutlet outlet) { parts_->core.outlet = std::move(outlet); }

void Sequencer::CountSubscribersWith(std::function<SubscriberCountsPtr()> latest) {
  parts_->core.subscribers = std::move(latest);
}

void Sequencer::Drain() {
  parts_->core.draining = true;
  parts_->queues.WakeAll();
  parts_->typed.CheckWaiters();
  parts_->router.EndWaits();
  parts_->router.stopping().AnnounceOwnStop();
}

CacheHolder& Sequencer::caches() { return parts_->core.voter.caches(); }

const SequencerMetrics& Sequencer::metrics() const {
  parts_->core.metrics.loaded_bytes = parts_->typed.loaded_bytes();
  parts_->core.metrics.largest_bytes = parts_->typed.largest_bytes();
  parts_->core.metrics.collection_limit = parts_->typed.collection_bytes_max();
  parts_->core.metrics.blocked = parts_->typed.waiters();
  return parts_->core.metrics;
}

}  // namespace henge
