#include "tools/cli/common/cluster_version.h"

#include <string>

#include "tools/cli/common/cluster_view.h"

namespace henge::cli {

std::optional<ReleaseLevel> LevelOfRelease(std::string_view release) {
  for (const ReleaseLevel level : AllLevels()) {
    const std::string name = ReleaseOf(level);
    if (release == name || release.starts_with(name + ".")) return level;
  }
  return std::nullopt;
}

ReleaseLevel FetchClusterLevel(Context& context) {
  const absl::StatusOr<NodeStatus> status = FetchNodeStatus(context.flags().endpoints, context.ForAdmin());
  return LevelOfRelease(status.ok() ? status->upgrade.release : "").value_or(kKnownLevels.newest);
}

std::map<MemberId, ReleaseLevel> FetchMemberReleases(Context& context, const ClusterState& state) {
  std::map<MemberId, ReleaseLevel> releases;
  for (const MemberAnswer& answer : AskMembers(state, context.ForAdmin())) {
    if (!answer.status.ok() || answer.member->status == MemberStatus::kRemoved) continue;
    releases[answer.member->id] = LevelOfRelease(answer.status->version).value_or(kKnownLevels.newest);
  }
  return releases;
}

}  // namespace henge::cli
