// Answers the calls of the member that leads a tablet's split or a bucket's swap (ControlKind::kSwaps), by asking this
// node's shards. A swap exchanges a whole bucket for another, as in a flush, a conversion or SWAPDB.
//
// The node owns it, and it runs on the control loop.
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
  // All references must outlive this object.
  SwapMember(Node& node, ShardEnvironment home, const SwapDriver& driver, const StoreEngine& engine,
             uint64_t free_bytes_kept)
      : node_(node), home_(home), driver_(driver), engine_(engine), free_bytes_kept_(free_bytes_kept) {}

  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

 private:
  using Answer = absl::StatusOr<SwapAnswer>;
  using AnswerFn = absl::AnyInvocable<void(Answer)>;

  Task<void> Reply(SwapCall call, MonotonicTime deadline, ReplyFn reply);
  Task<Answer> Find(SwapCall call, MonotonicTime deadline);
  // Serves a call that names a partition, on that partition's shard.
  Task<Answer> AskPartition(SwapCall call, PartitionId partition, MonotonicTime deadline);
  // Returns an error unless the disk has space for `bytes` of copied records.
  absl::Status CheckDiskSpace(uint64_t bytes) const;
  // Runs `ask` on the loop of `shard`, after the shard has received this node's current cluster state.
  Completion<Answer> AskShard(int shard, absl::AnyInvocable<void(Shard&, AnswerFn)> ask);
  // Waits until this node has the cluster state that `call` needs, which may arrive shortly after the call.
  Task<absl::Status> AwaitState(const SwapCall* call, MonotonicTime deadline);

  Node& node_;
  const ShardEnvironment home_;
  const SwapDriver& driver_;
  const StoreEngine& engine_;
  const uint64_t free_bytes_kept_;  // The disk space reserved for client writes, which copies must not use (P37).
  TaskScope tasks_;
};

}  // namespace henge
