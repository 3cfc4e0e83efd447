// Checks whether some order of a register's operations explains all replies and agrees with their times (I27). The code
// does no I/O.
#pragma once

#include <algorithm>
#include <cstdint>

#include "tools/chaos/check/key_history.h"

namespace henge::chaos {

// The maximum number of operations of one key that may overlap in time. A write with an unknown outcome counts as
// running until its value is first read. If the value is never read, the write doesn't count.
inline constexpr int kOverlappingMax = 64;

// Counts the search steps that are left for one history. Each operation adds kStepsPerOperation to the budget.
class SearchBudget {
 public:
  static constexpr int64_t kStepsMax = 4'000'000;
  static constexpr int64_t kStepsPerOperation = 200;

  void Earn() { steps_ = std::min(steps_ + kStepsPerOperation, kStepsMax); }
  bool Spend() { return steps_ > 0 && steps_-- > 0; }

 private:
  int64_t steps_ = kStepsMax;
};

// Checks that the key behaves as a linearizable register that starts empty. The result is undecided if the search
// exceeds kOverlappingMax or the budget.
void CheckRegister(const KeyHistory& key, SearchBudget& budget, Tally& tally);

}  // namespace henge::chaos
