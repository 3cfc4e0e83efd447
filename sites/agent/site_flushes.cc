#include "sites/agent/site_flushes.h"

#include <algorithm>
#include <vector>

#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// For each site. Further clients wait for the next one.
constexpr int kFlushesMax = 48;
constexpr Duration kFlushSpacing = std::chrono::milliseconds(5);
constexpr size_t kSiteWaitersMax = 65'536;
constexpr Duration kFlushRetryPause = std::chrono::milliseconds(100);
// A member that is slower to open a flush is left out, if one may be.
constexpr Duration kOpeningPatience = std::chrono::milliseconds(100);

}  // namespace

// ---- Clients ----

uint32_t SiteFlushes::CountFlushed(MonotonicTime since) const {
  const auto has_it = [&](const auto& one) { return one.second.flushed >= since && core_.IsLinked(one.first); };
  return static_cast<uint32_t>(std::ranges::count_if(sites_, has_it));
}

Task<void> SiteFlushes::Await(SiteWait wait, absl::AnyInvocable<void(uint32_t)> done) {
  if (CountFlushed(wait.since) < wait.sites && !core_.stopped && waiters_.size() < kSiteWaitersMax) {
    const auto place = waiters_.insert(waiters_.end(), {wait, {}});
    const Completion<bool> end = place->end;
    const CompleteAt<bool> late(core_.env.executor, end, wait.until, false);
    if (!std::exchange(serves_waiters_, true)) tasks_.Spawn(ServeWaiters());
    co_await end;
    waiters_.erase(place);
  }
  done(CountFlushed(wait.since));
}

Task<void> SiteFlushes::ServeWaiters() {
  while (!waiters_.empty()) {
    const MonotonicTime newest =
        std::ranges::max(waiters_, {}, [](const Waiter& waiter) { return waiter.wait.since; }).wait.since;
    std::vector<SiteId> due;
    for (const auto& [site, link] : core_.links_to) {
      const OfSite& flushes = sites_[site];
      if (core_.IsLinked(site) && flushes.begun < newest && flushes.running < kFlushesMax) due.push_back(site);
    }
    for (const SiteId site : due) tasks_.Spawn(Run(site, /*tells_members=*/false));
    co_await SleepUntil(core_.env.executor, core_.now() + kFlushSpacing);
  }
  serves_waiters_ = false;
}

void SiteFlushes::Stop() {
  std::vector<Completion<bool>> ends;
  for (const Waiter& waiter : waiters_) ends.push_back(waiter.end);
  for (Completion<bool>& end : ends) end.Set(false);
}

// ---- Flushes ----

void SiteFlushes::AdvancePoints() {
  for (const auto& [site, link] : core_.links_to) {
    if (core_.IsLinked(site) && !sites_[site].advances) tasks_.Spawn(Run(site, /*tells_members=*/true));
  }
}

Task<void> SiteFlushes::Run(SiteId site, bool tells_members) {
  OfSite& flushes = sites_[site];
  ++flushes.running;
  flushes.advances = flushes.advances || tells_members;
  MonotonicTime begun;
  RecoveryPoint point;
  bool flushed = false;
  // A later attempt covers all that an earlier one would have.
  while (!flushed && !core_.stopped && core_.IsLinked(site)) {
    flushes.begun = begun = core_.now();
    point = {site, std::max<int64_t>(core_.WallMs() - 1, 0), core_.map_digest};
    flushed = co_await Flush(site, /*by_all=*/false);
    if (!flushed) co_await SleepUntil(core_.env.executor, core_.now() + kFlushRetryPause * flushes.running);
  }
  --flushes.running;
  flushes.advances = flushes.advances && !tells_members;
  if (!flushed || !core_.links_to.contains(site)) co_return;
  flushes.flushed = std::max(flushes.flushed.value_or(begun), begun);
  core_.links_to.at(site).NoteFlushed(point, core_.WallMs());
  for (const MemberId member : tells_members ? core_.Members() : std::vector<MemberId>()) {
    if (member != core_.self && core_.is_alive(member)) core_.AskMember(member, PointNews{point});
  }
  std::vector<Completion<bool>> served;
  for (const Waiter& waiter : waiters_) {
    if (CountFlushed(waiter.wait.since) >= waiter.wait.sites) served.push_back(waiter.end);
  }
  for (Completion<bool>& end : served) end.Set(true);
}

Task<bool> SiteFlushes::Flush(SiteId site, bool by_all) {
  const RingPtr ring = core_.ring();
  const auto attempt = std::make_shared<Attempt>(Attempt{ring, site, by_all, FlushTally(ring->state(), by_all)});
  for (const MemberId member : attempt->tally.open()) {
    if (!core_.is_alive(member)) attempt->tally.Exclude(member);
  }
  // Without fallbacks no hint counts for an acknowledgement.
  if (!attempt->tally.IsHopeless() && (by_all || attempt->tally.has_fallbacks())) co_await Open(attempt.get());
  if (attempt->tally.IsHopeless()) co_return false;
  for (const MemberId member : attempt->tally.open()) tasks_.Spawn(Poll(attempt, member));
  co_return co_await attempt->end;
}

// A hint that is gone by now has made an entry at its target, before that takes its ticket.
Task<void> SiteFlushes::Open(Attempt* attempt) {
  const std::vector<MemberId> members = attempt->tally.open();
  FlushTally tally = attempt->tally;
  for (const Duration time : {kOpeningPatience, kMemberCallTime}) {
    tally = attempt->tally;
    Task<std::vector<AnswerTo<FlushOpening>>> asking = core_.AskMembers(members, FlushOpening(), time);
    const std::vector<AnswerTo<FlushOpening>> replies = co_await asking;
    for (size_t i = 0; i < members.size(); ++i) {
      const AnswerTo<FlushOpening>& reply = replies[i];
      if (!reply.ok() || (attempt->by_all && reply->settled < attempt->ring->version())) tally.Exclude(members[i]);
      for (size_t j = 0; reply.ok() && j < reply->hint_targets.size(); ++j) tally.Exclude(reply->hint_targets[j]);
    }
    if (!tally.IsHopeless()) break;
  }
  attempt->tally = tally;
}

Task<void> SiteFlushes::Poll(std::shared_ptr<Attempt> attempt, MemberId member) {
  const StateVersion version = attempt->ring->version();
  // A site that stops may be the last one with the writes of a lost site (S13).
  FlushCall call{attempt->site, attempt->by_all ? MarkKind::kRelay : MarkKind::kOwn};
  FlushTally& tally = attempt->tally;
  while (!attempt->end.is_set()) {
    const auto asking = core_.AskMember(member, call);
    AnswerTo<FlushCall> reply = co_await asking;
    // Only the tickets of one state are those of one set of owners.
    const auto is_of_state = [version](const FlushTicket& ticket) { return ticket.state == version; };
    const bool fits = reply.ok() && std::ranges::all_of(reply->tickets, is_of_state);
    if (fits && reply->done) {
      tally.NoteFlushed(member);
      break;
    }
    if (reply.ok()) call.tickets = fits ? std::move(reply->tickets) : std::vector<FlushTicket>();
    const bool is_outdated = core_.ring()->version() != version && (!fits || attempt->by_all);
    if (core_.stopped || !core_.IsLinked(attempt->site) || is_outdated) attempt->end.Set(false);
    if (!core_.is_alive(member)) {
      tally.Exclude(member);
      break;
    }
    if (!fits) co_await SleepUntil(core_.env.executor, core_.now() + kFlushRetryPause);
  }
  if (tally.IsMet() || tally.IsHopeless()) attempt->end.Set(tally.IsMet());
}

}  // namespace henge
