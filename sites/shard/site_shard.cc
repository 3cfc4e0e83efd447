#include "sites/shard/site_shard.h"

#include <algorithm>
#include <utility>

#include "core/model/ring/shared_buckets.h"
#include "core/model/trees/recovery.h"
#include "replica/reaping/reaper.h"
#include "replica/replica.h"
#include "sites/shard/arrivals.h"
#include "sites/shard/barrier_waits.h"
#include "sites/shard/cut_sender.h"
#include "sites/shard/joint_rounds.h"
#include "sites/shard/shipper.h"
#include "sites/shard/walker.h"

namespace henge {
namespace {

constexpr Duration kStorePause = std::chrono::seconds(1);
constexpr Duration kFeedFailureShownFor = std::chrono::seconds(10);

bool HasMarks(const Feed& feed) { return !std::ranges::all_of(feed.marks, &Marks::empty) || !feed.cut_marks.empty(); }

}  // namespace

struct SiteShard::Parts {
  Parts(const SiteShardParts& parts, SiteShardStart& start, RingPtr ring)
      : core(parts, start, std::move(ring)), keeper(core, std::move(start.stored)) {}
  ~Parts() {
    if (timer.has_value()) core.env.executor.Cancel(*timer);
    if (core.arrivals.timer.has_value()) core.env.executor.Cancel(*core.arrivals.timer);
  }
  Parts(const Parts&) = delete;
  Parts& operator=(const Parts&) = delete;

  // Schedules a tick. Ticks run only while there is work, so an idle shard has no timer.
  void TickSoon() { TickBy(core.now() + core.options.ship_pause); }
  // The pause lies between two shipments, so a change that follows none leaves at once.
  void TickForChanges() { TickBy(std::max(core.now(), changes_from)); }
  void TickBy(MonotonicTime when) {
    if (timer.has_value() && tick_at <= when) return;
    if (timer.has_value()) core.env.executor.Cancel(*timer);
    tick_at = when;
    timer = core.env.executor.RunAt(when, [this] { Tick(); });
  }
  void Tick();
  void FollowLinks();
  CutSender& CutsFor(const FeedPtr& feed) {
    return cuts.try_emplace(feed, core, keeper, shipper, copies, feed).first->second;
  }
  void EndTenuresOfNewHomes(const ClusterState& before);

  ShardCore core;
  JournalKeeper keeper;
  Shipper shipper{core};
  GaplessCopies copies{core};
  std::map<FeedPtr, CutSender> cuts;
  Walker walker{core, keeper};
  BarrierWaits barriers{core, keeper};
  JointPart joint_part{core};
  JointRounds joint_rounds{core, keeper, joint_part};
  std::vector<LinkView> links;
  std::optional<TimerId> timer;
  MonotonicTime tick_at;       // When `timer` is due.
  uint64_t journal_end = 0;    // The end of the journal at the last tick.
  MonotonicTime changes_from;  // A new change brings no tick before this time.
  MonotonicTime stored_at;
  TaskScope arriving_cuts;
};

void SiteShard::Parts::Tick() {
  timer.reset();
  if (std::exchange(journal_end, core.journal.end()) != core.journal.end()) {
    changes_from = core.now() + core.options.ship_pause;
  }
  bool has_work = false;
  for (const auto& [site, feed] : core.feeds) {
    if (!core.IsOpen(*feed) || (core.journal.CountOpen(feed->lane) == 0 && !HasMarks(*feed))) continue;
    has_work = true;
    walker.Walk(feed);
    if (core.sites().uses_cuts()) CutsFor(feed).Send();
    shipper.Ship(feed);
  }
  if (core.now() >= stored_at + kStorePause) {
    stored_at = core.now();
    keeper.Store();
  }
  if (has_work) return TickSoon();
  if (!core.stopped && keeper.has_work()) TickBy(core.now() + kStorePause);
}

void SiteShard::Parts::FollowLinks() {
  for (auto at = cuts.begin(); at != cuts.end();)
    at = at->first->is_gone && at->second.Close() ? cuts.erase(at) : std::next(at);
  int64_t heard_until_ms = INT64_MAX;
  int64_t exchanged_until_ms = INT64_MAX;
  for (const Site* const site : core.sites().Others()) {
    const auto view = std::ranges::find(links, site->id, &LinkView::site);
    const FeedPtr feed = core.FeedOf(site->id);
    if (feed == nullptr) continue;
    if (view != links.end()) feed->link = *view;
    heard_until_ms = std::min(heard_until_ms, feed->link.recovery_point_ms);
    exchanged_until_ms = std::min(exchanged_until_ms, feed->link.exchanged_until_ms);
    if (core.IsOpen(*feed) && (core.journal.CountOpen(feed->lane) > 0 || HasMarks(*feed))) TickSoon();
  }
  core.books.sites_heard_until_ms = heard_until_ms;
  core.books.sites_exchanged_until_ms = exchanged_until_ms;
}

// Makes the sequencers reload their keys in the buckets that have finished loading from another site, or whose home
// this site has become. A sequencer's own replica may have missed records that a majority has stored (S24).
void SiteShard::Parts::EndTenuresOfNewHomes(const ClusterState& before) {
  for (const Bucket& bucket : core.ring->state().buckets) {
    const Bucket* const former = bucket.typed && bucket.shared() ? before.FindBucket(bucket.id) : nullptr;
    if (former == nullptr || !former->shared() || former->role == bucket.role) continue;
    if (former->role != SiteRole::kLoading && (IsHome(former->role) || !IsHome(bucket.role))) continue;
    for (uint32_t p = core.shard; p < kPartitionCount; p += core.shards) {
      const PartitionId partition(static_cast<uint16_t>(p));
      if (bucket.tablets.Uses(partition)) core.end_tenure(partition);
    }
  }
}

SiteShard::SiteShard(SiteShardParts parts, SiteShardStart start, RingPtr ring)
    : parts_(std::make_unique<Parts>(parts, start, std::move(ring))) {
  parts.replica.OnCommit([this](std::span<CommitItem> items) {
    parts_->keeper.OnCommit(items);
    parts_->copies.OnCommit(items);
  });
  parts_->core.include_in_cut = [this](const FeedPtr& feed, std::vector<RecordKey> keys) {
    return parts_->CutsFor(feed).Include(std::move(keys));
  };
  parts.reaper.ReapSharedWith(&parts_->joint_rounds);
  parts.reap_member.FlushWith(std::bind_front(&BarrierWaits::HasPassed, &parts_->barriers));
  parts_->core.on_work = [this] { parts_->TickSoon(); };
  parts_->core.on_changes = [this] { parts_->TickForChanges(); };
  parts_->core.on_progress = [this] { parts_->barriers.Poll(); };
}

SiteShard::~SiteShard() = default;

void SiteShard::Start() {
  parts_->keeper.FollowRing();
  // Lost records must be compared with the other sites. The previous process may have ended after it recorded a loss,
  // but before it stored which segments to compare.
  std::vector<PartitionId> recovering = parts_->core.recovery.Partitions();
  std::erase_if(recovering, [this](PartitionId partition) { return !parts_->core.recovery.IsRecovering(partition); });
  parts_->keeper.NoteRecovering(recovering);
  parts_->FollowLinks();
  if (parts_->keeper.has_work()) parts_->TickSoon();
}

void SiteShard::Stop() { parts_->core.stopped = true; }

void SiteShard::UpdateRing(RingPtr ring) {
  const RingPtr before = std::exchange(parts_->core.ring, std::move(ring));
  parts_->keeper.FollowRing();
  parts_->FollowLinks();
  parts_->EndTenuresOfNewHomes(before->state());
}

void SiteShard::UpdateLiveness(LivenessPtr liveness) { parts_->core.liveness = std::move(liveness); }

void SiteShard::UpdateLinks(std::vector<LinkView> links) {
  parts_->links = std::move(links);
  parts_->FollowLinks();
  parts_->keeper.CheckIfDue();
}

void SiteShard::NoteRecovering(const std::vector<PartitionId>& partitions) {
  parts_->keeper.NoteRecovering(partitions);
}

void SiteShard::Take(Delivery delivery, Done<Shipment::Reply> done) {
  TakeDelivery(parts_->core, std::move(delivery), std::move(done));
}

void SiteShard::Take(const MissedParcels& missed) {
  for (const PartitionId partition : missed.partitions) parts_->core.end_tenure(partition);
}

void SiteShard::Take(MemberId from, const Receipt& receipt) { parts_->shipper.Take(from, receipt); }

void SiteShard::Take(MemberId from, const StagingNews& news) {
  if (const FeedPtr feed = parts_->core.FeedOf(news.site); feed != nullptr) parts_->CutsFor(feed).Take(from, news);
}

void SiteShard::Take(const CheckCall& check) { parts_->keeper.BeginCheck(check.site); }

void SiteShard::Take(JointCall call, Done<JointCall::Reply> done) {
  parts_->joint_part.Take(std::move(call), std::move(done));
}

void SiteShard::Take(BarrierCall call, Done<BarrierCall::Reply> done) {
  parts_->barriers.Take(std::move(call), std::move(done));
}

RootCall::Reply SiteShard::Take(const RootCall& call) const { return parts_->copies.Answer(call); }

void SiteShard::Take(CutPart part, Done<CutPart::End> done) {
  parts_->arriving_cuts.Spawn(TakeCutPart(&parts_->core, std::move(part), std::move(done)));
}

std::vector<MemberId> SiteShard::HintTargets() const { return parts_->core.hint_targets(); }

MemberBacklog SiteShard::Report() {
  ShardCore& core = parts_->core;
  MemberBacklog report{.journal_bytes = core.journal.bytes(),
                       .journal_bytes_max = parts_->keeper.bytes_max(),
                       .reaping_waits_for = parts_->joint_rounds.WaitsFor()};
  const MonotonicTime now = core.now();
  for (const auto& [site, feed] : core.feeds) {
    const Journal::Entry* const entry = core.journal.Find(core.journal.OldestOpen(feed->lane));
    const MonotonicTime oldest =
        std::min({entry == nullptr ? now : entry->at, feed->MarksOf(MarkKind::kOwn).Oldest().value_or(now),
                  feed->cut_marks.Oldest().value_or(now)});
    const FeedMetrics& metrics = feed->metrics;
    FeedReport& out = report.Of(site);
    out = {.site = site,
           .lag_ms = static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(now - oldest).count()),
           .entries = core.journal.CountOpen(feed->lane),
           .shipped_records = metrics.shipped_records,
           .shipped_bytes = metrics.shipped_bytes,
           .walked_records = metrics.walked,
           .check_shipped = metrics.check_shipped,
           .failure = now < feed->failed_at + kFeedFailureShownFor ? feed->failure : ""};
    for (const Marks& marks : feed->marks) out.marked_segments += marks.CountSegments();
    out.marked_segments += feed->cut_marks.CountSegments();
  }
  return report;
}

const Journal& SiteShard::journal() const { return parts_->core.journal; }

void SiteShard::AddMetrics(FigureList* list) {
  ShardCore& core = parts_->core;
  if (!core.sites().is_site()) return;
  const MemberBacklog report = Report();
  core.metrics.journal_bytes = report.journal_bytes;
  core.metrics.journal_limit = report.journal_bytes_max;
  list->Add(core.metrics);
  for (const FeedReport& feed : report.feeds) {
    FeedMetrics& metrics = core.FeedOf(feed.site)->metrics;
    metrics.lag = feed.lag_ms / 1000;
    metrics.entries = feed.entries;
    metrics.marks = feed.marked_segments;
    list->Add(metrics);
  }
}

}  // namespace henge
