// SwapParts holds what a node needs to lead the replacement of a bucket or the split of a tablet. These dependencies
// belong to the control loop, and outlive the SwapDriver and the SplitDriver.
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

// Once a bucket or a tablet has been paused for this long, each member proposes to resume it, in case the node that
// paused it is gone.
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
  // Proposes a change of the cluster state. After OK, ring() has the change.
  std::function<void(Change, Duration, absl::AnyInvocable<void(absl::Status)>)> propose;
  bool stopped = false;

  Completion<absl::Status> Propose(Change change) const;
  Completion<absl::StatusOr<PeerReply>> Call(MemberId member, PeerRequest request, MonotonicTime deadline) const;
  // Sends `call` to `member`. The message of an error names the member.
  Completion<absl::StatusOr<SwapAnswer>> Ask(MemberId member, const SwapCall& call, MonotonicTime deadline) const;
  // Sends `call` to all members that may run commands or keep hinted writes, and returns the first error.
  Task<absl::Status> AskAll(SwapCall call, MonotonicTime deadline) const;
  absl::Status CheckAllAlive() const;
  bool IsPaused(BucketId source, uint64_t pause) const;
  // Ends the pause of the bucket `source`. If `swaps`, the new bucket replaces `source`; otherwise `source` resumes.
  // Returns true if `source` was replaced. Returns UNAVAILABLE if this node still sees the pause, which may then end
  // either way.
  Task<absl::StatusOr<bool>> EndPause(BucketId source, uint64_t pause, bool swaps) const;
  // Ends the pause of a split: by completing the split if `completes`, or else by resuming the tablet. Returns true if
  // the split is complete.
  Task<absl::StatusOr<bool>> EndTabletPause(PartitionId split, uint64_t pause, bool completes) const;
};

}  // namespace henge
