// The coordinator's part in a request for a sequencer: it makes a command of it, and hands that over.
// Runs on the shard's loop.
#pragma once

#include "coordinator/coordinator_core.h"
#include "coordinator/request_checks.h"
#include "core/runtime/task.h"

namespace henge {

// A context stands for the version that it covers, so a put or a delete with one is a compare-and-set. INVALID_ARGUMENT
// for a put without one, and for a quorum of the request's own.
absl::Status MakeCommand(const CheckedRequest& checked, ClientRequest* request);

// For an operation on a linearizable key.
Task<ClientReply> RunSequenced(CorePtr core, ClientRequest request, CheckedRequest checked, Via via);

// Checks a job, and makes it ready for LocalSequencer::Serve. False if it has its reply instead.
bool PrepareJob(CoordinatorCore& core, Via via, MonotonicTime now, SequencedCall* call);
// After that.
void NoteFactsOfJob(const CoordinatorCore& core, SequencedCall* call);

}  // namespace henge
