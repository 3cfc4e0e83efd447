#include "sequencer/model/cache/cache_gaps.h"

#include <algorithm>

namespace henge {

void CacheGaps::NoteOwn(const CacheProgress& progress) {
  Known& known = partitions_[progress.partition];
  known.own = progress.ballot;
  known.gaps = progress.gaps;
}

void CacheGaps::NoteOfOther(const CacheProgress& progress) {
  Known& known = partitions_[progress.partition];
  known.greatest = std::max(known.greatest, progress.ballot);
}

// A node that is behind but advancing needs no repair yet: it will either receive the remaining batches, or notice that
// one is missing and count that in `gaps`.
std::bitset<kPartitionCount> CacheGaps::EndRound() {
  std::bitset<kPartitionCount> missed;
  for (auto& [partition, known] : partitions_) {
    const bool is_stuck = known.own == known.own_before && known.greatest_before > std::max(known.own, known.reported);
    if (is_stuck) known.reported = known.greatest_before;
    if (is_stuck || known.gaps != known.gaps_before) missed.set(partition.value());
    known.own_before = known.own;
    known.gaps_before = known.gaps;
    known.greatest_before = known.greatest;
  }
  return missed;
}

}  // namespace henge
