// The cluster version and the members' releases, for commands of several steps. A node refuses only the step that needs
// a later cluster version. So such a command checks all its steps before it takes the first.
#pragma once

#include <map>
#include <optional>
#include <string_view>

#include "core/base/release_level.h"
#include "core/model/ring/cluster_state.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

// Returns the level of a release such as "0.6" or "0.6.1", or nullopt if this program doesn't know that release.
std::optional<ReleaseLevel> LevelOfRelease(std::string_view release);

// Returns the cluster version. If the node tells none that this program knows, the result is the newest level: the
// command then goes on, and the nodes decide.
ReleaseLevel FetchClusterLevel(Context& context);

// Returns the release that each member runs. Members that have left or don't answer are missing.
std::map<MemberId, ReleaseLevel> FetchMemberReleases(Context& context, const ClusterState& state);

}  // namespace henge::cli
