// Counts the commands that one shard's sequencer has run in each typed bucket, for the node's metrics.
//
// A pure value of the shard's loop.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/base/figures.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

class BucketWork {
 public:
  void Note(BucketId bucket, uint64_t commands) { commands_[bucket] += commands; }
  // Adds each typed bucket's counter to `sum`, and forgets the buckets that `state` lacks.
  void AddMetrics(const ClusterState& state, FigureList* sum);

 private:
  std::map<BucketId, uint64_t> commands_;
};

struct BucketWorkMetrics : FigureSet {
  explicit BucketWorkMetrics(const std::string& name) : bucket{"bucket", name} {}

  FigureLabel bucket;
  Counter commands{this, "henge_typed_bucket_commands_total",
                   "Commands, transactions and scripts in a typed bucket that this node has run.", bucket};
};

}  // namespace henge
