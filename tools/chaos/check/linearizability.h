// Whether some order of a register's operations explains all replies and agrees with their times (I27). Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "tools/chaos/check/key_history.h"

namespace henge::chaos {

// Of one key. A write with an unknown outcome counts until its value is read, and not at all if it never is.
inline constexpr int kOverlappingMax = 64;

// The steps that the searches of one history have left. Each operation earns some.
class SearchBudget {
 public:
  static constexpr int64_t kStepsMax = 4'000'000;
  static constexpr int64_t kStepsPerOperation = 200;

  void Earn() { steps_ = std::min(steps_ + kStepsPerOperation, kStepsMax); }
  bool Spend() { return steps_ > 0 && steps_-- > 0; }

 private:
  int64_t steps_ = kStepsMax;
};

// The register is empty at first. Undecided beyond kOverlappingMax or the budget.
void CheckRegister(const KeyHistory& key, SearchBudget& budget, Tally& tally);

}  // namespace henge::chaos
