// The part of the TypedSequencer that delays jobs so that background work keeps up: the copying of keys when a bucket
// is replaced or a tablet splits (docs/internals/design/0076-swaps.md), and tombstone collection.
#include <algorithm>
#include <utility>

#include "core/runtime/timer_await.h"
#include "sequencer/model/swaps/exchange_changes.h"
#include "sequencer/model/swaps/swap_changes.h"
#include "sequencer/typed/typed_sequencer.h"

namespace henge {
namespace {

// An estimate for the throttle: a write to a collection or a long string changes one record per this many bytes.
constexpr size_t kBytesOfChangedRecord = 4096;
// While a throttle limits the writes, a job runs at most this many commands of a pipeline.
constexpr size_t kThrottledCommandsMax = WriteThrottle::kSmallRecordsMax / 2;
// The interval between attempts to unload a dropped tablet's keys, which its last batches may still hold.
constexpr Duration kUnloadPause = std::chrono::seconds(1);

Task<void> TellEnd(StatusCompletions completions, absl::AnyInvocable<void(absl::Status)> done) {
  absl::Status status;
  for (const StatusCompletion& completion : completions) {
    const absl::Status ended = co_await completion;
    status.Update(ended);
  }
  done(std::move(status));
}

}  // namespace

bool TypedSequencer::NeedsSuccessor(const Job& job) const {
  const ClusterState& state = core_.ring->state();
  return state.level >= kLevelOfSwaps &&
         std::ranges::any_of(job.commands().databases, [&](const JobDatabase& database) {
           return database.bucket != BucketId() &&
                  (IsClosedToJobs(state, database.bucket, job.call->key.partition) || IsRenumbered(state, database));
         });
}

size_t TypedSequencer::RecordsOf(const Job& job, const JobKeyspace& keys) {
  return keys.used().size() + job.call->bytes / kBytesOfChangedRecord;
}

WriteThrottle* TypedSequencer::ThrottleOf(const Job& job) const {
  const bool is_plain_write = job.mutates() && !job.commands().wait.has_value();
  return is_plain_write ? core_.reaping.ThrottleOf(job.call->key.bucket) : nullptr;
}

absl::Status TypedSequencer::CheckThrottle(Job* job, const JobKeyspace& keys) const {
  const WriteThrottle* const throttle = ThrottleOf(*job);
  if (throttle == nullptr) return absl::OkStatus();
  const std::optional<Duration> retry_after = throttle->RetryAfter(RecordsOf(*job, keys), core_.env.clock.Now());
  if (!retry_after.has_value()) return absl::OkStatus();
  job->client_delay = *retry_after;
  return ThrottledError();
}

// The throttle delays each job by a limited time. So it can slow a deep pipeline of commands only if the pipeline is
// divided into many small jobs.
size_t TypedSequencer::CommandsMax(const Job& job) const {
  const WriteThrottle* const throttle = ThrottleOf(job);
  const bool is_limited = throttle != nullptr && throttle->rate().has_value();
  return is_limited ? std::min(job.commands_max, kThrottledCommandsMax) : job.commands_max;
}

Duration TypedSequencer::DelayOfWriter(const Job& job, const JobKeyspace& keys) {
  if (job.commands().wait.has_value()) return Duration{0};
  const size_t records = RecordsOf(job, keys);
  WriteThrottle* const throttle = ThrottleOf(job);
  const Duration for_reaping = throttle == nullptr ? Duration{0} : throttle->Take(records, core_.env.clock.Now());
  if (copies_ == nullptr || copies_->empty()) return for_reaping;
  const Duration for_record = copies_->DelayOf(core_.ring->state(), job.call->key, core_.env.clock.Now());
  return std::max(for_reaping, static_cast<int64_t>(records) * for_record);
}

void TypedSequencer::UnloadDropped() {
  if (keys_.bytes() > 0 && !std::exchange(unloads_, true)) tasks_.Spawn(UnloadUntilNoneIsLeft());
}

Task<void> TypedSequencer::UnloadUntilNoneIsLeft() {
  const auto is_dropped = [this](const RecordKey& key) {
    return core_.ring->state().IsDropped(key.bucket, key.partition);
  };
  for (bool is_complete = false; !is_complete && !core_.draining; is_complete = keys_.UnloadAll(is_dropped)) {
    co_await SleepUntil(core_.env.executor, core_.env.clock.Now() + kUnloadPause);
  }
  unloads_ = false;
}

void TypedSequencer::AwaitQuiet(const TabletMap& tablets, absl::AnyInvocable<void(absl::Status)> done) {
  StatusCompletions commits;
  for (size_t i = 0; i < tablets.size(); ++i) {
    const KeyLoaderPtr loader = tenures_.Of(tablets[i].partition);
    // A bucket with a tablet per slot skips the partitions with no work in progress. A vote round for each of its slots
    // would take longer than the bucket may stay paused.
    if (loader == nullptr || (tablets.is_per_slot() && loader->tenure().is_idle())) continue;
    commits.push_back(loader->tenure().Commit());
  }
  tasks_.Spawn(TellEnd(std::move(commits), std::move(done)));
}

void TypedSequencer::AwaitSettled(PartitionId partition, absl::AnyInvocable<void(absl::Status)> done) {
  tasks_.Spawn(Settle(partition, std::move(done)));
}

Task<void> TypedSequencer::Settle(PartitionId partition, absl::AnyInvocable<void(absl::Status)> done) {
  if (tenures_.Of(partition) == nullptr) {
    const StatusCompletion opening = tenures_.Open(partition);
    if (absl::Status opened = co_await opening; !opened.ok()) co_return done(std::move(opened));
  }
  const KeyLoaderPtr loader = tenures_.Of(partition);
  if (loader == nullptr || loader->tenure().alone()) co_return done(absl::UnavailableError("it has not won the term"));
  AwaitQuiet(TabletMap::Together(partition), std::move(done));
}

}  // namespace henge
