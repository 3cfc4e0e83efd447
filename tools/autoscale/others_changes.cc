#include "tools/autoscale/others_changes.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/autoscale/verdict.h"

namespace henge::autoscale {

std::string CountUnasked(const std::vector<std::string>& names) {
  return absl::StrCat(names.size(), names.size() == 1 ? " node has" : " nodes have",
                      " joined that the autoscaler did not ask for: ", absl::StrJoin(names, ", "));
}

Placements SettledIn(const ClusterLook& look, const Placements& before) {
  const auto owners =
      std::count_if(look.nodes.begin(), look.nodes.end(), [](const NodeLook& node) { return node.owns; });
  const bool shows = owners > look.replicas && look.moving == 0 && !look.staged;
  Placements settled;
  for (const NodeLook& node : look.nodes) {
    const auto known = before.find(node.name);
    if (shows && node.owns) {
      settled[node.name] = {node.weight, node.zone};
    } else {
      settled[node.name] = known != before.end() ? known->second : Placement{kFirstWeight, node.zone};
    }
  }
  return settled;
}

std::string StagedBeside(const ClusterLook& look, const Placements& settled, const std::string& own) {
  const auto leaver = std::find_if(look.nodes.begin(), look.nodes.end(), [&own](const NodeLook& node) {
    return node.status == NodeLook::Status::kLeaving && node.owns && node.name != own;
  });
  if (leaver == look.nodes.end()) {
    const bool staged =
        look.staged || std::any_of(look.nodes.begin(), look.nodes.end(), [&settled](const NodeLook& node) {
          return settled.at(node.name) != Placement{node.weight, node.zone};
        });
    return staged ? absl::StrCat("the plan for ", own, " waits, because ", TextOfStaged(look)) : "";
  }
  return absl::StrCat("the plan for ", own, " waits, because somebody else has told ", leaver->name,
                      " to leave: 'henge cluster plan' shows how to commit both, and 'henge cluster stay ",
                      leaver->name, "' keeps that member");
}

std::string SettingsIn(const ClusterLook& look, const std::string& own) {
  return absl::StrJoin(look.nodes, ", ", [&own](std::string* out, const NodeLook& node) {
    const bool stays = node.status == NodeLook::Status::kMember || node.name == own;
    absl::StrAppend(out, node.name, "@", node.zone, " ", stays ? node.weight : 0);
  });
}

}  // namespace henge::autoscale
