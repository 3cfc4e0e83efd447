// Checks what puts and deletes without a context have left of one key (I53, P50 to P53). Pure. Three rules apply.
//
// First, an acknowledged value stays, unless a write that may have come later has replaced it.
//
// Second, a value is gone if a later acknowledged write has read from one of the owners that acknowledged the value. An
// acknowledged delete has read from at least one owner.
//
// Third, a write with the context of a receipt replaces no value of another writer.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/model/messages/messages.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/seams/sim_time.h"

namespace henge::sim {

// One call of a client, with all its attempts.
struct JudgedWrite {
  uint64_t id = 0;  // The low half of the operation id. In decimal, it is also the value written.
  bool deletes = false;
  bool replaces_all = false;  // If false, the write replaces only the write `follows`.
  uint64_t follows = 0;       // The id of the write whose receipt gave the context, or 0.
  SimTime begun{};
  SimTime over{};  // No attempt begins after this time: the time of the ack or, without an ack, the deadline.
  MutationOutcome outcome = MutationOutcome::kUnknown;
  ReplyFacts facts;
  bool minted_twice = false;  // True if two nodes minted the write, so that one version may surface late (P8).
};

struct JudgedKey {
  std::string key;
  bool last_writer_wins = false;
  uint32_t owners = 0;     // The greatest number of owners that the key ever had.
  bool disk_lost = false;  // If true, an owner may lack a write that it acknowledged.
  std::vector<JudgedWrite> writes;
  std::vector<std::string> values;  // The values read from all owners after the heal.
};

void CheckReplacingWrites(const JudgedKey& key, Violations* out);

}  // namespace henge::sim
