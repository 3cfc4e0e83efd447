// This site's part in the joint rounds of the partitions whose first owner is this node (S16, S19).
//
// Owned by the SiteShard, on its loop. Each step is some phases of a local round. No other round runs in the partition
// from the proof to the erasure, or until the leader has been silent for a while.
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

  // `core` outlives it.
  explicit JointPart(ShardCore& core) : core_(core) {}

  // Answers within a second. A repeated call waits for the same step.
  void Take(JointCall call, SiteShard::Done<Reply> done) { tasks_.Spawn(Serve(std::move(call), std::move(done))); }

 private:
  struct Round {
    ReapRequest request;  // without a phase and records
    std::map<uint32_t, ReapRecord> records =
        {};             // that this site holds in the leader's form, by their places in its call
    uint64_t list = 0;  // as in the call
    JointStep step = JointStep::kProve;
    std::optional<Reply> result = {};  // none while the step runs
    std::vector<Completion<bool>> waiting = {};
    MonotonicTime held_until = {};
  };
  using RoundPtr = std::shared_ptr<Round>;

  Task<void> Serve(JointCall call, SiteShard::Done<Reply> done);
  // The round in which the call's step runs or has run, or else the answer.
  std::variant<RoundPtr, Reply> Begin(JointCall call);
  absl::Status CheckCall(const JointCall& call) const;
  Task<void> RunStep(RoundPtr round, JointCall call);
  Task<Reply> Prove(Round* round, const JointCall* call);
  Task<Reply> RunPhases(Round* round, std::span<const ReapPhase> phases, std::vector<ReapRecord> erased);
  Task<void> ReleaseWhenSilent(RoundPtr round);
  void Release(const RoundPtr& round);

  ShardCore& core_;
  std::map<PartitionId, RoundPtr> rounds_;  // each holds its partition
  TaskScope tasks_;
};

}  // namespace henge
