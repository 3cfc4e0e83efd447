// Asks members for Merkle leaves of a partition that this node doesn't hold. Loop-affine.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/time.h"
#include "core/runtime/environment.h"
#include "core/runtime/task.h"
#include "replica/hints/leaf_message.h"

namespace henge {

using ToldLeaves = Completion<absl::StatusOr<std::vector<uint64_t>>>;

// The hashes of the segments in `ask` at `holder`, in ascending order of segment. UNAVAILABLE or DEADLINE_EXCEEDED if
// it can't be reached, other errors if it gives no valid answer.
ToldLeaves AskLeaves(const ShardEnvironment& environment, MemberId holder, const LeafAsk& ask, Duration patience);

// Asks all at once.
std::vector<std::pair<MemberId, ToldLeaves>> AskLeavesOfAll(const ShardEnvironment& environment,
                                                            const std::vector<MemberId>& holders, const LeafAsk& ask,
                                                            Duration timeout);

}  // namespace henge
