// The reads and writes of an owner that serves without a majority. They go to all reachable nodes (T7).
//
// Runs on the sequencer's loop. `core` must outlive the tasks.
#pragma once

#include <vector>

#include "sequencer/model/batch_message.h"
#include "sequencer/terms/vote_round.h"

namespace henge {

// Probes which of the partition's fallbacks (the nodes that store hints for absent owners) don't answer. Gossip would
// find that out too slowly on a node that is cut off from all others.
void ProbeFallbacks(SequencerCore* core, PartitionId partition);

// Returns UNAVAILABLE unless enough nodes seem reachable for a write to `bucket`.
absl::Status CheckCopiesInReach(const SequencerCore& core, PartitionId partition, const Bucket& bucket);

// Sends `request` to this node, to the holders that are not silent, and to those in `also`, and waits for all of them.
// Fails only if this node's own vote fails.
Task<Votes> AskInReach(SequencerCore* core, VoteRequest request, std::vector<MemberId> also);

// Stores the batch without a majority: on this node, on the replicas that still answer, and on those in `also`. It then
// stores hints on other nodes, until the batch has as many copies as its buckets need.
Task<absl::Status> WriteAlone(SequencerCore* core, VoteRequest request, RecordBatch batch, std::vector<MemberId> also);

}  // namespace henge
