#include "tests/sim/orders/purge_ledger.h"

#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

bool IsInBounds(const RangeBounds& bounds, const std::string& key) {
  return key >= bounds.start && (bounds.end.empty() || key < bounds.end);
}

}  // namespace

void PurgeLedger::NotePut(const std::string& key, MutationOutcome outcome) {
  if (outcome == MutationOutcome::kNotApplied) return;
  Key& state = keys_[key];
  state.may_be_there = true;
  if (outcome == MutationOutcome::kApplied) state.may_be_absent = false;
  if (outcome == MutationOutcome::kUnknown) state.may_turn_up = true;
}

void PurgeLedger::NoteDelete(const RangeBounds& bounds, MutationOutcome outcome) {
  for (auto& [key, state] : keys_) {
    if (outcome == MutationOutcome::kNotApplied || !IsInBounds(bounds, key)) continue;
    state.may_be_absent = true;
    if (outcome == MutationOutcome::kApplied) state.may_be_there = state.may_turn_up;
  }
}

void PurgeLedger::CheckCount(const RangeBounds& bounds, int64_t count, bool is_whole) const {
  int64_t least = 0;
  int64_t most = 0;
  for (const auto& [key, state] : keys_) {
    if (!IsInBounds(bounds, key)) continue;
    least += is_whole && !state.may_be_absent ? 1 : 0;
    most += state.may_be_there ? 1 : 0;
  }
  if (count >= least && count <= most) return;
  report_(absl::StrCat("it counts ", count, " keys from '", bounds.start, "' to '", bounds.end, "', not ", least,
                       " to ", most));
}

void PurgeLedger::CheckKeys(const std::set<std::string>& listed) const {
  for (const std::string& key : listed) {
    const auto found = keys_.find(key);
    if (found == keys_.end() || !found->second.may_be_there) report_(key + " was deleted or refused, and is there");
  }
  for (const auto& [key, state] : keys_) {
    if (!state.may_be_absent && !listed.contains(key)) report_(key + " is lost, though no delete has followed its put");
  }
}

}  // namespace henge::sim
