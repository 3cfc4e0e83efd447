// The orders of an operator who changes the topology of a cluster under load.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "henge/tls.h"

namespace henge::chaos {

using TimeLimit = std::chrono::steady_clock::time_point;

// The node that an operator asks.
struct AskedNode {
  std::string endpoint;
  TlsOptions tls;
};

// Gives the member `heavy` a greater weight, lets `leaver` leave, and commits the plan.
absl::Status OrderMoves(const AskedNode& node, const std::string& heavy, const std::string& leaver);
// Lets the members leave, and commits the plan.
absl::Status OrderLeaves(const AskedNode& node, const std::vector<std::string>& leavers);
// Commits the present plan, or the next one if the state moves on meanwhile.
absl::Status OrderPlan(const AskedNode& node);

// These wait. At `limit` they return DEADLINE_EXCEEDED, with what the moves wait for.

// Until the cluster has `members` members, and all of them have settled in.
absl::Status AwaitMembers(const AskedNode& node, size_t members, TimeLimit limit);
// Until some partitions are being copied.
absl::Status AwaitCopies(const AskedNode& node, TimeLimit limit);
// Until the cluster has `members` members and no partition moves.
absl::Status AwaitMoved(const AskedNode& node, size_t members, TimeLimit limit);

}  // namespace henge::chaos
