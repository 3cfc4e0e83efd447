// Serves one page of a range in a typed bucket, as one job for the sequencer of its partition (T69).
//
// Runs on the dispatcher's loop. `core` must outlive the task.
#pragma once

#include "coordinator/dispatch/command_cluster.h"
#include "core/model/messages/range_message.h"

namespace henge {

Task<RangeResult> RunTypedRange(DispatchCore* core, RangeQuery query);

// Returns a request that leads a job to the partition of `prefix` in `bucket`.
ClientRequest EnvelopeOfPrefix(ClientOp op, const Bucket& bucket, const RangeQuery& query);

}  // namespace henge
