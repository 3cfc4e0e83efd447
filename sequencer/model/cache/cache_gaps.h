// Finds the partitions of one cache in which this node may have missed writes (docs/internals/design/0080-caches.md).
//
// Does no I/O. Its owner works in rounds: in each round it polls the members for their recent batches, and passes in
// the answers.
#pragma once

#include <bitset>
#include <cstdint>
#include <map>

#include "core/base/limits.h"
#include "sequencer/model/cache/cache_message.h"

namespace henge {

class CacheGaps {
 public:
  // These two record the progress that this node, or another owner, has reported in the current round.
  void NoteOwn(const CacheProgress& progress);
  void NoteOfOther(const CacheProgress& progress);
  // Ends the round of polling, and returns the partitions in which this node may lack writes. A partition qualifies if
  // this node has noticed a missing batch there. It also qualifies if this node received no batch during the whole
  // round, although another owner had a newer batch before the round. Each such event is reported only once.
  std::bitset<kPartitionCount> EndRound();

 private:
  struct Known {
    uint64_t own = 0;       // The greatest ballot (term and sequence number) of a batch that this node has received.
    uint64_t gaps = 0;      // This node's CacheProgress::gaps.
    uint64_t greatest = 0;  // The greatest ballot that another owner has reported.
    // The same three values at the end of the previous round.
    uint64_t own_before = 0;
    uint64_t gaps_before = 0;
    uint64_t greatest_before = 0;
    uint64_t reported = 0;  // The last `greatest_before` for which EndRound() returned the partition.
  };

  std::map<PartitionId, Known> partitions_;
};

}  // namespace henge
