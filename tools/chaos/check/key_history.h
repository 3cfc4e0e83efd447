// The operations of one key, and the checkers that judge them. All point into one history. Pure.
//
// Each checker takes time in proportion to the size of the operations, apart from sorting them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "tools/chaos/check/verdict.h"
#include "tools/chaos/history/history.h"

namespace henge::chaos {

using Operations = std::vector<const Operation*>;
using ValueSet = absl::flat_hash_set<std::string_view>;
using ByValue = absl::flat_hash_map<std::string_view, const Operation*>;

inline const Operation* Find(const ByValue& operations, std::string_view value) {
  const auto found = operations.find(value);
  return found == operations.end() ? nullptr : found->second;
}

struct KeyHistory {
  Operations operations;  // in the order of their starts
  ByValue writers;        // the first one of each value that may have taken effect; else one that has not
  // Stands for all final gets: they must agree. Null if none was answered.
  const Operation* final_read = nullptr;
  ValueSet final_values;

  // Whether there is a final read. If not, `tally` is undecided.
  bool WasReadAtRest(Tally& tally) const;
  // Those that were acknowledged, in the order of their ends.
  Operations Acknowledged(Verb verb) const;
};

// When the servers' clocks were wrong.
class ClockJumps {
 public:
  explicit ClockJumps(const std::vector<FaultSpan>& faults);
  // How far two clocks may have differed between these instants.
  Micros SkewWithin(Micros from, Micros to) const;

 private:
  std::vector<FaultSpan> spans_;  // sorted and disjoint
  Micros spread_{0};
};

void CheckValues(const KeyHistory& key, const ClockJumps& clocks, Verdict& verdict);
void CheckCounter(const KeyHistory& key, Tally& tally);
void CheckSet(const KeyHistory& key, Tally& tally);
void CheckQueue(const KeyHistory& key, Tally& tally);
void CheckLock(const KeyHistory& key, const ClockJumps& clocks, Tally& tally);
void CheckCache(const KeyHistory& key, Tally& tally);
void CheckSession(const KeyHistory& key, Tally& tally);
void CheckBank(const KeyHistory& key, Verdict& verdict);
void CheckWatch(const KeyHistory& key, Tally& tally);

}  // namespace henge::chaos
