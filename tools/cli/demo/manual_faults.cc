#include "tools/cli/demo/manual_faults.h"

#include <algorithm>

#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"

namespace henge::cli {

absl::StatusOr<FaultOrder> FaultOrder::FromJson(const Json& json) {
  try {
    return FaultOrder{json.at("verb"), json.at("groups"), json.at("one_way"), json.at("delay_ms")};
  } catch (const Json::exception&) {
    return absl::InvalidArgumentError("the demo cannot parse this order: use the henge that has started it");
  }
}

void ManualFaults::ForgetLinkFaults() {
  links_.clear();
  const chaos::Nodes sites = chaos::FirstNodes(cluster_.site_count());
  for (const int from : sites) {
    for (const int to : chaos::Without(sites, {from})) site_links_[{from, to}] = {.delay = chaos::kSiteDelay};
  }
}

absl::StatusOr<ManualFaults::Sides> ManualFaults::ReadSides(const FaultOrder& order) const {
  const chaos::Nodes sites = chaos::FirstNodes(site_links_.empty() ? 0 : cluster_.site_count());
  Sides sides;
  for (const std::string& names : order.groups) {
    chaos::Nodes& group = sides.groups.emplace_back();
    const std::vector<std::string> parts = absl::StrSplit(names, ',');
    for (const std::string& part : parts) {
      if (const auto site = std::ranges::find(sites, part, chaos::SiteName); site != sites.end())
        group.push_back(*site);
    }
    const bool are_sites = !group.empty();
    if ((are_sites && group.size() < parts.size()) || (!sides.named.empty() && are_sites != sides.are_sites))
      return absl::InvalidArgumentError("name only sites, or only nodes: 'henge chaos status' shows both");
    sides.are_sites = are_sites;
    if (!are_sites) {
      HENGE_ASSIGN_OR_RETURN(group, chaos::ParseNodes(names, cluster_.members()));
    }
    for (const int one : group) {
      if (std::ranges::count(sides.named, one) > 0) {
        return absl::InvalidArgumentError((are_sites ? chaos::SiteName(one) : chaos::NodeName(one)) +
                                          " is named twice: leave one out");
      }
      sides.named.push_back(one);
    }
  }
  return sides;
}

// Returns all sites if `sides` names sites. Otherwise returns all nodes of the site that has the named nodes.
absl::StatusOr<chaos::Nodes> ManualFaults::AllBeside(const Sides& sides) const {
  if (sides.are_sites) return chaos::FirstNodes(cluster_.site_count());
  for (chaos::Nodes& site : cluster_.sites()) {
    if (chaos::Without(sides.named, site).empty()) return std::move(site);
  }
  return absl::InvalidArgumentError("these nodes are at different sites: name the sites, as in east west");
}

absl::Status ManualFaults::Obey(const FaultOrder& order) {
  HENGE_ASSIGN_OR_RETURN(Sides sides, ReadSides(order));
  if (order.verb == "partition" || order.verb == "slow") return BreakLinks(order, std::move(sides));
  chaos::Nodes named = cluster_.members();
  std::erase_if(named, [&](int node) {
    return std::ranges::count(sides.named, sides.are_sites ? cluster_.node(node).site : node) == 0;
  });
  if (order.verb == "pause") {
    paused_.insert(named.begin(), named.end());
    return cluster_.Strike(named, chaos::Blow::kPause);
  }
  if (order.verb == "kill") {
    has_killed_ = true;
    return cluster_.Strike(named, chaos::Blow::kKill);
  }
  if (order.verb == "heal") {
    ForgetLinkFaults();
    paused_.clear();
    HENGE_RETURN_IF_ERROR(cluster_.Heal());
    has_killed_ = false;
  } else if (order.verb != "status") {
    return absl::InvalidArgumentError("the demo doesn't know this order: use the henge that has started it");
  }
  return absl::OkStatus();
}

absl::Status ManualFaults::BreakLinks(const FaultOrder& order, Sides sides) {
  HENGE_ASSIGN_OR_RETURN(const chaos::Nodes all, AllBeside(sides));
  if (sides.groups.size() < 2) sides.groups.push_back(chaos::Without(all, sides.named));
  if (sides.groups.back().empty()) {
    return absl::InvalidArgumentError(sides.are_sites
                                          ? "all sites are on one side: put spaces between the sides, as in east west"
                                          : "all nodes are on one side: put spaces between the sides, as in n1 n2,n3");
  }
  if (order.one_way) sides.groups.resize(1);
  const bool has_rest = order.groups.size() < 2;
  for (const chaos::Nodes& side : sides.groups) {
    for (const int from : side) {
      for (const int to : chaos::Without(has_rest ? all : sides.named, side)) {
        chaos::LinkRule& rule = (sides.are_sites ? site_links_ : links_)[{from, to}];
        rule.cut |= order.verb == "partition";
        if (order.verb == "slow") rule.delay = std::chrono::milliseconds(order.delay_ms);
        if (sides.are_sites) {
          cluster_.SetSiteLink(from, to, rule);
        } else {
          HENGE_RETURN_IF_ERROR(cluster_.SetLinks({from}, {to}, rule));
        }
      }
    }
  }
  return absl::OkStatus();
}

Json ManualFaults::Describe() const {
  const auto with_links = [](Json about, const Links& links, int from, std::string (*name_of)(int)) {
    about.update({{"blocked_to", Json::array()}, {"delay_ms_to", Json::object()}});
    for (const auto& [link, rule] : links) {
      if (link.first != from) continue;
      if (rule.cut) {
        about["blocked_to"].push_back(name_of(link.second));
      } else {
        about["delay_ms_to"][name_of(link.second)] = rule.delay.count();
      }
    }
    return about;
  };
  Json json = {{"ok", true}, {"nodes", Json::array()}};
  for (const int node : cluster_.members()) {
    const pid_t pid = cluster_.sandbox().pid(chaos::NodeName(node));
    Json about = {{"name", chaos::NodeName(node)},
                  {"state", pid < 0                  ? "down"
                            : paused_.contains(node) ? "paused"
                                                     : "running"},
                  {"pid", pid < 0 ? Json() : Json(pid)}};
    if (!site_links_.empty()) about["site"] = chaos::SiteName(cluster_.node(node).site);
    json["nodes"].push_back(with_links(std::move(about), links_, node, chaos::NodeName));
  }
  for (int site = 0; !site_links_.empty() && site < cluster_.site_count(); ++site)
    json["sites"].push_back(with_links({{"name", chaos::SiteName(site)}}, site_links_, site, chaos::SiteName));
  return json;
}

}  // namespace henge::cli
