// Answers the questions of a swap's leader (ControlKind::kSwaps), by asking this node's shards.
//
// Owned by the node; control loop only.
#pragma once

#include <string>

#include "core/runtime/control_plane.h"
#include "core/runtime/environment.h"
#include "core/runtime/task_scope.h"
#include "sequencer/model/swaps/swap_message.h"

namespace henge {

class Node;
class Shard;
class SwapDriver;

class SwapMember : public ControlService {
 public:
  // All outlive it.
  SwapMember(Node& node, ShardEnvironment home, const SwapDriver& driver) : node_(node), home_(home), driver_(driver) {}

  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

 private:
  using Answer = absl::StatusOr<SwapAnswer>;
  using AnswerFn = absl::AnyInvocable<void(Answer)>;

  Task<void> Reply(SwapCall call, MonotonicTime deadline, ReplyFn reply);
  Task<Answer> Find(SwapCall call, MonotonicTime deadline);
  // Runs `ask` on that shard's loop, once the shard has this node's present state.
  Completion<Answer> AskShard(int shard, absl::AnyInvocable<void(Shard&, AnswerFn)> ask);
  // The state may come a moment after the question.
  Task<absl::Status> AwaitState(SwapCall call, MonotonicTime deadline);

  Node& node_;
  const ShardEnvironment home_;
  const SwapDriver& driver_;
  TaskScope tasks_;
};

}  // namespace henge
