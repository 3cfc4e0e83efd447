// Finds the partitions of one cache in which this node may have missed writes (docs/internals/design/0080-caches.md).
//
// A pure value. It gets the members' answers to a regular question about their recent batches.
#pragma once

#include <bitset>
#include <cstdint>
#include <map>

#include "core/base/limits.h"
#include "sequencer/model/cache/cache_message.h"

namespace henge {

class CacheGaps {
 public:
  // Notes what this node or another owner has said in the present round.
  void NoteOwn(const CacheProgress& progress);
  void NoteOfOther(const CacheProgress& progress);
  // Ends the round. Returns the partitions in which this node has had a new gap, or has stood still for the whole round
  // behind a ballot that another owner had before it. Each cause is returned once.
  std::bitset<kPartitionCount> EndRound();

 private:
  struct Known {
    uint64_t own = 0;       // the greatest ballot that this node has taken
    uint64_t gaps = 0;      // of this node
    uint64_t greatest = 0;  // the greatest ballot of another owner
    // These are of the end of the last round:
    uint64_t own_before = 0;
    uint64_t gaps_before = 0;
    uint64_t greatest_before = 0;
    uint64_t reported = 0;  // the last `greatest_before` for which the partition was returned
  };

  std::map<PartitionId, Known> partitions_;
};

}  // namespace henge
