#include "sites/agent/link_watch.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr Duration kHeartbeatTime = std::chrono::seconds(2);
// Pause before the retry of a failed heartbeat, while the link still counts as up.
constexpr Duration kHeartbeatRetryPause = std::chrono::milliseconds(200);
constexpr int kSilentHeartbeatsMax = 3;
constexpr Duration kRefusalShownFor = std::chrono::minutes(1);
// When another site's map differs from this site's, the leading member exchanges maps at once. The other members do so
// only after this many heartbeats.
constexpr int kMapTimeout = 3;
constexpr size_t kFloorsOfHeartbeat = 64;
constexpr Duration kPointsStorePause = std::chrono::seconds(30);

struct LinkMetrics : FigureSet {
  explicit LinkMetrics(const std::string& name) : site{"site", name} {}

  FigureLabel site;
  Gauge connected{this, "henge_site_connected", "1 while the site answers this node's heartbeats.", site};
  Gauge point{this, "henge_site_recovery_point_timestamp_seconds",
              "This site has all writes that the other had acknowledged by then. 0: none is known yet.", site};
  Gauge round_trip{this, "henge_site_round_trip_milliseconds", "Of the last heartbeats.", site};
  Gauge offset{this, "henge_site_clock_offset_milliseconds", "How far its clock is from this node's, either way.",
               site};
};

struct BehindMetric : FigureSet {
  explicit BehindMetric(const std::string& name) : site{"site", name} {}

  FigureLabel site;
  Gauge behind{this, "henge_site_behind", "1 if the site, which may be this one, has started from old disks.", site};
};

void NoteExchange(Link::Exchange now, Link* link) {
  const bool has_ended = link->exchange.has_value() && link->view.recovery_point_ms > link->exchange->by_ms;
  if (has_ended) link->view.exchanged_until_ms = link->exchange->shipped_ms;
  // The pending exchange waits for the other site's clock to pass `by_ms`. If that clock has been set back, this could
  // take long, so the exchange is replaced then too.
  if (has_ended || !link->exchange.has_value() || now.by_ms < link->exchange->by_ms) link->exchange = now;
}

}  // namespace

void LinkWatch::Poll() {
  const RingPtr ring = core_.ring();
  const std::vector<const Site*> others = ring->state().sites.Others();
  if (others.empty() && core_.links_to.empty()) return;
  std::erase_if(core_.links_to, [&](const auto& one) { return std::ranges::count(others, one.first, &Site::id) == 0; });
  std::vector<SiteId> begun;
  for (const Site* const site : others) {
    const auto [place, is_new] = core_.links_to.try_emplace(site->id);
    Link& link = place->second;
    if (is_new) {
      link = {.view = {.site = site->id, .target = {}}, .address = core_.self.value() - 1, .heard_at = core_.now()};
      const auto stored = std::ranges::find(stored_, site->id, &RecoveryPoint::site);
      if (stored != stored_.end()) link.view.recovery_point_ms = stored->at_ms;
      link.is_point_trusted = core_.is_start_checked;
      begun.push_back(site->id);
    }
    Aim(link);
  }
  TellShards();
  for (const SiteId site : begun) tasks_.Spawn(Watch(site));
}

void LinkWatch::Aim(Link& link) const {
  const RingPtr ring = core_.ring();
  const Site* const site = ring->state().sites.map.Find(link.view.site);
  if (site != nullptr)
    link.view.target = {site->name, site->addresses.value[link.address % site->addresses.value.size()]};
}

void LinkWatch::TellShards() {
  std::vector<LinkView> views;
  views.reserve(core_.links_to.size());
  for (const auto& [site, link] : core_.links_to) views.push_back(link.view);
  for (int i = 0; i < core_.shards; ++i)
    core_.on_shard(i, [views](SiteShard& shard) mutable { shard.UpdateLinks(std::move(views)); });
}

Task<void> LinkWatch::Watch(SiteId site) {
  for (int different_maps = 0; !core_.stopped && core_.links_to.contains(site);) {
    const MonotonicTime sent = core_.now();
    const int64_t shipped_ms = core_.links_to.at(site).ours.at_ms;
    const auto asking = core_.AskSite(site, Heartbeat(), kHeartbeatTime);
    const AnswerTo<Heartbeat> reply = co_await asking;
    if (!core_.links_to.contains(site)) break;
    Link& link = core_.links_to.at(site);
    reply.ok() ? NoteAnswer(link, *reply, core_.now() - sent) : NoteFailure(link, reply.status());
    if (reply.ok()) NoteExchange({shipped_ms, reply->now_ms}, &link);
    TellShards();
    const MonotonicTime next =
        !reply.ok() && link.view.is_up ? core_.now() + kHeartbeatRetryPause : sent + core_.options.heartbeat;
    different_maps = reply.ok() && !link.view.same_map ? different_maps + 1 : 0;
    if (absl::IsPermissionDenied(reply.status())) co_await Leave();
    if (different_maps >= (core_.Leads() ? 1 : kMapTimeout)) co_await ExchangeMaps(site);
    co_await SleepUntil(core_.env.executor, next);
  }
}

void LinkWatch::NoteAnswer(Link& link, const Heartbeat::Reply& reply, Duration round_trip) {
  LinkView& view = link.view;
  if (!std::exchange(view.is_up, true)) {
    view.up_since = core_.now();
    view.round_trip = round_trip;
    core_.env.tracer.Event(Severity::kInfo, "SiteConnected", {{"site", view.target.site}});
  }
  // A heartbeat that was delayed in a queue says little about the round trip, and nothing about the clock offset.
  const bool is_prompt = round_trip <= view.round_trip * 3 / 2;
  view.round_trip = round_trip < view.round_trip ? round_trip : view.round_trip + (round_trip - view.round_trip) / 8;
  const int64_t half_ms = std::chrono::duration_cast<std::chrono::milliseconds>(round_trip).count() / 2;
  if (is_prompt) link.clock_offset_ms = reply.now_ms - (core_.WallMs() - half_ms);
  link.heard_at = core_.now();
  link.error.clear();
  view.same_map = reply.map == core_.map_digest;
  view.hindrance = reply.hindrance;
  link.theirs = reply.point;
  // After all members of this site have restarted, their disks may be outdated. A recovery point is then trusted only
  // if the other site computed it under the site map that records this restart, because only then has it first compared
  // all records (S40).
  if (!link.is_point_trusted && core_.is_start_checked)
    link.is_point_trusted = reply.point.map == core_.ring()->state().sites.map.Digest();
  if (link.is_point_trusted)
    view.recovery_point_ms = LaterPoint(view.recovery_point_ms, reply.point.at_ms, reply.now_ms);
  if (core_.now() >= stored_at_ + kPointsStorePause) StorePoints();
  for (const FloorOfPartition& floor : reply.floors) CheckBehind(floor);
}

void LinkWatch::NoteFailure(Link& link, const absl::Status& why) {
  link.error = std::string(why.message());
  if (why == LeftClusterError()) {
    link.error = link.refusal = absl::StrCat("through ", link.view.target.address, ": ", why.message());
    link.refusal_shown_until = core_.now() + kRefusalShownFor;
  }
  ++link.address;
  Aim(link);
  if (!link.view.is_up || core_.now() < link.heard_at + kSilentHeartbeatsMax * core_.options.heartbeat) return;
  link.view.is_up = false;
  link.view.same_map = false;
  link.view.hindrance.clear();
  core_.env.tracer.Event(Severity::kWarning, "SiteAway", {{"site", link.view.target.site}, {"why", link.error}});
  // The site may be lost for good, and its recovery point is then the only evidence of which writes are missing.
  StorePoints();
}

void LinkWatch::LeaveAddress(SiteId site, const std::string& address) {
  const auto found = core_.links_to.find(site);
  if (found == core_.links_to.end() || found->second.view.target.address != address) return;
  Link& link = found->second;
  if (core_.said.MaySay("stalled", core_.now())) {
    core_.env.tracer.Event(Severity::kWarning, "SiteAddressLeft",
                           {{"site", link.view.target.site}, {"address", address}});
  }
  ++link.address;
  Aim(link);
  TellShards();
}

void LinkWatch::StorePoints() {
  if (core_.links_to.empty()) return;
  stored_at_ = core_.now();
  stored_.clear();
  for (const auto& [site, link] : core_.links_to) stored_.push_back({site, link.view.recovery_point_ms});
  // An error can be ignored: it means that the store has failed, and the node then stops (P36).
  core_.store.CommitMeta(kRecoveryPointsNote, EncodeFields(stored_), core_.env.executor, [](const absl::Status&) {});
}

// A member that is only suspected counts as up, as it does for the reaping of local buckets. The caller judges its own
// link to this site.
std::string LinkWatch::HindranceFor(SiteId caller) const {
  const RingPtr ring = core_.ring();
  const ClusterState& state = ring->state();
  for (const MemberId member : core_.Members()) {
    if (core_.is_dead(member)) return absl::StrCat(state.NameOf(member), " is down or does not answer");
  }
  if (!state.moves.empty()) return "partitions are moving";
  for (const auto& [site, link] : core_.links_to) {
    const std::string& name = link.view.target.site;
    if (state.sites.IsPaused(site)) return absl::StrCat("the link to ", name, " is paused");
    if (site == caller) continue;
    if (core_.now() - link.heard_at > kLinkLagMax) return absl::StrCat(name, " is away");
    if (link.view.is_up && link.view.Lags(core_.now(), core_.WallMs()))
      return absl::StrCat("the link to ", name, " lags");
  }
  return "";
}

Heartbeat::Reply LinkWatch::Answer(SiteId caller) {
  Heartbeat::Reply reply{.map = core_.map_digest, .now_ms = core_.WallMs(), .point = {}, .floors = {}};
  if (const auto link = core_.links_to.find(caller); link != core_.links_to.end()) reply.point = link->second.ours;
  if (core_.ring()->state().sites.level >= kLevelOfSiteReports) reply.hindrance = HindranceFor(caller);
  const uint32_t added = core_.ring()->state().sites.own().generation;
  uint32_t& next = next_floor_[caller];
  for (int checked = 0; checked < kPartitionCount && reply.floors.size() < kFloorsOfHeartbeat; ++checked) {
    const PartitionId partition(static_cast<uint16_t>(next++ % kPartitionCount));
    if (const JointEra floor = ShipmentFloor(core_.eras(partition), added); floor != JointEra())
      reply.floors.push_back({partition, floor});
  }
  return reply;
}

// ---- The map ----

Task<void> LinkWatch::ExchangeMaps(SiteId site) {
  const auto asking = core_.AskSite(site, MapExchange{core_.ring()->state().sites.map});
  AnswerTo<MapExchange> reply = co_await asking;
  absl::Status status = reply.status();
  if (reply.ok()) {
    const Completion<absl::Status> joining = core_.JoinMap(std::move(reply->map));
    status = co_await joining;
  }
  if (status.ok() || !core_.said.MaySay("exchange", core_.now())) co_return;
  core_.env.tracer.Event(
      Severity::kWarning, "SiteMapNotJoined",
      {{"site", core_.ring()->state().sites.map.NameOf(site)}, {"why", std::string(status.message())}});
}

// Records in this site's own map that the site was removed. If that fails, the next heartbeat retries.
Task<void> LinkWatch::Leave() {
  const Completion<absl::Status> leaving = core_.Edit([self = core_.ring()->state().sites.self](ClusterState* state) {
    if (state->sites.is_site() && state->sites.self == self) state->sites.map.Find(self)->phase = SitePhase::kRemoved;
    return absl::OkStatus();
  });
  [[maybe_unused]] const absl::Status left = co_await leaving;
}

// ---- Old disks ----

void LinkWatch::CheckBehind(const FloorOfPartition& floor) {
  const RingPtr ring = core_.ring();
  const SiteState& sites = ring->state().sites;
  if (asks_for_stamps_ || !sites.is_site() || sites.own().behind) return;
  if (ShipmentStamp(core_.eras(floor.partition), sites.own().generation) < floor.floor)
    tasks_.Spawn(AskForStamps(floor));
}

// Flags this site as behind (started from outdated disks) if the joint era of every member lies below `floor`. The
// joint era counts the rounds of tombstone collection across all sites, and every member had reached `floor` before any
// site stored it. If one member still has that era, only some disks are outdated, and they catch up from the others
// (P24).
Task<void> LinkWatch::AskForStamps(FloorOfPartition floor) {
  asks_for_stamps_ = true;
  const SiteId self = core_.ring()->state().sites.self;
  Task<std::vector<AnswerTo<StampCall>>> asking = core_.AskMembers(core_.Members(), StampCall{floor.partition});
  const std::vector<AnswerTo<StampCall>> stamps = co_await asking;
  if (std::ranges::all_of(stamps,
                          [&](const AnswerTo<StampCall>& stamp) { return stamp.ok() && *stamp < floor.floor; })) {
    const Completion<absl::Status> noting = core_.Edit([self](ClusterState* state) {
      if (state->sites.is_site() && state->sites.self == self) state->sites.map.Find(self)->behind = true;
      return absl::OkStatus();
    });
    [[maybe_unused]] const absl::Status noted = co_await noting;  // The next heartbeat retries a failure.
  }
  co_await SleepUntil(core_.env.executor, core_.now() + core_.options.heartbeat);
  asks_for_stamps_ = false;
}

void LinkWatch::AddMetrics(FigureList* list) const {
  for (const auto& [site, link] : core_.links_to) {
    LinkMetrics metrics(link.view.target.site);
    metrics.connected = link.view.is_up ? 1 : 0;
    metrics.point = static_cast<uint64_t>(link.view.recovery_point_ms / 1000);
    metrics.round_trip =
        static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(link.view.round_trip).count());
    metrics.offset = static_cast<uint64_t>(std::abs(link.clock_offset_ms));
    list->Add(metrics);
  }
  const RingPtr ring = core_.ring();
  for (const Site& site : ring->state().sites.map.sites) {
    if (site.is_removed()) continue;
    BehindMetric metric(site.name);
    metric.behind = site.behind ? 1 : 0;
    list->Add(metric);
  }
}

}  // namespace henge
