// The coordinator's part in a request for a linearizable bucket: it makes a command of it, and hands that to the
// sequencer. Runs on the shard's loop.
#pragma once

#include "coordinator/coordinator_core.h"
#include "coordinator/request_checks.h"
#include "core/runtime/task.h"

namespace henge {

// A context stands for the version that it covers, so a put or a delete with one is a compare-and-set. INVALID_ARGUMENT
// for a put without one, and for a quorum of the request's own.
absl::Status MakeCommand(const CheckedRequest& checked, ClientRequest* request);

Task<ClientReply> RunSequenced(CorePtr core, ClientRequest request, CheckedRequest checked, Via via);

}  // namespace henge
