// Checks the strict reads and the final values of a key that clients have put and deleted, mostly without a context
// (I53, P50 to P53, P62 to P64). Four rules apply, however often a write was retried.
//
// First, an acknowledged value stays, unless a write that may have come later has replaced it.
//
// Second, a value must be gone if a later acknowledged write has read from one of the owners that acknowledged the
// value. An acknowledged delete always counts as having read from one owner. A write with a read's context replaces the
// values that its client has read.
//
// Third, a write that passes the context from the reply to an earlier write replaces no value of another writer.
//
// Fourth, the value of a write that was reported as not applied never appears.
#pragma once

#include <cstdint>
#include <optional>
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
  bool replaces_all = false;  // If false, the write replaces only the write whose id is in `follows`.
  // The id of the earlier write whose reply supplied this write's context, or 0 if there is none.
  uint64_t follows = 0;
  SimTime begun{};
  SimTime over{};  // No attempt begins after this time: the time of the ack or, without an ack, the deadline.
  MutationOutcome outcome = MutationOutcome::kUnknown;
  ReplyFacts facts;
  bool minted_twice = false;  // This write has made several versions.
  // Set for a write with the context of a read: the values of that read.
  std::optional<std::vector<std::string>> saw = {};
};

struct JudgedRead {
  SimTime begun{};
  std::vector<std::string> values;
};

struct JudgedKey {
  std::string key;
  bool last_writer_wins = false;
  uint32_t owners = 0;     // The greatest number of owners that the key ever had.
  bool disk_lost = false;  // If true, an owner may lack a write that it acknowledged.
  std::vector<JudgedWrite> writes;
  std::vector<JudgedRead> strict_reads;
  std::vector<std::string> values;  // The values read from all owners after all faults have ended.
};

void CheckReplacingWrites(const JudgedKey& key, Violations* out);

}  // namespace henge::sim
