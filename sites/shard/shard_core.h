// The state that the parts of one SiteShard share. Internal to sites/shard; used only on the shard's loop.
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

// Maximum size of the shipments that have fully crossed the link to one site and await their answers. They are kept in
// memory, but don't count against the link's window.
inline constexpr size_t kPassedBytesMax = size_t{32} << 20;
// A large shipment or cut resumes where it stopped if the link is back within this time.
inline constexpr Duration kOutageBridgedMax = std::chrono::minutes(2);

// This shard's state for one other site. The shard's tasks share its ownership, and may run briefly after the site is
// gone.
struct Feed : std::enable_shared_from_this<Feed> {
  Feed(ShardCore& core, const Site& other, size_t its_lane)
      : site(other.id), lane(its_lane), metrics(other.name), pipe(core, *this) {}

  Journal::Lanes bit() const { return Journal::BitOf(lane); }
  Marks& MarksOf(MarkKind kind) { return marks[static_cast<size_t>(kind)]; }
  // Returns true if a further shipment would use the link rather than just wait for it.
  bool HasCapacity() const {
    return bytes_in_flight < pipe.window_bytes() + std::min(pipe.passed_bytes(), kPassedBytesMax);
  }

  const SiteId site;
  const size_t lane;
  bool is_gone = false;
  LinkView link = {};
  std::array<Marks, kMarkKinds> marks = {};
  // The segments whose typed records the other site may lack, once the sites ship typed records in consistent cuts. The
  // kOwn element of `marks` then covers only the records of versioned buckets.
  Marks cut_marks = {};
  std::set<PartitionId> newly_marked = {};  // The partitions added to `cut_marks` since the CutSender last polled.
  FeedMetrics metrics;

  // ---- Shipments.
  LinkPipe pipe;
  size_t bytes_in_flight = 0;
  // The shipments in flight that carry journal entries for the first time. For each, the number and the time of its
  // oldest entry.
  std::map<uint64_t, MonotonicTime> first_attempts = {};
  uint64_t next_fresh = 0;  // All journal entries before this number have been sent at least once.
  // New journal entries are collected until this time and then shipped together, if the link is busy.
  MonotonicTime fresh_from = {};
  MonotonicTime cuts_from = {};  // The same as `fresh_from`, for cuts.
  uint64_t next_overdue = 0;
  MonotonicTime overdue_from = {};  // The next search for overdue journal entries starts no sooner than this.
  MonotonicTime told_at = {};       // When the other owners were last told this owner's progress.
  std::string failure = {};
  MonotonicTime failed_at = {};
  std::optional<MonotonicTime> failing_since = {};  // When the current series of failures began.
  // The time of the oldest change that this owner is shipping, or is about to ship, in a consistent cut of its
  // partition.
  MonotonicTime cuts_since = MonotonicTime::max();

  // ---- Walks: the comparisons of marked segments with the other site.
  std::array<bool, kMarkKinds> walks = {};
  std::array<MonotonicTime, kMarkKinds> walk_from = {};
  // Until this time, this owner reports that it is comparing segments, so that the other owners wait.
  MonotonicTime walked_until = {};

  // How far another owner has got with shipping to the same site, as its recent Receipt messages have reported (S11).
  struct Progress {
    Duration lag{0};
    MonotonicTime lags_until = {};
    MonotonicTime walks_until = {};
  };
  std::map<MemberId, Progress> others = {};
};
using FeedPtr = std::shared_ptr<Feed>;

// The queue of records from other sites that wait to be merged. Each loop iteration merges only a few, since a burst
// would hold up clients and gossip.
struct ArrivalLine {
  struct Waiting {
    size_t records = 0;
    absl::AnyInvocable<void()> merge;
  };

  std::deque<Waiting> waiting;
  size_t records = 0;  // The number of records in `waiting`.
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
  // Returns the owner that ships the partition's changes: its first live owner (S11).
  MemberId ShipperOf(PartitionId partition) const {
    const std::span<const MemberId> owners = ring->Owners(partition);
    const auto first = std::ranges::find_if(owners, [this](MemberId owner) { return IsAlive(owner); });
    return first == owners.end() ? MemberId() : *first;
  }
  // Returns true if records may be sent to the feed's site now.
  bool IsOpen(const Feed& feed) const {
    return !stopped && !feed.is_gone && feed.link.is_up && !sites().IsPaused(feed.site);
  }
  // Returns this shard's state for shipping to `site`, or null if no records are exchanged with that site.
  FeedPtr FeedOf(SiteId site) const {
    const auto found = feeds.find(site);
    return found == feeds.end() ? nullptr : found->second;
  }
  BatchReplica::Place PlaceOf(PartitionId partition) const {
    return {partition, ring->Epoch(partition), books.eras.Now(partition)};
  }
  LinkHeader HeaderFor(const Feed& feed) const { return {ring->state().level, sites().self, feed.site}; }
  bool TravelsInCuts(BucketId bucket) const { return sites().uses_cuts() && IsTypedShare(ring->state(), bucket); }
  // Records the outcome of a shipment to `address`. Call it for each shipment; `failure` is empty if all of it has
  // arrived.
  void NoteEnd(Feed& feed, const std::string& address, const std::string& failure) const;
  // Both results number the rounds of tombstone collection by all sites. StampOf() returns the round with which
  // outgoing records are labelled. FloorOf() returns the oldest label that arriving records may have (S17). The cluster
  // must be a site.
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
  RingPtr ring;  // May change during any wait, so coroutines must read it again afterwards.
  LivenessPtr liveness = std::make_shared<const LivenessSnapshot>();
  bool stopped = false;
  Journal journal;
  ArrivalLine arrivals;
  std::map<SiteId, FeedPtr> feeds;
  SiteShardMetrics metrics;
  std::function<void()> on_changes = [] {};   // Runs when a write has added journal entries.
  std::function<void()> on_work = [] {};      // Runs when anything else is to be shipped or stored.
  std::function<void()> on_progress = [] {};  // Runs when changes no longer wait to be shipped.
  // Calls Include() on the CutSender for the given site's Feed.
  std::function<Completion<bool>(const FeedPtr&, std::vector<RecordKey>)> include_in_cut;
};

// Waits for `pause`, and then until records may be sent to the site of `feed`. Returns false after kOutageBridgedMax,
// or if the site is gone or the shard has stopped.
Task<bool> AwaitOpenLink(ShardCore* core, const Feed* feed, Duration pause);

// Reads `keys` from this node's replica, as BatchReplica::ReadAll does.
Completion<absl::StatusOr<std::vector<std::string>>> ReadRecords(ShardCore& core, PartitionId partition,
                                                                 std::vector<RecordKey> keys);

}  // namespace henge
