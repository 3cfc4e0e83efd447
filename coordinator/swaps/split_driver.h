// Begins the splits of tablets, and leads them (docs/design/0078-splits.md).
//
// Owned by the node; runs on the control loop. The first owner of a tablet watches its size, and leads its split. The
// first member of the cluster watches whether tablets are too coarse. Without tablets there is no timer.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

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
  using BytesFn = std::function<uint64_t(PartitionId)>;
  // `shards` and `bytes_of` are about this node.
  SplitDriver(SwapParts parts, SplitOptions options, int shards, BytesFn bytes_of)
      : parts_(std::move(parts)), options_(options), shards_(shards), bytes_of_(std::move(bytes_of)) {}

  // To be called with each new state, and with the first.
  void Look();
  void Stop() { parts_.stopped = true; }

  // Of the split that this node leads, or else of the one that it wants to begin.
  std::optional<SplitStatus> status() const { return led_.has_value() ? led_ : wanted_; }
  const SplitMetrics& metrics() const { return metrics_; }

 private:
  struct Candidate {
    BucketId bucket;
    Tablet tablet;
    SplitGoal goal;
  };

  Task<void> Watch();
  std::vector<Candidate> FindTooLarge(const Ring& ring) const;
  const std::vector<Candidate>& FindTooCoarse(const ClusterState& state);
  Task<void> BeginOneOf(RingPtr ring, std::vector<Candidate> candidates);
  Task<absl::Status> Begin(RingPtr ring, Candidate candidate);
  Task<absl::Status> CheckRoom(RingPtr ring, TabletSplit split, bool needs_disk) const;
  // Null unless this node leads the split under way.
  const Bucket* ToSplit(const Ring& ring) const;
  Task<void> Lead();
  Task<void> EndIfLeft(TabletSplit paused);

  SwapParts parts_;
  const SplitOptions options_;
  const int shards_;
  const BytesFn bytes_of_;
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
