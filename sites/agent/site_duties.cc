#include "sites/agent/site_duties.h"

#include <algorithm>
#include <utility>

#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// How long to wait before counting the keys of a local bucket that a shared bucket has displaced. Writes in flight may
// still reach it.
constexpr Duration kDisplacedPause = std::chrono::seconds(10);

// Wraps `edit` so that it does nothing once the cluster is no longer the site `self`.
SiteEdit AsSite(SiteId self, std::function<void(ClusterState*)> edit) {
  return [self, edit = std::move(edit)](ClusterState* state) {
    if (state->sites.self == self) edit(state);
    return absl::OkStatus();
  };
}

}  // namespace

void SiteDuties::Poll() {
  if (core_.ring()->state().sites.is_site() && !std::exchange(runs_, true)) tasks_.Spawn(Run());
}

Task<void> SiteDuties::Run() {
  for (;;) {
    co_await SleepUntil(core_.env.executor, core_.now() + core_.options.heartbeat / 2);
    if (core_.stopped || !core_.ring()->state().sites.is_site()) break;
    if (!core_.Leads()) continue;
    barriers_.AdvancePoints();
    Begin(Duty::kEndLoading, EndLoading());
    Begin(Duty::kRemoveDrained, RemoveDrained());
    Begin(Duty::kRemoveAway, RemoveAway());
    Begin(Duty::kHandOver, HandOver());
    Begin(Duty::kDropDisplaced, DropDisplaced());
  }
  runs_ = false;
}

void SiteDuties::Begin(Duty duty, Task<absl::Status> work) {
  if (core_.ring()->state().sites.is_site() && under_way_.insert(duty).second)
    tasks_.Spawn(Finish(duty, std::move(work)));
}

Task<void> SiteDuties::Finish(Duty duty, Task<absl::Status> work) {
  const absl::Status status = co_await work;
  if (!status.ok())
    core_.env.tracer.Event(Severity::kDebug, "SiteDutyFailed", {{"why", std::string(status.message())}});
  under_way_.erase(duty);
}

// Ends the loading of each newly shared bucket whose records have all arrived. That is so once every site that supplies
// the bucket has reported a recovery point under the current site map. That map lists the bucket and this site, so the
// point covers the bucket's existing records.
Task<absl::Status> SiteDuties::EndLoading() {
  const RingPtr ring = core_.ring();
  const SiteState& sites = ring->state().sites;
  const auto has_passed = [this](SiteId site) {
    const auto link = core_.links_to.find(site);
    return link != core_.links_to.end() && link->second.theirs.at_ms > 0 && link->second.theirs.map == core_.map_digest;
  };
  std::set<BucketId> complete;
  for (const Bucket& bucket : ring->state().buckets) {
    if (bucket.role != SiteRole::kLoading) continue;
    if (std::ranges::all_of(SourcesOf(sites, *sites.map.Find(bucket.share)), has_passed)) complete.insert(bucket.id);
  }
  if (complete.empty()) co_return absl::OkStatus();
  const Completion<absl::Status> ending = core_.Edit(AsSite(sites.self, [complete](ClusterState* state) {
    for (Bucket& bucket : state->buckets) {
      if (complete.contains(bucket.id) && bucket.role == SiteRole::kLoading) bucket.role = SiteRole::kReader;
    }
  }));
  co_return co_await ending;
}

// Removes a leaving site that has shipped all its writes. A site removes itself only if it is the last one, since the
// other sites would never hear of the removal.
Task<absl::Status> SiteDuties::RemoveDrained() {
  const RingPtr ring = core_.ring();
  const SiteState& sites = ring->state().sites;
  const std::vector<const Site*> others = sites.Others();
  const auto drained = std::ranges::find(others, SitePhase::kDrained, &Site::phase);
  const bool is_last = others.empty() && sites.own().phase == SitePhase::kDrained;
  if (drained == others.end() && !is_last) co_return absl::OkStatus();
  const Completion<absl::Status> removing =
      core_.Edit(AsSite(sites.self, [id = is_last ? sites.self : (*drained)->id](ClusterState* state) {
        state->sites.map.Find(id)->phase = SitePhase::kRemoved;
      }));
  co_return co_await removing;
}

Task<absl::Status> SiteDuties::RemoveAway() {
  const auto is_away = [this](const auto& one) { return core_.now() - one.second.heard_at > core_.options.away_max; };
  const auto away = std::ranges::find_if(core_.links_to, is_away);
  if (core_.options.away_max <= Duration{0} || away == core_.links_to.end()) co_return absl::OkStatus();
  const SiteId site = away->first;
  const std::string name = away->second.view.target.site;
  const SiteId self = core_.ring()->state().sites.self;
  // The other members are asked first, because this member may be the only one that can't reach the site.
  Task<std::vector<AnswerTo<ReportCall>>> asking = core_.AskMembers(core_.Members(), ReportCall());
  std::vector<AnswerTo<ReportCall>> reports = co_await asking;
  for (AnswerTo<ReportCall>& report : reports) {
    if (report.ok() && report->Of(site).connected) co_return absl::OkStatus();
  }
  const Completion<absl::Status> removing = core_.Edit(
      AsSite(self, [site](ClusterState* state) { state->sites.map.Find(site)->phase = SitePhase::kRemoved; }));
  absl::Status removed = co_await removing;
  if (removed.ok()) core_.env.tracer.Event(Severity::kWarning, "SiteGivenUp", {{"site", name}});
  co_return removed;
}

Task<absl::Status> SiteDuties::HandOver() {
  const RingPtr ring = core_.ring();
  const SiteState& sites = ring->state().sites;
  const bool leaves = sites.own().phase == SitePhase::kLeaving;
  std::vector<Share> moving;
  std::set<SiteId> heirs;
  for (const Share& share : sites.map.shares) {
    const ShareHome home = sites.map.HomeOf(share);
    if (share.dropped || home.site != sites.self || home.next == SiteId()) continue;
    moving.push_back(share);
    heirs.insert(home.next);
  }
  if (!leaves && moving.empty()) co_return absl::OkStatus();
  // All sites must have this site's writes, not only the buckets' new home sites (the heirs). An heir may pass the home
  // on to a third site, and wouldn't ship the pops that this site has made.
  for (const Site* const other : sites.Others()) {
    if (!other->is_linked() && !heirs.contains(other->id)) continue;
    // If the map has changed, this site may have accepted writes again meanwhile, so the handover must restart.
    if (core_.ring()->state().sites.map != sites.map) co_return absl::AbortedError("the map has changed");
    const bool passed = co_await barriers_.RunFinalBarrier(other->id);
    if (!passed) co_return absl::UnavailableError("a member has yet to ship all that it has");
  }
  const Completion<absl::Status> handing = core_.Edit(AsSite(sites.self, [moving, leaves](ClusterState* state) {
    SiteState& present = state->sites;
    for (const Share& share : moving) {
      SiteSetting<ShareHome>& home = present.map.Find(share.id)->home;
      if (home == share.home) home.Set(present.self, {home.value.next, SiteId(), home.value.only_writer});
    }
    if (leaves) present.map.Find(present.self)->phase = SitePhase::kDrained;
  }));
  co_return co_await handing;
}

Task<absl::Status> SiteDuties::DropDisplaced() {
  const RingPtr ring = core_.ring();
  const SiteState& sites = ring->state().sites;
  std::erase_if(displaced_at_, [&](const auto& one) { return std::ranges::count(sites.displaced, one.first) == 0; });
  for (const BucketId id : sites.displaced) {
    MonotonicTime& checked_at = displaced_at_.try_emplace(id, core_.now()).first->second;
    // The count is exact only while all members are up and no partition moves.
    const bool are_all_there = ring->state().moves.empty() && std::ranges::all_of(core_.Members(), core_.is_alive);
    if (core_.now() < checked_at + kDisplacedPause || !are_all_there) continue;
    checked_at = core_.now();
    const Bucket* const bucket = ring->state().FindBucket(id);
    const bool is_stored = bucket != nullptr && !bucket->cache.has_value();
    absl::StatusOr<RecordCount> counted = RecordCount();
    if (is_stored) {
      const Completion<absl::StatusOr<RecordCount>> counting = core_.Count(id);
      counted = co_await counting;
    }
    if (!counted.ok()) co_return counted.status();
    if (counted->keys == 0 && counted->records > 0) continue;
    const bool drops = is_stored && counted->records == 0;
    if (!drops && bucket != nullptr)
      core_.env.tracer.Event(Severity::kWarning, "BucketDisplaced", {{"bucket", bucket->name}});
    const Completion<absl::Status> ending = core_.Edit(AsSite(sites.self, [id, drops](ClusterState* state) {
      std::erase(state->sites.displaced, id);
      if (drops && state->FindSwap(id) == nullptr)
        std::erase_if(state->buckets, [id](const Bucket& one) { return one.id == id && !one.shared(); });
    }));
    co_return co_await ending;
  }
  co_return absl::OkStatus();
}

}  // namespace henge
