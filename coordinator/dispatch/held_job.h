// Keeps a job through an outage, for a client that would rather wait than get an error
// (docs/internals/design/0074-outages.md).
//
// On the dispatcher's loop. All pointers must last until the task has ended.
#pragma once

#include "coordinator/dispatch/dispatch_call.h"

namespace henge {

// Gives a write the id by which HoldJob() can ask for its outcome.
void NameJob(DispatchCore& core, ClientRequest* envelope);

// `failure` is the reply to the job's first sending. Sends the job again whenever its partition answers, for as long as
// the call may wait, and returns the last reply. The job takes effect at most once.
Task<SequencedReply> HoldJob(DispatchCall* call, ClientRequest envelope, const CommandJob* job,
                             MonotonicTime first_sent, SequencedReply failure);

}  // namespace henge
