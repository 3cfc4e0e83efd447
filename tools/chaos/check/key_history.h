// The operations of one key, and the functions that check them. All pointers point into one history.
//
// Apart from sorting, each checker takes time linear in the size of the operations.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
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
  Operations operations;  // Sorted by start time.
  // Maps each value to its first write that may have taken effect. If all writes of the value surely had no effect, the
  // value maps to one of those writes.
  ByValue writers;
  // One of the successful reads of the key after the load ended, or null. It represents all such final reads, since
  // they must agree.
  const Operation* final_read = nullptr;
  ValueSet final_values;

  // Returns whether the key was read successfully after the load ended. If not, marks `tally` as undecided.
  bool WasReadAtRest(Tally& tally) const;
  // Returns the acknowledged operations with this verb, sorted by end time.
  Operations Acknowledged(Verb verb) const;
};

// The periods in which a fault had set a server's clock wrong.
class ClockJumps {
 public:
  explicit ClockJumps(const std::vector<FaultSpan>& faults);
  // Returns how far two clocks may have differed at any time between `from` and `to`.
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
// Returns an error if a client writes to a shop after an unknown outcome there, which CheckShop() couldn't judge.
absl::Status CheckShopClients(const KeyHistory& key);
void CheckShop(const KeyHistory& key, Verdict& verdict);
void CheckWatch(const KeyHistory& key, Tally& tally);

}  // namespace henge::chaos
