// A hash whose fields get expiries and lose them again. The ledger generates the commands and checks their replies
// (I38).
//
// Each command on a field is sent after the reply to the previous command on that field, so no merge of replicas may
// undo the later command. The TypedWorkload owns the ledger.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/workloads/typed_ledger.h"

namespace henge::sim {

class FieldLedger {
 public:
  // `violations` must outlive the ledger.
  FieldLedger(const std::string& tag, Violations* violations) : key_(tag + "fields"), violations_(violations) {}

  TypedStep Change(SimRandom& random);
  // Returns a read. `at_rest` says that the replicas are equal, so the read must show all acknowledged writes.
  TypedStep Read(bool at_rest);

 private:
  struct Field {
    int64_t expires_at_ms = -2;  // What HPEXPIRETIME must return after the last acknowledged step.
    bool is_brief = false;       // True if the field expires during the run.
    bool is_open = true;         // True if a step is in flight, or its outcome is unknown.
    bool is_exclusive = true;    // True if a majority of the owners stood behind each reply for this field.
    int steps = 0;
  };

  TypedStep Step(size_t field, CommandWords words, int64_t expires_at_ms);

  const std::string key_;
  Violations* const violations_;
  std::vector<Field> fields_;
};

}  // namespace henge::sim
