// Runs a get, on an owner of the key or on a fallback that coordinates. It reads R replicas, merges their records, and
// repairs the replicas that were behind.
#pragma once

#include "coordinator/coordinator_core.h"
#include "coordinator/request_checks.h"
#include "core/model/messages/messages.h"
#include "core/model/messages/range_message.h"
#include "core/runtime/task.h"

namespace henge {

Task<ClientReply> RunGet(CorePtr core, CheckedRequest request);

// Reads one page of a range, on any node (coordinator/range). `replicas` is as for Coordinator::HandleRange.
Task<RangeResult> RunRange(CorePtr core, RangeQuery query, PeerHandler* replicas);

}  // namespace henge
