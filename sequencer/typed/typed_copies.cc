// The part of the TypedSequencer that holds jobs back for swaps and splits (docs/design/0076-swaps.md), and for
// reaping.
#include <algorithm>
#include <utility>

#include "sequencer/model/swaps/exchange_changes.h"
#include "sequencer/model/swaps/swap_changes.h"
#include "sequencer/typed/typed_sequencer.h"

namespace henge {
namespace {

// A collection or a long string changes about one record for so many bytes.
constexpr size_t kBytesOfChangedRecord = 4096;
// Of one job. Only a command with many keys gets more than the usual delay, and that stays below clients' timeouts.
constexpr Duration kReapingDelayUsual = std::chrono::milliseconds(32);
constexpr Duration kReapingDelayMax = std::chrono::seconds(1);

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
           return database.bucket != BucketId() &&
                  (IsClosedToJobs(state, database.bucket, job.call->key.partition) || IsRenumbered(state, database));
         });
}

Duration TypedSequencer::ReapingDelay(const Job& job) const {
  const auto backlog = core_.reaping.backlogs.find(job.call->key.partition);
  if (backlog == core_.reaping.backlogs.end() || !job.mutates()) return Duration{0};
  return backlog->second.WriteDelay(core_.env.clock.Now());
}

// The delay of one job is bounded, so a deep pipeline has to go in many small ones.
size_t TypedSequencer::CommandsMax(const Job& job) const {
  const Duration delay = ReapingDelay(job);
  if (delay == Duration{0}) return job.commands_max;
  return std::clamp<size_t>(static_cast<size_t>(kReapingDelayUsual / delay), 1, job.commands_max);
}

Duration TypedSequencer::DelayOfWriter(const Job& job, const JobKeyspace& keys) const {
  if (job.commands().wait.has_value()) return Duration{0};
  const auto records = static_cast<int64_t>(keys.used().size() + job.call->bytes / kBytesOfChangedRecord);
  const Duration for_reaping = std::min(static_cast<int64_t>(keys.used().size()) * ReapingDelay(job), kReapingDelayMax);
  if (copies_ == nullptr || copies_->empty()) return for_reaping;
  return std::max(for_reaping, records * copies_->DelayOf(core_.ring->state(), job.call->key, core_.env.clock.Now()));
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
