// Checks a history in which a site was lost. One check of that history owns the object, which is pure.
//
// The survivor must have each write that ended by the recovery point, or by the end of a write that another site
// confirmed. A later write of the lost site is *in doubt*: the other checkers see it with an unknown outcome.
#pragma once

#include <cstdint>

#include "tools/chaos/check/key_history.h"

namespace henge::chaos {

class SiteLossCheck {
 public:
  // All three arguments must outlive the check.
  SiteLossCheck(const History& history, const SiteLoss& loss, Verdict& verdict);

  // Judges the writes whose fate the final read shows. Then replaces each write in doubt by a copy with an unknown
  // outcome.
  void JudgeAndExcuse(KeyHistory& key);
  // Adds remarks on lost writes and on queue items that were delivered again. Call it after the last key.
  void SumUp();

 private:
  bool IsInDoubt(const Operation& operation) const;
  void JudgeWrite(const KeyHistory& key, const Operation& write);
  void CountRepeatedItems(const KeyHistory& key);

  const SiteLoss& loss_;
  Verdict& verdict_;
  Micros shipped_until_{-1};
  uint64_t traced_in_doubt_ = 0;
  uint64_t lost_in_doubt_ = 0;
  Micros first_lost_ = Micros::max();  // The end time of the oldest write that was in doubt and is lost.
  uint64_t repeated_items_ = 0;
};

}  // namespace henge::chaos
