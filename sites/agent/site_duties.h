// SiteDuties does the periodic work of a site's leading member. It advances the recovery points, and completes the
// changes that wait for a barrier: the loading of a bucket, the move of a home, and the removal of a site (S4, S15,
// S20, S21).
//
// Owned by the SiteAgent; control loop only. A duty that fails is retried in the next period.
#pragma once

#include <map>
#include <set>

#include "core/runtime/task_scope.h"
#include "sites/agent/agent_core.h"
#include "sites/agent/site_barriers.h"

namespace henge {

class SiteDuties {
 public:
  // `core` and `barriers` must outlive this object.
  SiteDuties(AgentCore& core, SiteBarriers& barriers) : core_(core), barriers_(barriers) {}

  // Starts the duties once the cluster is a site. Call it for each new cluster state.
  void Poll();

 private:
  enum class Duty : uint8_t { kEndLoading, kRemoveDrained, kRemoveAway, kHandOver, kDropDisplaced };

  Task<void> Run();
  // Starts `work`, unless the previous run of `duty` is still in progress.
  void Begin(Duty duty, Task<absl::Status> work);
  Task<void> Finish(Duty duty, Task<absl::Status> work);

  Task<absl::Status> EndLoading();
  Task<absl::Status> RemoveDrained();
  Task<absl::Status> RemoveAway();
  // Hands over the homes that are moving. If this site is leaving, also marks it as drained.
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
