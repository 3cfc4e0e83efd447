// SplitDriver decides when a tablet (a range of hash slots in one partition) should split in two, and carries the split
// out (docs/internals/design/0078-splits.md).
//
// Owned by the node; runs on the control loop. The first owner of a tablet watches the tablet's size, and leads its
// split. The first member of the cluster watches whether a bucket has too few tablets to load all nodes evenly. While
// no bucket has tablets, the driver runs no timer.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "coordinator/swaps/large_tablets.h"
#include "coordinator/swaps/split_status.h"
#include "coordinator/swaps/swap_parts.h"
#include "core/base/figures.h"
#include "core/model/tablets/tablet_balance.h"
#include "core/runtime/task_scope.h"

namespace henge {

struct SplitOptions {
  uint64_t tablet_bytes_max = uint64_t{2} << 30;  // Maximum size of a tablet's records, before compression.
  bool follows_cluster = true;  // If false, tablets split only because of their size, and not to even out the load.
};

struct SplitMetrics : FigureSet {
  Counter completed{this, "henge_tablet_splits_total", "Splits of tablets that this node has led to their end."};
  Counter cancelled{this, "henge_tablet_splits_cancelled_total",
                    "Splits that this node has cancelled for lack of disk space."};
};

class SplitDriver {
 public:
  // `shards` is this node's number of shards, and `bytes_of` measures this node's store.
  SplitDriver(SwapParts parts, SplitOptions options, int shards, LargeTablets::BytesFn bytes_of)
      : parts_(std::move(parts)),
        follows_cluster_(options.follows_cluster),
        shards_(shards),
        large_(parts_, options.tablet_bytes_max, std::move(bytes_of)) {}

  // Starts the tasks that the cluster state calls for. Call it for the first state and for each new one.
  void Look();
  void Stop() { parts_.stopped = true; }

  // Returns the status of the split that this node leads, or else of the split that it waits to start.
  std::optional<SplitStatus> status() const { return led_.has_value() ? led_ : wanted_; }
  // Returns the oversized slots in the tablets of which this node is the first owner.
  std::vector<LargeSlot> LargeSlots() const;
  const SplitMetrics& metrics() const { return metrics_; }

 private:
  struct Candidate {
    BucketId bucket;
    Tablet tablet;
    SplitGoal goal;
    uint16_t middle = 0;  // The slot at which to split, as in TabletSplit::middle.
  };

  Task<void> Watch();
  // Starts a split if a tablet needs one.
  Task<void> CheckTablets(RingPtr ring);
  bool WatchesBalance(const ClusterState& state) const;
  // Asks the members for their numbers of shards, once for each version of the cluster state.
  Task<absl::Status> LearnShards(RingPtr ring);
  std::vector<Candidate> FindTooLarge() const;
  const std::vector<Candidate>& FindTooCoarse(const ClusterState& state);
  // Starts the split of the first candidate that can split. If `ready` is an error, it starts no split, and status()
  // reports the error as what the first candidate waits for.
  Task<void> BeginOneOf(RingPtr ring, std::vector<Candidate> candidates, absl::Status ready);
  Task<absl::Status> Begin(RingPtr ring, Candidate candidate);
  Task<absl::Status> CheckCapacity(RingPtr ring, TabletSplit split, bool needs_disk) const;
  // Returns a bucket of the split in progress if this node leads that split, or else null.
  const Bucket* ToSplit(const Ring& ring) const;
  Task<void> Lead();
  Task<void> EndIfLeft(TabletSplit paused);

  SwapParts parts_;
  const bool follows_cluster_;
  ShardCounts shards_;
  StateVersion shards_in_;  // The state version for which all members have reported their shards.
  LargeTablets large_;
  SplitMetrics metrics_;
  bool watches_ = false;
  bool leads_ = false;
  std::optional<SplitStatus> led_;
  std::optional<SplitStatus> wanted_;
  // The tablets that should split to even out the nodes' load, as computed for the cluster state of version
  // `coarse_in_`.
  std::vector<Candidate> coarse_;
  StateVersion coarse_in_;
  std::optional<Candidate> begun_;  // The last split that this node has started.
  std::set<uint64_t> watched_pauses_;
  TaskScope tasks_;  // Declared last, so that its coroutines are destroyed before the members that they use.
};

}  // namespace henge
