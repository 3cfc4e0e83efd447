// Makes the services that read a node's whole store heed the batches that its shards hold as pending entries (T43).
//
// Owned by the node; control loop only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/model/ring/tablet_map.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/task_scope.h"
#include "storage/model/cut.h"

namespace henge {

class Node;

class PendingBatches : public ControlService {
 public:
  // Both outlive it. `seeks` serves ControlKind::kSeek by the store alone.
  PendingBatches(Node& node, ControlService& seeks) : node_(node), seeks_(seeks) {}

  // Waits until the store shows the batches that it holds by now, in the partitions `of` a bucket or, if that is null,
  // in all. Returns the partitions in which it doesn't by `deadline`.
  Task<std::vector<PartitionId>> AwaitApplied(const TabletMap* of, MonotonicTime deadline);

  // As those of sequencer/entries/holder/entry_holder.h, for all shards.
  Task<void> FollowBatches(MonotonicTime until);
  Task<std::vector<BatchSpan>> Spans();

  // Serves a seek, which stops at the first partition with a pending batch. The scan then waits there.
  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

 private:
  Task<void> Seek(MemberId from, std::string body, PartitionId first, MonotonicTime deadline, ReplyFn reply);

  Node& node_;
  ControlService& seeks_;
  TaskScope tasks_;
};

}  // namespace henge
