#include "tests/sim/cluster/handoff_check.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

// Deliveries pause between attempts, at most as long as they have been failing. Hints are therefore delivered soon
// after faults of some seconds. Dirty marks wait for anti-entropy: for up to two pauses of a minute, and a little more.
constexpr Duration kHintAgeMax = std::chrono::seconds(30);
constexpr Duration kHandoffMax = std::chrono::seconds(150);
// An owner refuses the hints of typed keys while a backup begins, for 30 s if the backup's command is gone. Such a hold
// may have begun at the heal, and the hints follow soon after its end.
constexpr Duration kBackupHoldMax = std::chrono::seconds(31);
constexpr Duration kHintAgeAfterHoldMax = std::chrono::seconds(5);
constexpr Duration kHoldLookPause = std::chrono::milliseconds(250);

bool HoldsRepairs(const std::unique_ptr<SimNode>& node) {
  return node->running() && !node->node().shard(0).sequencer().BatchSpans().empty();
}

}  // namespace

void HandoffCheck::AwaitDelivery(SimTime healed_at, Violations* out) {
  const auto delivered = [this] {
    return std::none_of(nodes_.begin(), nodes_.end(),
                        [](const auto& n) { return n->running() && n->hint_figures().hints > 0; });
  };
  const SimTime began_at = std::max(scheduler_.now(), healed_at);
  if (!scheduler_.RunUntilTrue(delivered, began_at + kHintAgeMax - kHintAgeAfterHoldMax)) {
    while (scheduler_.now() < began_at + kBackupHoldMax && std::ranges::any_of(nodes_, HoldsRepairs)) {
      scheduler_.RunFor(kHoldLookPause);
    }
  }
  const SimTime limit = std::max(began_at + kHintAgeMax, scheduler_.now() + kHintAgeAfterHoldMax);
  const bool in_time = scheduler_.RunUntilTrue(delivered, limit);
  figures_.delivered = scheduler_.now() - healed_at;
  if (in_time) return;
  for (const auto& node : nodes_) {
    for (const PendingHints& pending : node->HintStatus().pending) {
      out->push_back({"I15", absl::StrCat("node ", node->member().value(), " keeps ", pending.hints, " hints for node ",
                                          pending.target.value(), " longer than ",
                                          kHintAgeMax / std::chrono::seconds(1), " s after the heal")});
    }
  }
}

uint64_t HandoffCheck::Kept() const {
  uint64_t kept = 0;
  for (const auto& node : nodes_) kept += node->running() ? node->hint_figures().hints : 0;
  // P18: a dirty mark goes once anti-entropy has made the owners equal.
  for (const auto& node : nodes_) kept += node->HintStatus().marks;
  return kept;
}

void HandoffCheck::AwaitEnd(SimTime healed_at, Violations* out) {
  for (const auto& node : nodes_) {
    const HintFigures figures = node->HintStatus();
    figures_.refused_full += figures.refused_full;
    figures_.marked += figures.marked;
  }
  const bool ended = scheduler_.RunUntilTrue([this] { return Kept() == 0; }, healed_at + kHandoffMax);
  figures_.ended = scheduler_.now() - healed_at;
  if (!ended) {
    out->push_back({"I15", absl::StrCat(Kept(), " hints and dirty marks are left long after the heal")});
    return;
  }
  // The last removals may still be in flight.
  scheduler_.RunFor(std::chrono::milliseconds(100));
  if (Kept() == 0) monitor_.hints().CheckAllDelivered();
}

}  // namespace henge::sim
