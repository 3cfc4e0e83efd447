// SiteDuties does the periodic work of a site's leading member. It advances the recovery points. It also completes the
// changes that wait until one site has all writes of another: the first copy of a shared bucket, the change of a
// bucket's home site, and the removal of a site (S4, S15, S20, S21).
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
  // Completes the handover of the buckets whose home is moving from this site to another. If this site is leaving, also
  // records that it has shipped all its writes.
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
