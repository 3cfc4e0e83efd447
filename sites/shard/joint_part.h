// JointPart runs this site's part of the *joint rounds*, in which all sites erase the same tombstones together. It
// serves the partitions whose first owner is this node (S16, S19).
//
// Owned by the SiteShard; runs on its loop. Each step of a joint round runs some phases of the site's ordinary
// tombstone collection. A joint round locks its partition against other rounds from its first step to the erasure, or
// until its leader has been silent for a while.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "replica/reaping/reap_message.h"
#include "sites/shard/shard_core.h"

namespace henge {

class JointPart {
 public:
  using Reply = JointCall::Reply;

  // `core` must outlive this object.
  explicit JointPart(ShardCore& core) : core_(core) {}

  // Runs the call's step, and answers within a second. A repeated call waits for the same run of the step.
  void Take(JointCall call, SiteShard::Done<Reply> done) { tasks_.Spawn(Serve(std::move(call), std::move(done))); }

 private:
  struct Round {
    ReapRequest request;  // The template for each phase's request. It has no phase and no records.
    // The records that this site holds in the same form as the leader, by their index in the leader's call.
    std::map<uint32_t, ReapRecord> records = {};
    uint64_t list = 0;  // The JointCall::list of the round.
    JointStep step = JointStep::kProve;
    std::optional<Reply> result = {};  // Unset while the step runs.
    std::vector<Completion<bool>> waiting = {};
    MonotonicTime held_until = {};
  };
  using RoundPtr = std::shared_ptr<Round>;

  Task<void> Serve(JointCall call, SiteShard::Done<Reply> done);
  // Starts the call's step unless it has already started, and returns its round. Returns a Reply instead if the call
  // can be answered at once.
  std::variant<RoundPtr, Reply> Begin(JointCall call);
  absl::Status CheckCall(const JointCall& call) const;
  Task<void> RunStep(RoundPtr round, JointCall call);
  Task<Reply> Prove(Round* round, const JointCall* call);
  Task<Reply> RunPhases(Round* round, std::span<const ReapPhase> phases, std::vector<ReapRecord> erased);
  Task<void> ReleaseWhenSilent(RoundPtr round);
  void Release(const RoundPtr& round);

  ShardCore& core_;
  // The round of tombstone collection in progress in each partition. No other round can start there meanwhile.
  std::map<PartitionId, RoundPtr> rounds_;
  TaskScope tasks_;
};

}  // namespace henge
