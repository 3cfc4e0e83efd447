// I56: after each turn of a shard's loop, its tenures, its holder of entries and its journal keep the invariants that
// their headers state.
//
// Owned by the shard's simulated loop. It only reads, so a run has the same fingerprint with it as without it.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "node/shards/shard.h"

namespace henge::sim {

class ShardInvariants {
 public:
  // `shard` must outlive each call of CheckTurn().
  explicit ShardInvariants(Shard& shard);

  // Checks what the last turn has changed. It returns only the first broken invariant, and OK ever after.
  absl::Status CheckTurn();

 private:
  Shard& shard_;
  // The partitions that the sequencer has reported since the last check, perhaps several times.
  const std::shared_ptr<std::vector<PartitionId>> changed_ = std::make_shared<std::vector<PartitionId>>();
  uint64_t turns_since_journal_check_ = 0;
  bool has_failed_ = false;
};

}  // namespace henge::sim
