// The orders by which a cluster becomes a site (S21).
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "sites/agent/site_orders.h"

namespace henge {
namespace {

// The content of the ticket that a joining cluster issues, and that the operator carries to an existing site. The
// tickets of the other steps of joining hold site maps.
struct Application {
  uint64_t identity = 0;
  SiteId site;  // Nonzero if the cluster has already joined.
  uint32_t former_generation = 0;
  static auto Fields(auto& m) { return std::tie(m.identity, m.site, m.former_generation); }
};

absl::Status BadTicket() {
  return absl::InvalidArgumentError("the ticket is not that of the step before: run 'henge site add' again");
}

absl::Status CheckNameAndAddresses(const SiteOrder& order) {
  HENGE_RETURN_IF_ERROR(CheckSiteName(order.site));
  return CheckSiteAddresses(order.addresses);
}

absl::Status CheckProbes(const SiteOrder& order, const std::vector<Probe::Reply>& replies, const ClusterState& state,
                         uint64_t identity) {
  for (size_t i = 0; i < replies.size(); ++i) {
    if (replies[i].identity == identity && identity != ClusterIdentity(state)) continue;
    const bool is_own = replies[i].identity == ClusterIdentity(state);
    return absl::FailedPreconditionError(
        absl::StrCat("the link port at ", order.addresses[i], " is ",
                     is_own ? "this site's, and a site can't be its own peer" : "one of another cluster",
                     ": give the address of site_listen at ", order.site));
  }
  return absl::OkStatus();
}

}  // namespace

Site SiteOrders::NewSite(const SiteOrder& order) {
  Site site{.id = SiteId(NewId()), .name = order.site};
  site.addresses.value = order.addresses;
  return site;
}

Task<absl::Status> SiteOrders::CheckLinkPorts() {
  const RingPtr ring = core_.ring();
  if (absl::Status known = CheckFeature("a site", kLevelOfSites, ring->state().level); !known.ok()) co_return known;
  const std::vector<MemberId> members = core_.Members();
  Task<std::vector<AnswerTo<ReportCall>>> asking = core_.AskMembers(members, ReportCall());
  const std::vector<AnswerTo<ReportCall>> reports = co_await asking;
  std::vector<MemberId> lacking;
  for (size_t i = 0; i < members.size(); ++i) {
    if (reports[i].ok() && !reports[i]->has_link_port) lacking.push_back(members[i]);
  }
  if (lacking.empty()) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(absl::StrCat("each member of a site needs a link port, and there is none at ",
                                                       ring->state().NamesOf(lacking),
                                                       ": set site_listen, and restart there"));
}

Task<absl::StatusOr<std::vector<Probe::Reply>>> SiteOrders::ProbeAll(std::string site,
                                                                     std::vector<std::string> addresses,
                                                                     std::string own_name) {
  std::vector<Completion<AnswerTo<Probe>>> asked;
  asked.reserve(addresses.size());
  for (const std::string& address : addresses) {
    asked.push_back(
        core_.end.Ask(core_.ring()->state(), SiteId(), {site, address}, Probe(), core_.now() + kSiteCallTime));
  }
  const std::vector<AnswerTo<Probe>> answers = co_await AgentCore::AwaitAll(std::move(asked));
  std::vector<Probe::Reply> replies;
  for (size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i].ok()) {
      co_return absl::FailedPreconditionError(
          absl::StrCat(own_name, " has no link to ", site, " at ", addresses[i], ": ", answers[i].status().message()));
    }
    if (!answers[i]->caller.empty() && answers[i]->caller != own_name) {
      co_return absl::FailedPreconditionError(absl::StrCat("the site certificate of ", own_name, " names \"",
                                                           answers[i]->caller,
                                                           "\": issue one by 'henge pki issue --site ", own_name, "'"));
    }
    replies.push_back(*answers[i]);
  }
  co_return replies;
}

Task<absl::Status> SiteOrders::Init(Work* work) {
  absl::Status fits = CheckNameAndAddresses(work->order);
  if (fits.ok()) fits = co_await CheckLinkPorts();
  if (!fits.ok()) co_return fits;
  const SiteEdit init = std::bind_front(&InitSite, NewSite(work->order));
  co_return co_await Edit(work, init);
}

Task<absl::Status> SiteOrders::Invite(Work* work) {
  const RingPtr ring = core_.ring();
  const SiteState& sites = ring->state().sites;
  if (absl::Status is_site = CheckIsSite(ring->state()); !is_site.ok()) co_return is_site;
  if (sites.own().behind || sites.own().phase != SitePhase::kMember) {
    co_return absl::FailedPreconditionError("this site is leaving or behind, so it adds no other: ask another site");
  }
  work->ticket = EncodeFields(sites.map);
  co_return absl::OkStatus();
}

Task<absl::Status> SiteOrders::Apply(Work* work) {
  const RingPtr ring = core_.ring();
  const SiteState& own = ring->state().sites;
  const std::optional<SiteMap> map = DecodeFields<SiteMap>(work->order.ticket);
  if (!map.has_value()) co_return BadTicket();
  absl::Status fits = CheckSiteName(work->order.site);
  if (fits.ok()) fits = CheckMayJoin(ring->state(), work->order.site, *map);
  work->ticket = EncodeFields(Application{ClusterIdentity(ring->state()), own.self, own.former_generation});
  if (!fits.ok() || own.is_site()) co_return fits;
  fits = co_await CheckLinkPorts();
  if (fits.ok()) fits = co_await core_.CheckCapacityFor(*map);
  if (!fits.ok()) {
    const std::string past = own.former_name.empty()
                                 ? ""
                                 : absl::StrCat(", which was removed as ", own.former_name, " and returns only empty");
    co_return absl::Status(
        fits.code(), absl::StrCat("the new cluster", past, past.empty() ? "" : ",", " can't join: ", fits.message()));
  }
  for (const Site& site : map->sites) {
    // An entry with the requested name is not probed: AddSite decides whether the new cluster may take its place.
    if (!site.is_linked() || site.name == work->order.site) continue;
    const absl::StatusOr<std::vector<Probe::Reply>> replies =
        co_await ProbeAll(site.name, site.addresses.value, work->order.site);
    if (!replies.ok()) co_return replies.status();
    if (std::ranges::count(*replies, site.id, &Probe::Reply::site) == std::ssize(*replies)) continue;
    co_return absl::FailedPreconditionError(absl::StrCat("another cluster answers at an address of ", site.name,
                                                         ": correct it by 'henge site address ", site.name, "'"));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SiteOrders::Add(Work* work) {
  const RingPtr ring = core_.ring();
  const SiteOrder& order = work->order;
  const std::optional<Application> application = DecodeFields<Application>(order.ticket);
  if (!application.has_value() || application->former_generation >= INT32_MAX / 2) co_return BadTicket();
  absl::Status fits = CheckIsSite(ring->state());
  if (fits.ok() && application->site == ring->state().sites.self) {
    fits = absl::FailedPreconditionError(
        "that cluster is this site, and a site can't be its own peer: name another cluster");
  }
  if (fits.ok()) fits = CheckNameAndAddresses(order);
  if (!fits.ok()) co_return fits;
  if (application->site == SiteId()) {
    Site site = NewSite(order);
    site.generation = application->former_generation;
    const SiteEdit add = std::bind_front(&AddSite, std::move(site));
    if (fits = ApplySiteEdit(ring->state(), add).status(); !fits.ok() && !SaysUnchanged(fits)) co_return fits;
    const absl::StatusOr<std::vector<Probe::Reply>> replies =
        co_await ProbeAll(order.site, order.addresses, ring->state().sites.own().name);
    fits = replies.ok() ? CheckProbes(order, *replies, ring->state(), application->identity) : replies.status();
    if (fits.ok()) fits = co_await Edit(work, add);
  }
  work->ticket = EncodeFields(core_.ring()->state().sites.map);
  co_return fits;
}

Task<absl::Status> SiteOrders::Join(Work* work) {
  const std::optional<SiteMap> map = DecodeFields<SiteMap>(work->order.ticket);
  if (!map.has_value()) co_return BadTicket();
  const SiteEdit join = std::bind_front(&JoinAsSite, work->order.site, *map);
  co_return co_await Edit(work, join);
}

}  // namespace henge
