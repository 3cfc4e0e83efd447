// The ring: an immutable snapshot of a cluster state, made for look-ups. Loops share it by RingPtr.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "core/base/ids.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

class Ring {
 public:
  explicit Ring(ClusterState state);
  // For a caller that has the state's canonical bytes: `digest` is their hash.
  Ring(ClusterState state, uint64_t digest);
  Ring(Ring&&) = default;  // moves_ points at nodes of a map, which keep their places
  Ring(const Ring&) = delete;
  Ring& operator=(const Ring&) = delete;

  const ClusterState& state() const { return state_; }
  ClusterId cluster() const { return state_.cluster; }
  StateVersion version() const { return state_.version; }
  uint64_t digest() const { return digest_; }

  // The preference list: distinct members, min(N, members) of them, the same on every node of one version. Empty for a
  // partition that the ring doesn't have.
  std::span<const MemberId> Owners(PartitionId partition) const;
  bool IsOwner(PartitionId partition, MemberId member) const;
  // None for a settled partition.
  const PartitionMove* MoveOf(PartitionId partition) const;
  // The second list of a partition that moves: each write needs its quorum there, too (P27). It may name owners again.
  // Empty unless both lists hold the partition.
  std::span<const MemberId> Others(PartitionId partition) const;
  // Whether `member` keeps a replica: it is an owner, or one of the others.
  bool Holds(PartitionId partition, MemberId member) const;
  // Whether `member` is an owner that stays while the partition's N falls, and has to compare its copy with all other
  // holders in the present step (P58).
  bool Gathers(PartitionId partition, MemberId member) const;
  // How many owners a round of a request needs that begins now. The request may have chosen `needed` before the lists
  // of a move changed places, and a majority of the former list may be none of the owners (P59).
  int QuorumOfRound(PartitionId partition, int needed) const;
  LayoutEpoch Epoch(PartitionId partition) const;
  // The conflict policy of `bucket`; kSiblings for an unknown one.
  ConflictPolicy ConflictOf(BucketId bucket) const;
  // The members that may stand in for one that holds the partition: all that don't, in the order of the ring from this
  // arc. Members of zones without an owner come first.
  std::vector<MemberId> Fallbacks(PartitionId partition) const;

 private:
  ClusterState state_;
  uint64_t digest_;
  std::vector<uint16_t> next_list_;  // for each partition, the first one after it (wrapping) whose list differs
  // For each partition, the first of its neighbours with the same list and epoch. Requests read those few, which stay
  // in the processor's cache.
  std::vector<uint16_t> run_start_;
  std::vector<const PartitionMove*> moves_;  // for each partition, in state_; empty if none moves
};

using RingPtr = std::shared_ptr<const Ring>;

}  // namespace henge
