// Keeps retrying a job (a client's commands for one partition) through an outage, for a client that would rather wait
// than get an error (docs/internals/design/0074-outages.md).
//
// Runs on the dispatcher's loop. All pointers must stay valid until the task has ended.
#pragma once

#include "coordinator/dispatch/dispatch_call.h"

namespace henge {

// Gives a write a new op id, by which HoldJob() can ask for its outcome.
void NameJob(DispatchCore& core, ClientRequest* envelope);

// Resends a job whose first attempt has ended with `failure`, and returns the last reply. It resends the job whenever
// the job's partition answers a probe, for as long as `call` may wait. The job takes effect at most once.
Task<SequencedReply> HoldJob(DispatchCall* call, ClientRequest envelope, const CommandJob* job,
                             MonotonicTime first_sent, SequencedReply failure);

}  // namespace henge
