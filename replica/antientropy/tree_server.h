// Answers the peers' requests about the trees of the partitions that they share with this node.
//
// Loop-affine, owned by the shard's AntiEntropy. The trees are in the engine's memory, so any shard can answer for any
// partition. The engine's scan worker scans the records of a leaf.
#pragma once

#include <cstdint>
#include <memory>

#include "core/base/figures.h"
#include "core/model/ring/ring.h"
#include "core/model/trees/recovery.h"
#include "core/runtime/environment.h"
#include "core/runtime/repeat_guard.h"
#include "core/runtime/transport.h"
#include "replica/antientropy/shared_partitions.h"
#include "replica/antientropy/taken_leaves.h"
#include "storage/records/store_engine.h"

namespace henge {

// The XOR of the roots in each group of partitions, at this instant.
std::vector<uint64_t> GroupHashes(const StoreEngine& engine, const SharedPartitions& shared);

class TreeServer {
 public:
  // `shared` is that of the shard's own rounds. `taken` notes which leaves the peers are repairing, `refused` counts
  // the refusals.
  TreeServer(ShardEnvironment environment, StoreEngine& engine, const Recovery& recovery, SharedCache& shared,
             TakenLeaves& taken, Counter& refused);

  // FAILED_PRECONDITION if the trees can't be compared (H27); INVALID_ARGUMENT for a partition that is not shared.
  void Serve(MemberId from, TreeRequest request, const RingPtr& ring, PeerHandler::ReplyFn reply);

 private:
  absl::StatusOr<TreeReply> Answer(const TreeRequest& request, const SharedPartitions& shared) const;
  void ServeRecords(MemberId from, const TreeRequest& request, PeerHandler::ReplyFn reply);
  // Counts each refusal. Logs only some of them, because a peer tries again in each of its rounds.
  void Refuse(MemberId from, absl::Status why, PeerHandler::ReplyFn reply);

  ShardEnvironment env_;
  StoreEngine& engine_;
  const Recovery& recovery_;
  SharedCache& shared_;
  TakenLeaves& taken_;
  Counter& refused_;
  RepeatGuard said_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // late answers of the engine find it expired
};

}  // namespace henge
