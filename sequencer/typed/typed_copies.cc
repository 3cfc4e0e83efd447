// The part of the TypedSequencer that holds jobs back for swaps and splits (docs/design/0076-swaps.md).
#include <algorithm>
#include <utility>

#include "sequencer/model/swaps/exchange_changes.h"
#include "sequencer/model/swaps/swap_changes.h"
#include "sequencer/typed/typed_sequencer.h"

namespace henge {
namespace {

// A collection or a long string changes about one record for so many bytes.
constexpr size_t kBytesOfChangedRecord = 4096;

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

Duration TypedSequencer::DelayForCopy(const Job& job, const JobKeyspace& keys) const {
  if (copies_ == nullptr || copies_->empty() || job.commands().wait.has_value()) return Duration{0};
  const auto records = static_cast<int64_t>(keys.used().size() + job.call->bytes / kBytesOfChangedRecord);
  return records * copies_->DelayOf(core_.ring->state(), job.call->key, core_.env.clock.Now());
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
