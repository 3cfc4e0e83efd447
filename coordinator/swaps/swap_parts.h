// The parts that the leader of a swap or a split uses. They belong to the control loop, and outlive their drivers.
#pragma once

#include <chrono>
#include <functional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "coordinator/replica_caller.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"
#include "core/runtime/task.h"
#include "sequencer/model/swaps/swap_message.h"

namespace henge {

// After so long each member proposes the end of a pause, in case its leader is gone.
inline constexpr Duration kPauseTimeMax = std::chrono::seconds(3);
inline constexpr Duration kTimeBetweenAttempts = std::chrono::milliseconds(500);

struct SwapParts {
  using Change = std::function<absl::StatusOr<ClusterState>(const ClusterState&)>;

  MemberId self;
  ShardEnvironment env;
  ReplicaCaller& members;
  std::function<RingPtr()> ring;
  std::function<bool(MemberId)> is_alive;
  std::function<Era(PartitionId)> era;
  // After OK, ring() has the change.
  std::function<void(Change, Duration, absl::AnyInvocable<void(absl::Status)>)> propose;
  bool stopped = false;

  Completion<absl::Status> Propose(Change change) const;
  Completion<absl::StatusOr<PeerReply>> Call(MemberId member, PeerRequest request, MonotonicTime deadline) const;
  // An error names the member.
  Completion<absl::StatusOr<SwapAnswer>> Ask(MemberId member, const SwapCall& call, MonotonicTime deadline) const;
  // All members that may run jobs or keep hints.
  Task<absl::Status> AskAll(SwapCall call, MonotonicTime deadline) const;
  absl::Status CheckAllAlive() const;
  bool IsPaused(BucketId source, uint64_t pause) const;
  // Ends the pause: with the successor if `swaps`, else with the source. True if the source has given way.
  // UNAVAILABLE if the pause still stands here, and may end either way.
  Task<absl::StatusOr<bool>> EndPause(BucketId source, uint64_t pause, bool swaps) const;
  // The same for the tablet of a split.
  Task<absl::StatusOr<bool>> EndTabletPause(PartitionId split, uint64_t pause, bool completes) const;
};

}  // namespace henge
