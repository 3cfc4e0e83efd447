// Checks that each key of a linearizable bucket behaves as one copy, and that its versions grow (I27).
//
// Some order of the operations must explain all replies and agree with virtual time. An operation with an unknown
// outcome may take effect at any later time, or never. The checker is pure, and relies only on what clients sent and
// saw.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/model/messages/client_op.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/seams/sim_time.h"

namespace henge::sim {

// One operation on a key whose values are numbers.
struct KeyOperation {
  int client = 0;
  ClientOp op = ClientOp::kGet;  // kGet, kSet, kDeleteIf, kIncrement or kTouch
  KeyCondition condition = KeyCondition::kNone;
  int64_t operand = 0;               // The value of a set, or the delta of an increment.
  int64_t expected = 0;              // The version or value that `condition` compares with.
  SimTime may_end = SimTime::max();  // For a set or a touch, the earliest time at which the value may expire.
  SimTime begun{};

  enum class End : uint8_t { kUnknown, kDone, kHindered } end = End::kUnknown;
  SimTime ended = SimTime::max();
  // The key's version and value according to the reply. A get shows them, and so does an operation whose condition
  // failed (kHindered).
  uint64_t version = 0;
  int64_t value = 0;

  std::string Describe() const;
};

// Appends a violation to `out` unless `operations` are linearizable. The caller must leave out each operation that
// certainly had no effect and whose reply revealed nothing about the key.
void CheckLinearizable(const std::string& key, const std::vector<KeyOperation>& operations, Violations* out);

}  // namespace henge::sim
