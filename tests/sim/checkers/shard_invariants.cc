#include "tests/sim/checkers/shard_invariants.h"

#include <utility>

#include "sites/model/journal.h"
#include "sites/shard/site_shard.h"

namespace henge::sim {
namespace {

// A journal with more entries than this is checked only every few turns of the loop, so that simulating a long outage
// doesn't take quadratic time. No error is missed, because a wrong counter stays wrong until the next check.
constexpr uint64_t kJournalEntriesPerTurn = 16;

}  // namespace

ShardInvariants::ShardInvariants(Shard& shard) : shard_(shard) {
  shard.sequencer().OnPartitionChange([changed = changed_](PartitionId partition) {
    if (changed->empty() || changed->back() != partition) changed->push_back(partition);
  });
}

absl::Status ShardInvariants::CheckTurn() {
  absl::Status status;
  for (const PartitionId partition : *changed_) status.Update(shard_.sequencer().CheckInvariants(partition));
  changed_->clear();
  const Journal& journal = shard_.sites().journal();
  const uint64_t entries = journal.end() - journal.first();
  // Skip a journal that has never had an entry, as in a cluster that replicates to no other site.
  if (journal.end() > 1 && ++turns_since_journal_check_ * kJournalEntriesPerTurn >= entries) {
    turns_since_journal_check_ = 0;
    status.Update(journal.CheckInvariants());
  }
  if (status.ok() || std::exchange(has_failed_, true)) return absl::OkStatus();
  return status;
}

}  // namespace henge::sim
