#include "sites/agent/site_barriers.h"

#include <algorithm>
#include <vector>

#include "core/base/check.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// Maximum number of concurrent barriers (waits until a site has this site's earlier writes) for one site. Further
// clients wait for the next barrier.
constexpr int kBarriersMax = 48;
constexpr Duration kBarrierSpacing = std::chrono::milliseconds(5);
constexpr size_t kSiteWaitersMax = 65'536;
constexpr Duration kBarrierRetryPause = std::chrono::milliseconds(100);
// A member that takes longer than this to answer a BarrierOpening is left out of the barrier, provided that the barrier
// can succeed without it.
constexpr Duration kOpeningTimeout = std::chrono::milliseconds(100);

}  // namespace

// ---- Clients ----

uint32_t SiteBarriers::CountPassed(MonotonicTime since) const {
  const auto has_it = [&](const auto& one) { return one.second.passed >= since && core_.IsLinked(one.first); };
  return static_cast<uint32_t>(std::ranges::count_if(sites_, has_it));
}

Task<void> SiteBarriers::Await(SiteWait wait, absl::AnyInvocable<void(uint32_t)> done) {
  if (CountPassed(wait.since) < wait.sites && !core_.stopped && waiters_.size() < kSiteWaitersMax) {
    const auto place = waiters_.insert(waiters_.end(), {wait, {}});
    const Completion<bool> end = place->end;
    const CompleteAt<bool> late(core_.env.executor, end, wait.until, false);
    if (!std::exchange(serves_waiters_, true)) tasks_.Spawn(ServeWaiters());
    co_await end;
    waiters_.erase(place);
  }
  done(CountPassed(wait.since));
}

Task<void> SiteBarriers::ServeWaiters() {
  while (!waiters_.empty()) {
    const MonotonicTime newest =
        std::ranges::max(waiters_, {}, [](const Waiter& waiter) { return waiter.wait.since; }).wait.since;
    std::vector<SiteId> due;
    for (const auto& [site, link] : core_.links_to) {
      const OfSite& barriers = sites_[site];
      if (core_.IsLinked(site) && barriers.begun < newest && barriers.running < kBarriersMax) due.push_back(site);
    }
    for (const SiteId site : due) tasks_.Spawn(Run(site, /*tells_members=*/false));
    co_await SleepUntil(core_.env.executor, core_.now() + kBarrierSpacing);
  }
  serves_waiters_ = false;
}

void SiteBarriers::Stop() {
  std::vector<Completion<bool>> ends;
  for (const Waiter& waiter : waiters_) ends.push_back(waiter.end);
  for (Completion<bool>& end : ends) end.Set(false);
}

// ---- Barriers ----

void SiteBarriers::AdvancePoints() {
  for (const auto& [site, link] : core_.links_to) {
    if (core_.IsLinked(site) && !sites_[site].advances) tasks_.Spawn(Run(site, /*tells_members=*/true));
  }
}

Task<void> SiteBarriers::Run(SiteId site, bool tells_members) {
  OfSite& barriers = sites_[site];
  ++barriers.running;
  barriers.advances = barriers.advances || tells_members;
  MonotonicTime begun;
  RecoveryPoint point;
  bool passed = false;
  // Each retry starts from the current time, and so covers all writes that the failed attempt would have covered.
  while (!passed && !core_.stopped && core_.IsLinked(site)) {
    barriers.begun = begun = core_.now();
    point = {site, std::max<int64_t>(core_.WallMs() - 1, 0), core_.map_digest};
    passed = co_await RunBarrier(site, /*by_all=*/false);
    if (!passed) co_await SleepUntil(core_.env.executor, core_.now() + kBarrierRetryPause * barriers.running);
  }
  HENGE_CHECK(barriers.running > 0);
  --barriers.running;
  barriers.advances = barriers.advances && !tells_members;
  if (!passed || !core_.links_to.contains(site)) co_return;
  barriers.passed = std::max(barriers.passed.value_or(begun), begun);
  core_.links_to.at(site).NoteBarrier(point, core_.WallMs());
  for (const MemberId member : tells_members ? core_.Members() : std::vector<MemberId>()) {
    if (member != core_.self && core_.is_alive(member)) core_.AskMember(member, PointNews{point});
  }
  std::vector<Completion<bool>> served;
  for (const Waiter& waiter : waiters_) {
    if (CountPassed(waiter.wait.since) >= waiter.wait.sites) served.push_back(waiter.end);
  }
  for (Completion<bool>& end : served) end.Set(true);
}

Task<bool> SiteBarriers::RunBarrier(SiteId site, bool by_all) {
  const RingPtr ring = core_.ring();
  const auto attempt = std::make_shared<Attempt>(Attempt{ring, site, by_all, BarrierTally(ring->state(), by_all)});
  for (const MemberId member : attempt->tally.open()) {
    if (!core_.is_alive(member)) attempt->tally.Exclude(member);
  }
  // Open() finds the members for which other nodes hold hints, and which may therefore lack acknowledged writes. That
  // is unnecessary if the cluster has no fallback nodes, since no write is then acknowledged on the strength of a hint.
  if (!attempt->tally.IsHopeless() && (by_all || attempt->tally.has_fallbacks())) co_await Open(attempt.get());
  if (attempt->tally.IsHopeless()) co_return false;
  for (const MemberId member : attempt->tally.open()) tasks_.Spawn(Poll(attempt, member));
  co_return co_await attempt->end;
}

// Only hints that still exist matter. A delivered hint is already in its target's journal of changes to ship, so the
// barrier, which polls the target afterwards, waits for it.
Task<void> SiteBarriers::Open(Attempt* attempt) {
  const std::vector<MemberId> members = attempt->tally.open();
  BarrierTally tally = attempt->tally;
  for (const Duration time : {kOpeningTimeout, kMemberCallTime}) {
    tally = attempt->tally;
    Task<std::vector<AnswerTo<BarrierOpening>>> asking = core_.AskMembers(members, BarrierOpening(), time);
    const std::vector<AnswerTo<BarrierOpening>> replies = co_await asking;
    for (size_t i = 0; i < members.size(); ++i) {
      const AnswerTo<BarrierOpening>& reply = replies[i];
      if (!reply.ok() || (attempt->by_all && reply->settled < attempt->ring->version())) tally.Exclude(members[i]);
      for (size_t j = 0; reply.ok() && j < reply->hint_targets.size(); ++j) tally.Exclude(reply->hint_targets[j]);
    }
    if (!tally.IsHopeless()) break;
  }
  attempt->tally = tally;
}

Task<void> SiteBarriers::Poll(std::shared_ptr<Attempt> attempt, MemberId member) {
  const StateVersion version = attempt->ring->version();
  // A barrier by all members runs before this site is removed, or stops being a bucket's home site. Such a barrier also
  // waits until this site has relayed the writes that it got from other sites. One of those sites may be lost, and then
  // only this site has its writes (S13).
  BarrierCall call{attempt->site, attempt->by_all ? MarkKind::kRelay : MarkKind::kOwn};
  BarrierTally& tally = attempt->tally;
  while (!attempt->end.is_set()) {
    const auto asking = core_.AskMember(member, call);
    AnswerTo<BarrierCall> reply = co_await asking;
    // The shards' tickets (their journal positions) must all come from the same version of the cluster state. Otherwise
    // they might assume different owners for a partition.
    const auto is_of_state = [version](const BarrierTicket& ticket) { return ticket.state == version; };
    const bool fits = reply.ok() && std::ranges::all_of(reply->tickets, is_of_state);
    if (fits && reply->done) {
      tally.NoteShipped(member);
      break;
    }
    if (reply.ok()) call.tickets = fits ? std::move(reply->tickets) : std::vector<BarrierTicket>();
    const bool is_outdated = core_.ring()->version() != version && (!fits || attempt->by_all);
    if (core_.stopped || !core_.IsLinked(attempt->site) || is_outdated) attempt->end.Set(false);
    if (!core_.is_alive(member)) {
      tally.Exclude(member);
      break;
    }
    if (!fits) co_await SleepUntil(core_.env.executor, core_.now() + kBarrierRetryPause);
  }
  if (tally.IsMet() || tally.IsHopeless()) attempt->end.Set(tally.IsMet());
}

}  // namespace henge
