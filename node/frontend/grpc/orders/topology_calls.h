// The calls of henge.v1.Admin that plan and change the topology.
//
// A plan takes the calling thread up to seconds if there are many members. So what plans belongs on a thread of its own
// (SideThread); the rest may run on any thread.
#pragma once

#include "core/base/time.h"
#include "core/runtime/executor.h"
#include "henge/v1/admin.pb.h"
#include "membership/state/state_proposer.h"

namespace henge {

class Node;
class PeerHub;

// Makes a plan. Fills in what would move, and how far the present moves are, then runs `done`.
void GetPlanOf(Node& node, v1::PlanReply* reply, Closure done);

// Fills in only how far the present moves are.
void GetProgressOf(Node& node, v1::PlanReply* reply, Closure done);

// Has the change decided that `request` asks for. To commit a plan, it makes that plan again. `done` gets the version
// that holds the change, or INVALID_ARGUMENT for no action, ABORTED for an outdated plan, and the errors of the change.
// A member that this node reaches by `peers`, or that gossip has not found dead, is not removed by force.
void ChangeTopologyOf(Node& node, const PeerHub& peers, const v1::ChangeTopologyRequest& request, Duration budget,
                      StateProposer::Done done);

}  // namespace henge
