// The state that the parts of one SiteShard share. Internal to sites/shard; on the shard's loop.
#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "core/model/reaping/reap_books.h"
#include "core/model/sites/journal.h"
#include "core/model/sites/marks.h"
#include "core/runtime/batch_replica.h"
#include "core/runtime/task_scope.h"
#include "sites/shard/site_metrics.h"
#include "sites/shard/site_shard.h"

namespace henge {

inline constexpr size_t kWindowBytesMin = size_t{64} << 10;
inline constexpr size_t kWindowBytesMax = size_t{8} << 20;

// All that this shard has for one other site. Its tasks share it, and go on for a moment after the site is gone.
struct Feed {
  Feed(const Site& other, size_t its_lane) : site(other.id), lane(its_lane), metrics(other.name) {}

  Journal::Lanes bit() const { return Journal::BitOf(lane); }
  Marks& MarksOf(MarkKind kind) { return marks[static_cast<size_t>(kind)]; }

  const SiteId site;
  const size_t lane;
  bool is_gone = false;
  LinkView link = {};
  std::array<Marks, kMarkKinds> marks = {};
  FeedMetrics metrics;

  // ---- Shipments.
  size_t window_bytes = size_t{512} << 10;
  size_t bytes_in_flight = 0;
  std::map<uint64_t, MonotonicTime> first_attempts = {};  // under way, by their oldest entries
  uint64_t next_fresh = 0;                                // the entries before it had their first attempt
  MonotonicTime fresh_from = {};                          // until then new entries gather, unless the link is idle
  uint64_t next_overdue = 0;
  MonotonicTime overdue_from = {};  // the next pass over the open entries begins no sooner
  MonotonicTime told_at = {};       // the other owners heard how far this one is
  std::string failure = {};
  MonotonicTime failed_at = {};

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
  RingPtr ring;  // read again after every wait
  LivenessPtr liveness = std::make_shared<const LivenessSnapshot>();
  bool stopped = false;
  Journal journal;
  ArrivalLine arrivals;
  std::map<SiteId, FeedPtr> feeds;
  SiteShardMetrics metrics;
  std::function<void()> on_work = [] {};      // there are new entries or marks
  std::function<void()> on_progress = [] {};  // some have ended
};

// The record's name at this site. None if its bucket is dropped or not known yet, or if it can't be a record's.
std::optional<RecordKey> LocalName(const ClusterState& state, PartitionId partition, const SharedRecord& record);

// As BatchReplica::ReadAll.
Completion<absl::StatusOr<std::vector<std::string>>> ReadRecords(ShardCore& core, PartitionId partition,
                                                                 std::vector<RecordKey> keys);

}  // namespace henge
