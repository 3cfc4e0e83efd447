#include "tools/cli/demo/manual_faults.h"

#include <algorithm>

#include "core/base/status_macros.h"

namespace henge::cli {

absl::StatusOr<FaultOrder> FaultOrder::FromJson(const Json& json) {
  try {
    return FaultOrder{json.at("verb"), json.at("groups"), json.at("one_way"), json.at("delay_ms")};
  } catch (const Json::exception&) {
    return absl::InvalidArgumentError("the demo cannot parse this order: use the henge that has started it");
  }
}

absl::Status ManualFaults::Obey(const FaultOrder& order) {
  std::vector<chaos::Nodes> groups;
  chaos::Nodes named;
  for (const std::string& names : order.groups) {
    HENGE_ASSIGN_OR_RETURN(groups.emplace_back(), chaos::ParseNodes(names, cluster_.members()));
    for (const int node : groups.back()) {
      if (std::ranges::count(named, node) > 0)
        return absl::InvalidArgumentError(chaos::NodeName(node) + " is named twice: leave one out");
      named.push_back(node);
    }
  }
  if (order.verb == "partition" || order.verb == "slow") return BreakLinks(order, std::move(groups), named);
  if (order.verb == "pause") {
    paused_.insert(named.begin(), named.end());
    return cluster_.Strike(named, chaos::Blow::kPause);
  }
  if (order.verb == "kill") {
    has_killed_ = true;
    return cluster_.Strike(named, chaos::Blow::kKill);
  }
  if (order.verb == "heal") {
    links_.clear();
    paused_.clear();
    HENGE_RETURN_IF_ERROR(cluster_.Heal());
    has_killed_ = false;
  } else if (order.verb != "status") {
    return absl::InvalidArgumentError("the demo doesn't know this order: use the henge that has started it");
  }
  return absl::OkStatus();
}

absl::Status ManualFaults::BreakLinks(const FaultOrder& order, std::vector<chaos::Nodes> groups,
                                      const chaos::Nodes& named) {
  if (groups.size() < 2) groups.push_back(chaos::Without(cluster_.members(), named));
  if (groups.back().empty()) {
    return absl::InvalidArgumentError("all nodes are on one side: put spaces between the sides, as in n1 n2,n3");
  }
  if (order.one_way) groups.resize(1);
  const bool has_rest = order.groups.size() < 2;
  for (const chaos::Nodes& side : groups) {
    for (const int from : side) {
      for (const int to : chaos::Without(has_rest ? cluster_.members() : named, side)) {
        chaos::LinkRule& rule = links_[{from, to}];
        rule.cut |= order.verb == "partition";
        if (order.verb == "slow") rule.delay = std::chrono::milliseconds(order.delay_ms);
        HENGE_RETURN_IF_ERROR(cluster_.SetLinks({from}, {to}, rule));
      }
    }
  }
  return absl::OkStatus();
}

Json ManualFaults::Describe() const {
  Json nodes = Json::array();
  for (const int node : cluster_.members()) {
    const pid_t pid = cluster_.sandbox().pid(chaos::NodeName(node));
    Json about = {{"name", chaos::NodeName(node)},
                  {"state", pid < 0                  ? "down"
                            : paused_.contains(node) ? "paused"
                                                     : "running"},
                  {"pid", pid < 0 ? Json() : Json(pid)},
                  {"blocked_to", Json::array()},
                  {"delay_ms_to", Json::object()}};
    for (const auto& [link, rule] : links_) {
      if (link.first != node) continue;
      if (rule.cut) {
        about["blocked_to"].push_back(chaos::NodeName(link.second));
      } else {
        about["delay_ms_to"][chaos::NodeName(link.second)] = rule.delay.count();
      }
    }
    nodes.push_back(std::move(about));
  }
  return {{"ok", true}, {"nodes", std::move(nodes)}};
}

}  // namespace henge::cli
