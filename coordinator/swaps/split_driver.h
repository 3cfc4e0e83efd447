// Begins the splits of tablets, and leads them (docs/internals/design/0078-splits.md).
//
// Owned by the node; runs on the control loop. The first owner of a tablet watches its size, and leads its split. The
// first member of the cluster watches whether tablets are too coarse. Without tablets there is no timer.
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
  uint64_t tablet_bytes_max = uint64_t{2} << 30;  // of its records, before compression
  bool follows_cluster = true;                    // false: only its size makes a tablet split
};

struct SplitMetrics : FigureSet {
  Counter completed{this, "henge_tablet_splits_total", "Splits of tablets that this node has led to their end."};
  Counter cancelled{this, "henge_tablet_splits_cancelled_total",
                    "Splits that this node has cancelled for lack of disk space."};
};

class SplitDriver {
 public:
  // `shards` and `bytes_of` are about this node.
  SplitDriver(SwapParts parts, SplitOptions options, int shards, LargeTablets::BytesFn bytes_of)
      : parts_(std::move(parts)),
        follows_cluster_(options.follows_cluster),
        shards_(shards),
        large_(parts_, options.tablet_bytes_max, std::move(bytes_of)) {}

  // To be called with each new state, and with the first.
  void Look();
  void Stop() { parts_.stopped = true; }

  // Of the split that this node leads, or else of the one that it wants to begin.
  std::optional<SplitStatus> status() const { return led_.has_value() ? led_ : wanted_; }
  // Returns those in the tablets of which this node is the first owner.
  std::vector<LargeSlot> LargeSlots() const;
  const SplitMetrics& metrics() const { return metrics_; }

 private:
  struct Candidate {
    BucketId bucket;
    Tablet tablet;
    SplitGoal goal;
    uint16_t middle = 0;  // as in TabletSplit
  };

  Task<void> Watch();
  // Begins a split if a tablet needs one.
  Task<void> CheckTablets(RingPtr ring);
  bool WatchesBalance(const ClusterState& state) const;
  // Asks the members for their numbers of shards, unless it has done so under this state.
  Task<absl::Status> LearnShards(RingPtr ring);
  std::vector<Candidate> FindTooLarge() const;
  const std::vector<Candidate>& FindTooCoarse(const ClusterState& state);
  // Unless `ready` is OK, it only reports that the first candidate waits.
  Task<void> BeginOneOf(RingPtr ring, std::vector<Candidate> candidates, absl::Status ready);
  Task<absl::Status> Begin(RingPtr ring, Candidate candidate);
  Task<absl::Status> CheckRoom(RingPtr ring, TabletSplit split, bool needs_disk) const;
  // Null unless this node leads the split under way.
  const Bucket* ToSplit(const Ring& ring) const;
  Task<void> Lead();
  Task<void> EndIfLeft(TabletSplit paused);

  SwapParts parts_;
  const bool follows_cluster_;
  ShardCounts shards_;
  StateVersion shards_in_;  // all members of this version have told theirs
  LargeTablets large_;
  SplitMetrics metrics_;
  bool watches_ = false;
  bool leads_ = false;
  std::optional<SplitStatus> led_;
  std::optional<SplitStatus> wanted_;
  std::vector<Candidate> coarse_;  // in the state of this version
  StateVersion coarse_in_;
  std::optional<Candidate> begun_;  // the last one
  std::set<uint64_t> watched_pauses_;
  TaskScope tasks_;  // last: its frames go before what they refer to
};

}  // namespace henge
