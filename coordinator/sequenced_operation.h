// The coordinator's part in a request that a sequencer serves: it turns the request into a command, and hands that to
// the sequencer. Runs on the shard's loop.
#pragma once

#include "coordinator/coordinator_core.h"
#include "coordinator/request_checks.h"
#include "core/runtime/task.h"

namespace henge {

// Rewrites `request` as a command for the sequencer. A context stands for the version that it covers, so a put or a
// delete with a context becomes a compare-and-set. Returns INVALID_ARGUMENT for a blind put, and for a quorum other
// than a majority.
absl::Status MakeCommand(const CheckedRequest& checked, ClientRequest* request);

// Runs an operation on a linearizable key.
Task<ClientReply> RunSequenced(CorePtr core, ClientRequest request, CheckedRequest checked, Via via);

// Validates a job, and prepares it for LocalSequencer::Serve. Returns false if the job is refused; `call->reply` then
// holds the error.
bool PrepareJob(CoordinatorCore& core, Via via, MonotonicTime now, SequencedCall* call);
// Fills in the facts of a job's reply, after the sequencer has served the job.
void NoteFactsOfJob(const CoordinatorCore& core, SequencedCall* call);

}  // namespace henge
