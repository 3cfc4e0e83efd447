// Judges a history in which a site was lost. Pure; owned by one check of that history.
//
// The survivor must have each write that had ended by the recovery point, or by the end of a write that another site
// has confirmed. A later write of the lost site is in doubt: the other checkers get it with an unknown outcome.
#pragma once

#include <cstdint>

#include "tools/chaos/check/key_history.h"

namespace henge::chaos {

class SiteLossCheck {
 public:
  // All three outlive it.
  SiteLossCheck(const History& history, const SiteLoss& loss, Verdict& verdict);

  // Judges the writes whose fate the final read shows, and then replaces those that are in doubt.
  void JudgeAndExcuse(KeyHistory& key);
  // After the last key: remarks on what was lost, or handed out again.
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
  Micros first_lost_ = Micros::max();  // the end of the oldest of those
  uint64_t repeated_items_ = 0;
};

}  // namespace henge::chaos
