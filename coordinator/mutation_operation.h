// Runs a put, a delete or a touch, on an owner of the key or on a fallback that coordinates.
#pragma once

#include "coordinator/coordinator_core.h"
#include "coordinator/op_lookup.h"
#include "coordinator/request_checks.h"
#include "coordinator/write_round.h"
#include "core/model/messages/messages.h"
#include "core/runtime/task.h"

namespace henge {

Task<ClientReply> RunMutation(CorePtr core, ClientRequest request, CheckedRequest checked);

// For P7, after the reply: mints a version again, because other replicas may take the first one for a version that they
// know.
Task<void> MintAgain(CorePtr core, MintCommand command, WritePlan plan);

// The steps that mutation_operation.cc and conditional_write.cc share.

// Runs a put or a delete with `if_unchanged`.
Task<ClientReply> RunConditional(CorePtr core, ClientRequest request, CheckedRequest checked);
// Runs a put or a delete. `stamp` is that of the new version under a lease on the key; 0 = there is no lease.
Task<ClientReply> RunOnce(CorePtr core, ClientRequest request, CheckedRequest checked, uint64_t stamp);
// Brings a record that was read to W nodes before the ack.
Task<ClientReply> Spread(CorePtr core, CheckedRequest checked, FoundOp found);
// Returns the refusal of a conditional mutation.
ClientReply ChangedReply(const CoordinatorCore& core, const CheckedRequest& checked);

}  // namespace henge
