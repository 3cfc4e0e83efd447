// Checks the invariants that a shard's classes state in their headers, after each turn of the shard's event loop (I56).
// It covers the state that replicates typed keys within the cluster, and the journal of changes for other sites.
//
// The shard's simulated loop owns the checker. The checker only reads, so enabling it doesn't change the course of a
// run.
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

  // Checks the state that the loop's last turn has changed. Reports only the first broken invariant: all later calls
  // return OK.
  absl::Status CheckTurn();

 private:
  Shard& shard_;
  // The partitions whose state in the sequencer has changed since the last check. A partition may occur several times.
  const std::shared_ptr<std::vector<PartitionId>> changed_ = std::make_shared<std::vector<PartitionId>>();
  uint64_t turns_since_journal_check_ = 0;
  bool has_failed_ = false;
};

}  // namespace henge::sim
