// The peers that have said that they are shutting down (docs/internals/design/0074-outages.md). They vote for a moment
// longer, but a write that is under way when a majority goes has an unknown outcome. Safety doesn't depend on it.
//
// Owned by the CallRouter, on its loop.
#pragma once

#include <map>

#include "sequencer/terms/sequencer_core.h"

namespace henge {

class StoppingPeers {
 public:
  explicit StoppingPeers(SequencerCore& core) : core_(core) {}

  // Tells all shards of all peers that this node is one.
  void AnnounceOwnStop();
  // Whether `request` is such a notice. It then needs no vote.
  bool TakeNotice(MemberId from, const VoteRequest& request);
  // Whether owners are stopping, and the others in reach are no majority.
  bool MajorityIsGoing(PartitionId partition);

 private:
  SequencerCore& core_;
  std::map<MemberId, MonotonicTime> until_;
};

}  // namespace henge
