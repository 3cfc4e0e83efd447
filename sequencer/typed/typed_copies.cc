// The part of the TypedSequencer that holds jobs back for swaps and splits (docs/design/0076-swaps.md).
#include <algorithm>
#include <utility>

#include "core/runtime/timer_await.h"
#include "sequencer/model/swaps/swap_changes.h"
#include "sequencer/typed/typed_sequencer.h"

namespace henge {
namespace {

constexpr Duration kCopyWaitMax = std::chrono::milliseconds(100);
constexpr Duration kCopyLookPause = std::chrono::milliseconds(5);
constexpr int64_t kCopyRetryAfterMs = 10;

Task<void> TellEnd(Endings endings, absl::AnyInvocable<void(absl::Status)> done) {
  absl::Status status;
  for (const Ending& ending : endings) {
    const absl::Status ended = co_await ending;
    status.Update(ended);
  }
  done(std::move(status));
}

}  // namespace

bool TypedSequencer::NeedsSuccessor(const Job& job) const {
  const ClusterState& state = core_.ring->state();
  return state.level >= kLevelOfSwaps &&
         std::ranges::any_of(job.commands().databases, [&](const JobDatabase& database) {
           return database.bucket != BucketId() && IsClosedToJobs(state, database.bucket, job.call->key.partition);
         });
}

// A retry may have run already, so it must not hear that it had no effect. The claim of a blocked command holds up
// others.
CopyTracker::Backlog TypedSequencer::BacklogOf(const Job& job) const {
  if (copies_ == nullptr || copies_->empty() || !job.mutates() || job.commands().wait.has_value() ||
      job.call->first_sent.has_value() || core_.voter.batches().Find(job.call->write_id) != nullptr) {
    return CopyTracker::Backlog::kSmall;
  }
  return copies_->BacklogOf(core_.ring->state(), job.call->key, core_.env.clock.Now());
}

Task<bool> TypedSequencer::AwaitCopy(Job* job) {
  Clock& clock = core_.env.clock;
  const MonotonicTime until = job->PauseUntil(clock.Now(), kCopyWaitMax);
  while (BacklogOf(*job) != CopyTracker::Backlog::kSmall && clock.Now() < until)
    co_await SleepUntil(core_.env.executor, std::min(clock.Now() + kCopyLookPause, until));
  if (BacklogOf(*job) != CopyTracker::Backlog::kTooLarge) co_return true;
  Refuse(*job->call,
         absl::ResourceExhaustedError("keys are written faster than their split or conversion copies them: try again"));
  job->call->reply.retry_after_ms = kCopyRetryAfterMs;
  co_return false;
}

void TypedSequencer::AwaitQuiet(const TabletMap& tablets, absl::AnyInvocable<void(absl::Status)> done) {
  Endings commits;
  for (size_t i = 0; i < tablets.size(); ++i) {
    const KeyLoaderPtr loader = tenures_.Of(tablets[i].partition);
    // A round for each slot would outlast the pause.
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
    const Ending opening = tenures_.Open(partition);
    if (absl::Status opened = co_await opening; !opened.ok()) co_return done(std::move(opened));
  }
  const KeyLoaderPtr loader = tenures_.Of(partition);
  if (loader == nullptr || loader->tenure().alone()) co_return done(absl::UnavailableError("it has not won the term"));
  AwaitQuiet(TabletMap::Together(partition), std::move(done));
}

}  // namespace henge
