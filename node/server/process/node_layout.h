// What the process of a node derives from its settings and the cluster state.
#pragma once

#include <vector>

#include "core/model/ring/cluster_state.h"
#include "node/config/node_config.h"
#include "node/peer/peer_hub.h"
#include "node/peer/peer_probe.h"
#include "platform/runtime/log_line.h"

namespace henge {

MemberNames NamesOf(const ClusterState& state);

// The other members, at the addresses where this node dials them.
std::vector<PeerAddress> PeersOf(const NodeConfig& config, const ClusterState& state, MemberId self);
std::vector<ProbedPeer> ToProbe(const std::vector<PeerAddress>& peers);

}  // namespace henge
