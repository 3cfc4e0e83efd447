#include "tools/chaos/cluster/site_orders.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "tools/chaos/cluster/convergence.h"

namespace henge::chaos {
namespace {

constexpr std::chrono::seconds kSiteOrderTime{20};
constexpr std::chrono::seconds kSiteChangeTime{120};

// Polls the status of each of `sites` until `missing`, which describes what is still awaited, returns "" for all of
// them.
absl::Status AwaitSiteViews(const Servers& servers, const std::vector<Nodes>& sites, std::chrono::seconds time,
                            const std::function<std::string(const SitesView&)>& missing) {
  return AwaitCondition(time, [&]() -> std::string {
    for (const Nodes& site : sites) {
      const absl::StatusOr<SitesView> view = OrderSite(servers, site, {});
      const std::string text = view.ok() ? missing(*view) : view.status().ToString();
      if (!text.empty()) return absl::StrCat("at ", NodeNames(site), ": ", text);
    }
    return "";
  });
}

std::string WhatLinksLack(const SitesView& view, size_t sites) {
  if (view.sites.size() < sites) return "a site is not known yet";
  for (const SitesView::OfSite& site : view.sites) {
    if (site.state != "member") return absl::StrCat(site.name, " is ", site.state);
    if (site.is_self) continue;
    if (!site.connected) return absl::StrCat("no link to ", site.name, ": ", site.link_error);
    if (!site.same_map) return site.name + " has another map";
  }
  return "";
}

std::vector<std::string> LinkAddressesOf(const LocalCluster& cluster, int site) {
  std::vector<std::string> addresses;
  for (const int node : cluster.MembersOf(site)) addresses.push_back(cluster.node(node).link_address);
  return addresses;
}

absl::StatusOr<SiteComparison> SumOfChecks(const Servers& servers) {
  SiteComparison sum;
  for (const Nodes& nodes : servers.sites()) {
    HENGE_ASSIGN_OR_RETURN(const SitesView view, OrderSite(servers, nodes, {}));
    if (!view.silent_members.empty()) return absl::UnavailableError(view.silent_members.front() + " does not answer");
    for (const SitesView::OfSite& site : view.sites) {
      sum.compared += site.walked_records;
      sum.differed += site.check_shipped;
    }
  }
  return sum;
}

}  // namespace

absl::StatusOr<SitesView> OrderSite(const Servers& servers, const Nodes& site, const SitesOrder& order) {
  return OrderSites(absl::StrJoin(servers.ClientAddressesOf(site), ","), order, {kSiteOrderTime, servers.tls()});
}

absl::Status JoinAsSites(const LocalCluster& cluster) {
  using enum SitesOrder::Action;
  // Wait until the first members have registered their stores with each other. A single node needs no such wait.
  if (cluster.MembersOf(0).size() > 1) HENGE_RETURN_IF_ERROR(AwaitFormed(cluster.ClientAddresses(), cluster.tls()));
  const Nodes first = cluster.MembersOf(0);
  HENGE_ASSIGN_OR_RETURN(
      SitesView step,
      OrderSite(cluster, first, {.action = kInit, .site = SiteName(0), .addresses = LinkAddressesOf(cluster, 0)}));
  std::vector<Nodes> joined = {first};
  for (int site = 1; site < cluster.site_count(); ++site) {
    const Nodes& newcomer = joined.emplace_back(cluster.MembersOf(site));
    const std::string name = SiteName(site);
    HENGE_ASSIGN_OR_RETURN(step, OrderSite(cluster, first, {.action = kInvite}));
    HENGE_ASSIGN_OR_RETURN(step, OrderSite(cluster, newcomer, {.action = kApply, .site = name, .ticket = step.ticket}));
    const SitesOrder add{
        .action = kAdd, .site = name, .addresses = LinkAddressesOf(cluster, site), .ticket = step.ticket};
    HENGE_ASSIGN_OR_RETURN(step, OrderSite(cluster, first, add));
    HENGE_ASSIGN_OR_RETURN(step, OrderSite(cluster, newcomer, {.action = kJoin, .site = name, .ticket = step.ticket}));
    HENGE_RETURN_IF_ERROR(AwaitSiteViews(cluster, joined, kSiteChangeTime, [&joined](const SitesView& view) {
      return WhatLinksLack(view, joined.size());
    }));
  }
  return absl::OkStatus();
}

absl::Status AwaitSharedBuckets(const Servers& servers, size_t count) {
  std::vector<Nodes> each_node;
  for (const int node : servers.members()) each_node.push_back({node});
  return AwaitSiteViews(servers, each_node, kSiteChangeTime, [count](const SitesView& view) -> std::string {
    if (view.buckets.size() < count) return "a shared bucket is not known yet";
    const auto loading = std::ranges::find_if(view.buckets, &SitesView::OfBucket::loading);
    return loading == view.buckets.end() ? "" : loading->name + " is loading";
  });
}

absl::Status AwaitShipped(const Servers& servers, std::chrono::seconds time) {
  std::set<std::string> living;
  int64_t now_ms = 0;  // all sites have this machine's clock
  for (const Nodes& site : servers.sites()) {
    HENGE_ASSIGN_OR_RETURN(const SitesView view, OrderSite(servers, site, {}));
    living.insert(view.self);
    now_ms = view.now_ms;
  }
  return AwaitSiteViews(servers, servers.sites(), time, [&](const SitesView& view) -> std::string {
    for (const SitesView::OfSite& site : view.sites) {
      if (site.is_self || !living.contains(site.name)) continue;
      if (site.shipped_until_ms >= now_ms && site.marked_segments == 0) continue;
      return absl::StrCat(site.journal_entries, " entries and ", site.marked_segments, " marks wait for ", site.name,
                          site.link_error.empty() ? "" : ": ", site.link_error);
    }
    return "";
  });
}

absl::StatusOr<SiteComparison> CompareAllSites(const Servers& servers, std::chrono::seconds time) {
  HENGE_ASSIGN_OR_RETURN(const SiteComparison before, SumOfChecks(servers));
  for (const Nodes& site : servers.sites())
    HENGE_RETURN_IF_ERROR(OrderSite(servers, site, {.action = SitesOrder::Action::kVerify}).status());
  HENGE_RETURN_IF_ERROR(AwaitShipped(servers, time));
  HENGE_ASSIGN_OR_RETURN(const SiteComparison after, SumOfChecks(servers));
  return SiteComparison{after.compared - before.compared, after.differed - before.differed};
}

}  // namespace henge::chaos
