// Judges the pages of ranges by what the writers of their keys have done (P56, P57).
//
// Each key has one writer, which begins a change only once the one before is acknowledged. So the changes of a key are
// a chain, and a strict range must show a state from the last acknowledged link on.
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
    std::string last = {};  // the last key that it has shown
    SimTime since = {};     // when the page began that showed it, or else the first page
  };

  // A change begins. No `value` stands for a delete.
  void Begin(const std::string& key, std::optional<std::string> value);
  void Acknowledge(const std::string& key, SimTime now) { changes_.at(key).back().acked_at = now; }
  // The change surely has no effect.
  void Withdraw(const std::string& key) { changes_.at(key).pop_back(); }
  // Judges a page that was asked for at `begun` and has just come. Takes the walk to its next page.
  void Check(const RangeResult& page, SimTime begun, Walk* walk, Violations* out) const;

 private:
  struct Change {
    std::optional<std::string> value;
    SimTime acked_at = SimTime::max();
  };

  // Whether a strict read that began at `since` may find the key with this value, or without one.
  bool MayShow(const std::string& key, const std::optional<std::string>& value, SimTime since) const;
  // Judges the keys between the walk's last one and `next`, or the end of the range.
  void CheckPassed(const Walk& walk, const std::optional<std::string>& next, Violations* out) const;

  std::map<std::string, std::vector<Change>> changes_;
};

}  // namespace henge::sim
