#include "sites/agent/site_orders.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "sites/agent/site_checks.h"
#include "sites/agent/site_status.h"

namespace henge {
namespace {

absl::Status SaidBy(const std::string& site, const absl::Status& refusal, const char* if_unreached) {
  if (!absl::IsUnavailable(refusal))
    return {refusal.code(), absl::StrCat("the site ", site, " refuses: ", refusal.message())};
  return absl::UnavailableError(
      absl::StrCat("the site ", site, " can't be asked: ", refusal.message(), ". ", if_unreached));
}

}  // namespace

void SiteOrders::Take(SiteOrder order, Duration budget, Done done) {
  tasks_.Spawn(Run({std::move(order), core_.now() + budget}, std::move(done)));
}

void SiteOrders::ReportLocally(absl::AnyInvocable<void(SiteReport)> done) {
  tasks_.Spawn(RunReportLocally(std::move(done)));
}

Task<void> SiteOrders::RunReportLocally(absl::AnyInvocable<void(SiteReport)> done) {
  SiteReport report = co_await ReportOnSites(&core_, /*asks_members=*/false);
  done(std::move(report));
}

Task<void> SiteOrders::Run(Work work, Done done) {
  if (work.order.action == SiteOrder::Action::kLook) {
    SiteReport report = co_await ReportOnSites(&core_, /*asks_members=*/true);
    if (work.order.both_ways) co_await AddReverseChecks(&core_, work.order.site, &report);
    co_return done(std::move(report));
  }
  absl::Status status = co_await Dispatch(&work);
  if (!status.ok()) co_return done(std::move(status));
  const RingPtr ring = core_.ring();
  const SiteState& sites = ring->state().sites;
  done(SiteReport{.self = sites.is_site() ? sites.own().name : "",
                  .removed_as = sites.former_name,
                  .now_ms = core_.WallMs(),
                  .ticket = std::move(work.ticket)});
}

Task<absl::Status> SiteOrders::Dispatch(Work* work) {
  using Action = SiteOrder::Action;
  const SiteOrder& order = work->order;
  switch (order.action) {
    case Action::kInit:
      return Init(work);
    case Action::kInvite:
      return Invite(work);
    case Action::kApply:
      return Apply(work);
    case Action::kAdd:
      return Add(work);
    case Action::kJoin:
      return Join(work);
    case Action::kSetAddress:
      return SetAddress(work);
    case Action::kRemove:
      return Edit(work, std::bind_front(&RemoveSite, order.site, order.force));
    case Action::kPause:
    case Action::kResume:
      return Edit(work, std::bind_front(&PauseSite, order.site, order.action == Action::kPause));
    case Action::kVerify:
      return Verify(work);
    case Action::kShare:
      return Share(work);
    case Action::kMoveHome:
      return MoveHome(work);
    case Action::kRenumber:
      return Renumber(work);
    case Action::kLook:
      break;
  }
  return Edit(work, [](ClusterState*) { return absl::InvalidArgumentError("the order names no known action"); });
}

// The edit is first tried on this member's copy of the cluster state, so that an invalid order is refused even if no
// majority is reachable.
Task<absl::Status> SiteOrders::Edit(const Work* work, SiteEdit edit) {
  const absl::Status tried = ApplySiteEdit(core_.ring()->state(), edit).status();
  if (!tried.ok() && !SaysUnchanged(tried)) co_return tried;
  const Completion<absl::Status> editing =
      core_.Edit(std::move(edit), std::max(work->deadline - core_.now(), Duration{0}));
  co_return co_await editing;
}

Task<absl::Status> SiteOrders::SetAddress(Work* work) {
  return Edit(work, [order = work->order](ClusterState* state) -> absl::Status {
    HENGE_ASSIGN_OR_RETURN(const Site* const site, FindSiteNamed(*state, order.site));
    HENGE_RETURN_IF_ERROR(CheckSiteAddresses(order.addresses));
    state->sites.map.Find(site->id)->addresses.Set(state->sites.self, order.addresses);
    return absl::OkStatus();
  });
}

Task<absl::Status> SiteOrders::Verify(Work* work) {
  const RingPtr ring = core_.ring();
  if (absl::Status is_site = CheckIsSite(ring->state()); !is_site.ok()) co_return is_site;
  SiteId only;
  if (!work->order.site.empty()) {
    const absl::StatusOr<const Site*> site = FindSiteNamed(ring->state(), work->order.site);
    if (!site.ok()) co_return site.status();
    only = (*site)->id;
    if (!core_.IsLinked(only)) {
      co_return absl::FailedPreconditionError(
          absl::StrCat("no records go to ", (*site)->name, ": name another site of 'henge site status'"));
    }
  }
  if (work->order.both_ways) {
    const absl::Status begun = co_await BeginReverseChecks(&core_, only);
    if (!begun.ok()) co_return begun;
  }
  co_return co_await BeginCheck(&core_, only);
}

Task<absl::Status> SiteOrders::Share(Work* work) {
  const RingPtr ring = core_.ring();
  const SiteOrder& order = work->order;
  const Bucket* const there = order.create == nullptr ? ring->state().FindBucket(order.bucket) : nullptr;
  if (there != nullptr && there->shared()) {
    if (!order.writers.has_value()) co_return absl::OkStatus();
    co_return co_await ChangeAtHome(work, there->share, SiteId(), order.writers == ShareWriters::kHome);
  }
  const ShareId id(NewId());
  const SiteEdit edit = std::bind_front(&ShareBucket, order, id);
  const absl::StatusOr<ClusterState> next = ApplySiteEdit(ring->state(), edit);
  if (!next.ok()) co_return next.status();
  const absl::Status capacity = co_await CheckCapacityElsewhere(*next->sites.map.Find(id));
  if (!capacity.ok()) co_return capacity;
  co_return co_await Edit(work, edit);
}

Task<absl::Status> SiteOrders::Renumber(Work* work) {
  const SiteEdit edit = [change = work->order.create](ClusterState* state) -> absl::Status {
    HENGE_ASSIGN_OR_RETURN(*state, change(*state));
    return absl::OkStatus();
  };
  const absl::StatusOr<ClusterState> next = ApplySiteEdit(core_.ring()->state(), edit);
  if (!next.ok()) co_return SaysUnchanged(next.status()) ? absl::OkStatus() : next.status();
  const Bucket* const bucket = next->FindBucket(work->order.bucket);
  absl::Status capacity;
  if (bucket != nullptr && bucket->shared())
    capacity = co_await CheckCapacityElsewhere(*next->sites.map.Find(bucket->share));
  if (!capacity.ok()) co_return capacity;
  co_return co_await Edit(work, edit);
}

Task<absl::Status> SiteOrders::CheckCapacityElsewhere(henge::Share share) {
  const RingPtr ring = core_.ring();
  ShareCheck check;
  check.map.shares.push_back(std::move(share));
  for (const Site* const site : ring->state().sites.Others()) {
    const auto asking = core_.AskSite(site->id, check);
    const AnswerTo<ShareCheck> reply = co_await asking;
    if (reply.ok()) continue;
    co_return SaidBy(site->name, reply.status(),
                     "It may have a bucket of this name or number: try again when it is back, or remove it");
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SiteOrders::MoveHome(Work* work) {
  const RingPtr ring = core_.ring();
  const ClusterState& state = ring->state();
  const SiteOrder& order = work->order;
  const absl::StatusOr<const Site*> site = FindSiteNamed(state, order.site);
  if (!site.ok()) co_return site.status();
  const Bucket* const bucket = state.FindBucket(order.bucket);
  if (bucket == nullptr) co_return NoSuchBucket(state, order.bucket);
  if (!bucket->shared()) {
    co_return absl::FailedPreconditionError(absl::StrCat("the bucket \"", bucket->name,
                                                         "\" is local, so it has no home: run 'henge bucket share ",
                                                         bucket->name, "' first"));
  }
  if (bucket->role == SiteRole::kLoading && (*site)->id == state.sites.self) {
    co_return absl::FailedPreconditionError(absl::StrCat("this site's copy of \"", bucket->name,
                                                         "\" is not complete: wait for it, or if its source is lost, "
                                                         "remove that site by force, which serves what has come"));
  }
  const bool only_writer = state.sites.map.Find(bucket->share)->home.value.only_writer;
  if (!order.force) co_return co_await ChangeAtHome(work, bucket->share, (*site)->id, only_writer);
  const SiteEdit force = std::bind_front(&ChangeHome, bucket->share, (*site)->id, only_writer, /*force=*/true);
  co_return co_await Edit(work, force);
}

// Only the bucket's current home site makes this change. If any site could, two sites might both believe that they have
// become the home.
Task<absl::Status> SiteOrders::ChangeAtHome(const Work* work, ShareId share, SiteId home, bool only_writer) {
  const RingPtr ring = core_.ring();
  const SiteState& sites = ring->state().sites;
  const SiteId present = sites.map.HomeOf(*sites.map.Find(share)).site;
  const SiteEdit change = std::bind_front(&ChangeHome, share, home, only_writer, /*force=*/false);
  if (present == sites.self) {
    if (absl::Status may = core_.CheckMayHandOver(home); !may.ok()) co_return may;
    co_return co_await Edit(work, change);
  }
  const auto asking = core_.AskSite(present, HomeChange{share, home, only_writer});
  AnswerTo<HomeChange> reply = co_await asking;
  if (!reply.ok()) {
    co_return SaidBy(
        sites.map.NameOf(present), reply.status(),
        "It is the bucket's home: try again when it is back, or if it is lost, move the home with --force");
  }
  const Completion<absl::Status> joining = core_.JoinMap(std::move(reply->map));
  co_return co_await joining;
}

}  // namespace henge
