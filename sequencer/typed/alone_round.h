// The reads and writes of an owner that serves without a majority: they go to whoever is in reach (T7).
//
// On the sequencer's loop; `core` outlives the tasks.
#pragma once

#include <vector>

#include "sequencer/model/batch_message.h"
#include "sequencer/terms/vote_round.h"

namespace henge {

// Finds out which fallbacks are silent. A node that is cut off from all others is slow to call any of them dead.
void ProbeFallbacks(SequencerCore* core, PartitionId partition);

// UNAVAILABLE unless so many nodes seem to be in reach as a write to `bucket` needs.
absl::Status CheckCopiesInReach(const SequencerCore& core, PartitionId partition, const Bucket& bucket);

// Asks this node, the holders that are not silent, and `also`. Waits for all. Fails only if this node does.
Task<Votes> AskInReach(SequencerCore* core, VoteRequest request, std::vector<MemberId> also);

// Stores the batch on these holders, and as hints on further members until it has the copies that its buckets need.
Task<absl::Status> WriteAlone(SequencerCore* core, VoteRequest request, RecordBatch batch, std::vector<MemberId> also);

}  // namespace henge
