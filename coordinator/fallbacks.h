// Who serves a request whose owners can't be reached: the fallbacks, in the order in which to ask them, or the nodes
// on the other side of a network partition.
#pragma once

#include <optional>

#include "absl/container/inlined_vector.h"
#include "coordinator/coordinator_core.h"
#include "coordinator/request_checks.h"
#include "core/base/ids.h"
#include "core/model/quorum/attempt_book.h"

namespace henge {

using FallbackList = absl::InlinedVector<MemberId, 8>;

// The fallbacks of `partition` without this node: those in the best standing first, and equal ones in the ring's order.
FallbackList FallbacksToAsk(const CoordinatorCore& core, PartitionId partition);

// The first fallback of `partition` that is in good standing and not in `tried`. It may be this node. A fallback that
// is late or held dead coordinates nothing.
std::optional<MemberId> NextCoordinator(const CoordinatorCore& core, PartitionId partition, const AttemptBook& tried);

// The owner for which this node keeps a hint when it coordinates a write as a fallback: an owner in the worst standing.
MemberId MissingOwner(const CoordinatorCore& core, PartitionId partition);

// P66: whether to refuse a sloppy request, because this node is cut off from the owners that it needs and its client
// can ask one of those.
bool LeavesToOtherOwners(const CoordinatorCore& core, const ClientRequest& request, const CheckedRequest& checked,
                         MonotonicTime now);

}  // namespace henge
