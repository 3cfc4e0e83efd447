// The state that the parts of one SiteShard share. Internal to sites/shard; on the shard's loop.
#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/runtime/batch_replica.h"
#include "core/runtime/task_scope.h"
#include "replica/model/reap_books.h"
#include "sites/model/journal.h"
#include "sites/model/marks.h"
#include "sites/model/shared_records.h"
#include "sites/shard/link_pipe.h"
#include "sites/shard/site_metrics.h"
#include "sites/shard/site_shard.h"

namespace henge {

// Of a feed's shipments in memory, beyond its window.
inline constexpr size_t kPassedBytesMax = size_t{32} << 20;
// A large shipment or cut goes on where it was if the link is back within this time.
inline constexpr Duration kOutageBridgedMax = std::chrono::minutes(2);

// All that this shard has for one other site. Its tasks share it, and go on for a moment after the site is gone.
struct Feed : std::enable_shared_from_this<Feed> {
  Feed(ShardCore& core, const Site& other, size_t its_lane)
      : site(other.id), lane(its_lane), metrics(other.name), pipe(core, *this) {}

  Journal::Lanes bit() const { return Journal::BitOf(lane); }
  Marks& MarksOf(MarkKind kind) { return marks[static_cast<size_t>(kind)]; }
  // Whether a further shipment would keep the link busy, and not only wait.
  bool HasCapacity() const {
    return bytes_in_flight < pipe.window_bytes() + std::min(pipe.passed_bytes(), kPassedBytesMax);
  }

  const SiteId site;
  const size_t lane;
  bool is_gone = false;
  LinkView link = {};
  std::array<Marks, kMarkKinds> marks = {};
  // Once the sites use cuts, the marks of kOwn stand only for versioned records, and these for the typed ones.
  Marks cut_marks = {};
  std::set<PartitionId> newly_marked = {};  // there, since the CutSender has looked
  FeedMetrics metrics;

  // ---- Shipments.
  LinkPipe pipe;
  size_t bytes_in_flight = 0;
  std::map<uint64_t, MonotonicTime> first_attempts = {};  // under way, by their oldest entries
  uint64_t next_fresh = 0;                                // the entries before it had their first attempt
  MonotonicTime fresh_from = {};                          // until then new entries gather, unless the link is idle
  MonotonicTime cuts_from = {};                           // likewise
  uint64_t next_overdue = 0;
  MonotonicTime overdue_from = {};  // the next pass over the open entries begins no sooner
  MonotonicTime told_at = {};       // the other owners heard how far this one is
  std::string failure = {};
  MonotonicTime failed_at = {};
  std::optional<MonotonicTime> failing_since = {};  // without a success
  MonotonicTime cuts_since = MonotonicTime::max();  // of the oldest change that this owner is about to bring in a cut

  // ---- Walks.
  std::array<bool, kMarkKinds> walks = {};
  std::array<MonotonicTime, kMarkKinds> walk_from = {};
  MonotonicTime walked_until = {};  // a walk that others wait for counts as under way until then

  // What each other owner has said of itself lately (S11).
  struct Progress {
    Duration lag{0};
    MonotonicTime lags_until = {};
    MonotonicTime walks_until = {};
  };
  std::map<MemberId, Progress> others = {};
};
using FeedPtr = std::shared_ptr<Feed>;

// The parcels that wait for their merge. A turn takes only a few, or a burst would hold up clients and gossip.
struct ArrivalLine {
  struct Waiting {
    size_t records = 0;
    absl::AnyInvocable<void()> merge;
  };

  std::deque<Waiting> waiting;
  size_t records = 0;  // of these
  std::optional<TimerId> timer;
};

struct ShardCore : SiteShardParts {
  ShardCore(const SiteShardParts& parts, const SiteShardStart& start, RingPtr first_ring)
      : SiteShardParts(parts),
        options(start.options),
        end{start.links, env.executor},
        behind(start.behind),
        stalled(start.stalled),
        ring(std::move(first_ring)) {}

  const SiteState& sites() const { return ring->state().sites; }
  MonotonicTime now() const { return env.clock.Now(); }
  bool IsAlive(MemberId member) const { return member == self || liveness->Of(member) == Liveness::kAlive; }
  // The first living owner (S11).
  MemberId ShipperOf(PartitionId partition) const {
    const std::span<const MemberId> owners = ring->Owners(partition);
    const auto first = std::ranges::find_if(owners, [this](MemberId owner) { return IsAlive(owner); });
    return first == owners.end() ? MemberId() : *first;
  }
  // Whether records may go to the site now.
  bool IsOpen(const Feed& feed) const {
    return !stopped && !feed.is_gone && feed.link.is_up && !sites().IsPaused(feed.site);
  }
  // Null unless records are exchanged with it.
  FeedPtr FeedOf(SiteId site) const {
    const auto found = feeds.find(site);
    return found == feeds.end() ? nullptr : found->second;
  }
  BatchReplica::Place PlaceOf(PartitionId partition) const {
    return {partition, ring->Epoch(partition), books.eras.Now(partition)};
  }
  LinkHeader HeaderFor(const Feed& feed) const { return {ring->state().level, sites().self, feed.site}; }
  bool TravelsInCuts(BucketId bucket) const { return sites().uses_cuts() && IsTypedShare(ring->state(), bucket); }
  // To be called for each shipment; `failure` is empty if all of it has arrived.
  void NoteEnd(Feed& feed, const std::string& address, const std::string& failure) const;
  // These need a site (S17).
  JointEra StampOf(PartitionId partition) const {
    return ShipmentStamp(books.eras.Of(partition), sites().own().generation);
  }
  JointEra FloorOf(PartitionId partition) const {
    return ShipmentFloor(books.eras.Of(partition), sites().own().generation);
  }

  const SiteOptions options;
  const LinkEnd end;
  const std::function<void(FloorOfPartition)> behind;
  const std::function<void(SiteId, std::string)> stalled;
  RingPtr ring;  // read again after every wait
  LivenessPtr liveness = std::make_shared<const LivenessSnapshot>();
  bool stopped = false;
  Journal journal;
  ArrivalLine arrivals;
  std::map<SiteId, FeedPtr> feeds;
  SiteShardMetrics metrics;
  std::function<void()> on_work = [] {};      // there are new entries or marks
  std::function<void()> on_progress = [] {};  // some have ended
  // CutSender::Include.
  std::function<Completion<bool>(const FeedPtr&, std::vector<RecordKey>)> include_in_cut;
};

// Waits for `pause`, and then until the feed is open. False if that takes too long, or will never be.
Task<bool> AwaitOpenLink(ShardCore* core, const Feed* feed, Duration pause);

// As BatchReplica::ReadAll.
Completion<absl::StatusOr<std::vector<std::string>>> ReadRecords(ShardCore& core, PartitionId partition,
                                                                 std::vector<RecordKey> keys);

}  // namespace henge
