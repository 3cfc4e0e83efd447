// The call of henge.v1.Admin about upgrades, and what clients see of the release level.
#pragma once

#include <string>

#include "core/model/ring/cluster_state.h"
#include "core/runtime/executor.h"
#include "henge/v1/admin.pb.h"
#include "membership/upgrade/upgrade_driver.h"

namespace henge {

class Node;

// Any thread. `done` runs on the control loop, once `reply` is filled in.
void OrderUpgradeOf(Node& node, const v1::UpgradeRequest& request, v1::UpgradeReply* reply, Closure done);

void ProgressToProto(const UpgradeProgress& progress, v1::UpgradeProgress* out);

// The state without its release level, in the form that clients of all releases read.
// For clients that don't know linearizable or typed buckets, these are last-writer-wins ones.
std::string EncodeForClients(ClusterState state, const v1::ClusterStateRequest& request);

}  // namespace henge
