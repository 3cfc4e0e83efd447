// Tracks the peers that have announced their shutdown (docs/internals/design/0074-outages.md). Such peers still answer
// for a moment. But a write that is in flight when a majority stops has an unknown outcome, so it is better not begun.
// Safety doesn't depend on these notices.
//
// Owned by the CallRouter, on its loop.
#pragma once

#include <map>

#include "sequencer/terms/sequencer_core.h"

namespace henge {

class StoppingPeers {
 public:
  explicit StoppingPeers(SequencerCore& core) : core_(core) {}

  // Tells all shards of all peers that this node is shutting down.
  void AnnounceOwnStop();
  // Records `request` and returns true if it is a stop notice. Such a request needs no vote.
  bool TakeNotice(MemberId from, const VoteRequest& request);
  // Returns whether some owners are stopping, and the other reachable owners are not a majority.
  bool MajorityIsGoing(PartitionId partition);

 private:
  SequencerCore& core_;
  std::map<MemberId, MonotonicTime> until_;
};

}  // namespace henge
