// I53: judges what puts and deletes without a context have left of one key (P50 to P53). Pure.
//
// - An acknowledged value stays, unless a write that may have come later has replaced it.
// - A value is gone if a later acknowledged write has seen one of the owners that acknowledged it. An acknowledged
// delete
//   has seen at least one owner.
// - A write with the context of a receipt replaces no value of another writer.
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
  uint64_t id = 0;  // the low half of its op id; in decimal it is also the value
  bool deletes = false;
  bool replaces_all = false;  // otherwise it replaces only `follows`
  uint64_t follows = 0;       // the write whose receipt gave the context; 0 = none
  SimTime begun{};
  SimTime over{};  // no attempt begins from then on: the time of its ack, or else its deadline
  MutationOutcome outcome = MutationOutcome::kUnknown;
  ReplyFacts facts;
  bool minted_twice = false;  // by two nodes, so that one of the versions may surface late (P8)
};

struct JudgedKey {
  std::string key;
  bool last_writer_wins = false;
  uint32_t owners = 0;     // the greatest number that the key had
  bool disk_lost = false;  // then an owner may lack what it has acknowledged
  std::vector<JudgedWrite> writes;
  std::vector<std::string> values;  // of all owners, after the heal
};

void CheckReplacingWrites(const JudgedKey& key, Violations* out);

}  // namespace henge::sim
