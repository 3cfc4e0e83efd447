// Checks a history in which a site was lost. An object serves for one check of one history, and does no I/O.
//
// The surviving site must have each write that ended by the recovery point that it reported. It must also have each
// write that ended no later than a write that another site has confirmed. Any later write of the lost site is *in
// doubt*: the other checkers see it with an unknown outcome.
#pragma once

#include <cstdint>

#include "tools/chaos/check/key_history.h"

namespace henge::chaos {

class SiteLossCheck {
 public:
  // All three arguments must outlive the check.
  SiteLossCheck(const History& history, const SiteLoss& loss, Verdict& verdict);

  // Checks, as far as the key's final read shows it, which writes have survived the loss. Then replaces each write that
  // may have been lost with the site by a copy with an unknown outcome, so that the other checkers accept its absence.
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
  // The end time of the oldest write that is missing and that the loss of the site excuses.
  Micros first_lost_ = Micros::max();
  uint64_t repeated_items_ = 0;
};

}  // namespace henge::chaos
