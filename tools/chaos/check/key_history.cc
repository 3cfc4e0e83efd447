#include "tools/chaos/check/key_history.h"

#include <algorithm>

namespace henge::chaos {

bool KeyHistory::WasReadAtRest(Tally& tally) const {
  if (final_read == nullptr) tally.Undecided("the key has no final get", *operations.back());
  return final_read != nullptr;
}

Operations KeyHistory::Acknowledged(Verb verb) const {
  Operations found = operations;
  std::erase_if(found, [verb](const Operation* one) { return one->verb != verb || !one->ok(); });
  std::ranges::stable_sort(found, {}, &Operation::end);
  return found;
}

ClockJumps::ClockJumps(const std::vector<FaultSpan>& faults) {
  std::vector<FaultSpan> sorted = faults;
  std::ranges::sort(sorted, {}, &FaultSpan::start);
  Micros ahead{0};
  Micros behind{0};
  for (const FaultSpan& fault : sorted) {
    if (fault.clock_jump == Micros(0)) continue;
    ahead = std::max(ahead, fault.clock_jump);
    behind = std::min(behind, fault.clock_jump);
    if (spans_.empty() || spans_.back().end < fault.start) spans_.push_back(fault);
    spans_.back().end = std::max(spans_.back().end, fault.end);
  }
  spread_ = ahead - behind;
}

Micros ClockJumps::SkewWithin(Micros from, Micros to) const {
  const auto span = std::ranges::lower_bound(spans_, from, {}, &FaultSpan::end);
  return span != spans_.end() && span->start <= to ? spread_ : Micros(0);
}

}  // namespace henge::chaos
