// What the leading member does for its site with each heartbeat: it advances the recovery points, and ends what waits
// for a flush, such as a copy, the move of a home, or a removal (S4, S15, S20, S21).
//
// Owned by the SiteAgent; control loop only. Whatever fails is tried again.
#pragma once

#include <map>
#include <set>

#include "core/runtime/task_scope.h"
#include "sites/agent/agent_core.h"
#include "sites/agent/site_barriers.h"

namespace henge {

class SiteDuties {
 public:
  // Both outlive it.
  SiteDuties(AgentCore& core, SiteBarriers& barriers) : core_(core), barriers_(barriers) {}

  // Follows the cluster state.
  void Poll();

 private:
  enum class Duty : uint8_t { kEndLoading, kRemoveDrained, kRemoveAway, kHandOver, kDropDisplaced };

  Task<void> Run();
  // Unless the last run of that duty is still under way.
  void Begin(Duty duty, Task<absl::Status> work);
  Task<void> Finish(Duty duty, Task<absl::Status> work);

  Task<absl::Status> EndLoading();
  Task<absl::Status> RemoveDrained();
  Task<absl::Status> RemoveAway();
  // Gives up the homes that move, or everything if the site leaves.
  Task<absl::Status> HandOver();
  Task<absl::Status> DropDisplaced();

  AgentCore& core_;
  SiteBarriers& barriers_;
  bool runs_ = false;
  std::set<Duty> under_way_;
  std::map<BucketId, MonotonicTime> displaced_at_;
  TaskScope tasks_;
};

}  // namespace henge
