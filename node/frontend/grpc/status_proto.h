// What a node has counted, as parts of its status message. Pure.
#pragma once

#include "core/model/ring/cluster_state.h"
#include "henge/v1/admin.pb.h"
#include "node/peer/peer_hub.h"
#include "node/shards/node_figures.h"

namespace henge {

// Fills in metrics, hints, comparisons, reaping, disk and keys. `before`: the counters of half a minute ago.
void NodeFiguresToProto(const NodeFigures& figures, const FigureList& before, const ClusterState& state,
                        v1::NodeStatusReply* reply);

void PeerToProto(const PeerHub::PeerState& peer, const NodeFigures& figures, v1::PeerStatus* out);

}  // namespace henge
