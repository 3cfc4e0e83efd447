// I27: each key of a linearizable bucket behaves as one copy, and its versions grow.
//
// Some order of the operations must explain all replies, and agree with virtual time. An operation of unknown outcome
// may take effect at any later time, or never. It relies only on what clients sent and saw. Pure.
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
  int64_t operand = 0;               // the value of a set; the delta of an increment
  int64_t expected = 0;              // a version or a value, as the condition says
  SimTime may_end = SimTime::max();  // of a set or a touch: the earliest end of the value
  SimTime begun{};

  enum class End : uint8_t { kUnknown, kDone, kHindered } end = End::kUnknown;
  SimTime ended = SimTime::max();
  // Of the reply. A get, and an operation that was hindered, show the key.
  uint64_t version = 0;
  int64_t value = 0;

  std::string Describe() const;
};

// Leave out operations that surely did nothing and showed nothing.
void CheckLinearizable(const std::string& key, const std::vector<KeyOperation>& operations, Violations* out);

}  // namespace henge::sim
