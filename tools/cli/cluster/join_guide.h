// cluster join: tells how to start a node that becomes a member. The node itself then asks the cluster to let it in.
#pragma once

#include <string>
#include <vector>

#include "core/model/ring/cluster_state.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

// The commands that add a node, with HOST for the name or address at which clients will reach it.
struct JoinGuide {
  std::string name;                  // that no member has
  std::string certificates;          // the command that makes them; empty if the cluster has none
  std::vector<std::string> options;  // of henged, without those that the other command prints
};
// `encrypted`: the nodes have certificates.
JoinGuide GuideToJoin(const ClusterState& state, bool encrypted);

ExitCode ShowJoinGuide(Context& context);

}  // namespace henge::cli
