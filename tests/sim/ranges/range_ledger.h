// Checks the pages of range reads against what the writers of their keys have done (P56, P57).
//
// Each key has one writer, which begins a change only once the previous change is acknowledged. The changes of a key
// therefore form a chain. A strict range must show the last acknowledged change or a later one.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/model/messages/range_message.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/seams/sim_time.h"

namespace henge::sim {

class RangeLedger {
 public:
  // A range that a client reads page by page.
  struct Walk {
    RangeQuery query;
    std::string last = {};  // The last key that the walk has shown.
    SimTime since = {};     // When the page that showed `last` was requested. Initially, when the walk began.
  };

  // Records that a change of `key` begins. A `value` of nullopt means a delete.
  void Begin(const std::string& key, std::optional<std::string> value);
  void Acknowledge(const std::string& key, SimTime now) { changes_.at(key).back().acked_at = now; }
  // Removes the last change of `key`, which surely had no effect.
  void Withdraw(const std::string& key) { changes_.at(key).pop_back(); }
  // Checks a page that was requested at `begun` and has just arrived. Advances `walk` to its next page.
  void Check(const RangeResult& page, SimTime begun, Walk* walk, Violations* out) const;

 private:
  struct Change {
    std::optional<std::string> value;
    SimTime acked_at = SimTime::max();
  };

  // Returns whether a strict read that began at `since` may find `key` with `value`. A `value` of nullopt means that
  // the read finds the key absent.
  bool MayShow(const std::string& key, const std::optional<std::string>& value, SimTime since) const;
  // Checks that each key between `walk.last` and `next`, which the range read has skipped, may really be absent.
  // Without `next`, checks up to the end of the range.
  void CheckPassed(const Walk& walk, const std::optional<std::string>& next, Violations* out) const;

  std::map<std::string, std::vector<Change>> changes_;
};

}  // namespace henge::sim
