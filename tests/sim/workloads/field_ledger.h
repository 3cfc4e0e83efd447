// A hash whose fields get expiries and lose them again, with the checks of its replies (I38).
//
// Each step of a field follows the reply to the one before, so no merge may undo it. Owned by the TypedWorkload.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/workloads/typed_ledger.h"

namespace henge::sim {

class FieldLedger {
 public:
  // `violations` outlives it.
  FieldLedger(const std::string& tag, Violations* violations) : key_(tag + "fields"), violations_(violations) {}

  TypedStep Change(SimRandom& random);
  // `at_rest`: the replicas are equal, so it must show all that was acknowledged.
  TypedStep Read(bool at_rest);

 private:
  struct Field {
    int64_t expires_at_ms = -2;  // as HPEXPIRETIME tells it, after the last acknowledged step
    bool is_brief = false;       // it expires during the run
    bool is_open = true;         // a step is under way, or has no known outcome
    bool is_exclusive = true;    // as all replies for it were
    int steps = 0;
  };

  TypedStep Step(size_t field, CommandWords words, int64_t expires_at_ms);

  const std::string key_;
  Violations* const violations_;
  std::vector<Field> fields_;
};

}  // namespace henge::sim
