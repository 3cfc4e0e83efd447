// The coordinator's work on a request that a sequencer (the leader of a partition) serves. The coordinator turns the
// request into a command, and hands that command to the sequencer. Runs on the shard's loop.
#pragma once

#include "coordinator/coordinator_core.h"
#include "coordinator/request_checks.h"
#include "core/runtime/task.h"

namespace henge {

// Rewrites `request` as a command for the sequencer. The context from a client's earlier read names a version of the
// key, so a put or a delete with a context becomes a compare-and-set on that version. Returns INVALID_ARGUMENT for a
// blind put (one that would add a sibling value), and for a quorum other than a majority.
absl::Status MakeCommand(const CheckedRequest& checked, ClientRequest* request);

// Runs an operation on a linearizable key.
Task<ClientReply> RunSequenced(CorePtr core, ClientRequest request, CheckedRequest checked, Via via);

// Validates a job, and prepares it for LocalSequencer::Serve. Returns false if the job is refused; `call->reply` then
// holds the error.
bool PrepareJob(CoordinatorCore& core, Via via, MonotonicTime now, SequencedCall* call);
// Fills in the ReplyFacts of a job's reply, such as the version of the cluster state, after the sequencer has served
// the job.
void NoteFactsOfJob(const CoordinatorCore& core, SequencedCall* call);

}  // namespace henge
