// LargeTags finds the partitions that one hash tag has made far larger than the others, for the node's status.
//
// Owned by the AdminServer; runs on the control loop, which ends before this object does. It samples such a partition's
// records in this node's own store, and keeps the result until the size has changed. Together buckets lie in one
// partition by design, and the splits watch the tablets (coordinator/swaps/large_tablets.h), so neither counts here.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/runtime/clock.h"
#include "henge/v1/admin.pb.h"
#include "node/frontend/grpc/hot_key_report.h"
#include "node/shards/node.h"

namespace henge {

class LargeTags {
 public:
  // `tablet_bytes_max` is the setting limits.tablet_size.
  LargeTags(Node& node, StoreEngine& engine, const Clock& clock, uint64_t tablet_bytes_max);

  // Passes the large partitions that this node owns to `done`, the largest first. It waits only a moment for the disk.
  // A partition that isn't sampled by then has no bucket, and one without a dominant tag has no tag.
  using Done = absl::AnyInvocable<void(std::vector<LargeSlot>)>;
  void Find(Done done);

 private:
  struct Sample {
    uint64_t bytes = 0;  // The partition's size without its tablets, when the sample began.
    MonotonicTime began = {};
    double share = 0;  // The part of `bytes` that is in no together bucket.
    BucketId bucket = {};
    std::string tag = {};
  };

  void Begin(PartitionId partition, uint64_t bytes);
  static void Evaluate(const ClusterState& state, const StoreEngine::Page& page, Sample* sample);
  void AnswerAll();

  Node& node_;
  StoreEngine& engine_;
  const Clock& clock_;
  const uint64_t bytes_min_;
  std::map<PartitionId, uint64_t> large_;  // The sizes as of the last Find(), without tablets.
  std::map<PartitionId, Sample> samples_;
  int reading_ = 0;               // The samples that wait for the disk. No further ones begin meanwhile.
  MonotonicTime answer_by_ = {};  // Nobody waits longer for these.
  std::vector<Done> waiting_;
};

// Adds `slots` to a status. The number of a slot is a hash of its tag, so a caller that may not read the bucket learns
// nothing of it. Only one that may read "*" still gets the number and the size, which an operator needs.
void ReportLargeSlots(const std::vector<LargeSlot>& slots, const BucketFilter& readable, v1::NodeStatusReply* reply);

}  // namespace henge
