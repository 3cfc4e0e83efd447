// A shard holds a replicated batch of writes as pending until it learns that a majority has the batch, and only then
// applies it to the store. This class lets services that read the node's whole store account for the pending batches
// (T43).
//
// The node owns it, and it runs on the control loop.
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
  // Both arguments must outlive this object. `seeks` answers ControlKind::kSeek, a scan's request for the next
  // partition with matching keys. It looks only at the store, and so misses writes that are not applied yet.
  PendingBatches(Node& node, ControlService& seeks) : node_(node), seeks_(seeks) {}

  // Waits until the batches that are pending now are applied to the store. It covers the partitions of the tablet map
  // `of`, or all partitions if that is null. Returns the partitions that are still pending at `deadline`.
  Task<std::vector<PartitionId>> AwaitApplied(const TabletMap* of, MonotonicTime deadline);

  // These run the EntryHolder methods of the same names on all shards (sequencer/entries/holder/entry_holder.h).
  Task<void> FollowBatches(MonotonicTime until);
  Task<std::vector<BatchSpan>> Spans();

  // Serves a scan's request for the next partition with matching keys. The answer never skips a partition with a batch
  // of writes that is not applied yet, so that the scan reads that partition and waits for the batch.
  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

 private:
  Task<void> Seek(MemberId from, std::string body, PartitionId first, MonotonicTime deadline, ReplyFn reply);

  Node& node_;
  ControlService& seeks_;
  TaskScope tasks_;
};

}  // namespace henge
