// Finds the partitions of one cache in which this node may have missed writes (docs/internals/design/0080-caches.md).
//
// A pure value. It works in rounds, in each of which the members are polled for their recent batches.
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
  // Ends the round, and returns the partitions that may lack writes. In those, this node has either had a new gap, or
  // has stayed for the whole round behind a ballot that another owner had before the round. Each cause is reported
  // once.
  std::bitset<kPartitionCount> EndRound();

 private:
  struct Known {
    uint64_t own = 0;       // The greatest ballot that this node has taken.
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
