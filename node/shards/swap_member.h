// Answers the questions of the leader of a swap or a split (ControlKind::kSwaps), by asking this node's shards.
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
class StoreEngine;
class SwapDriver;

class SwapMember : public ControlService {
 public:
  // All outlive it.
  SwapMember(Node& node, ShardEnvironment home, const SwapDriver& driver, const StoreEngine& engine,
             uint64_t free_bytes_kept)
      : node_(node), home_(home), driver_(driver), engine_(engine), free_bytes_kept_(free_bytes_kept) {}

  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

 private:
  using Answer = absl::StatusOr<SwapAnswer>;
  using AnswerFn = absl::AnyInvocable<void(Answer)>;

  Task<void> Reply(SwapCall call, MonotonicTime deadline, ReplyFn reply);
  Task<Answer> Find(SwapCall call, MonotonicTime deadline);
  // For a call that names its partition.
  Task<Answer> AskPartition(SwapCall call, PartitionId partition, MonotonicTime deadline);
  // For copies of so many bytes.
  absl::Status CheckRoom(uint64_t bytes) const;
  // Runs `ask` on that shard's loop, once the shard has this node's present state.
  Completion<Answer> AskShard(int shard, absl::AnyInvocable<void(Shard&, AnswerFn)> ask);
  // The state may come a moment after the question.
  Task<absl::Status> AwaitState(const SwapCall* call, MonotonicTime deadline);

  Node& node_;
  const ShardEnvironment home_;
  const SwapDriver& driver_;
  const StoreEngine& engine_;
  const uint64_t free_bytes_kept_;  // for the writes of clients (P37)
  TaskScope tasks_;
};

}  // namespace henge
