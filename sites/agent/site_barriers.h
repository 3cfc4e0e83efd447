// SiteBarriers runs *barriers*. A barrier waits until another site has all writes that this site had acknowledged when
// the barrier began (S14, S15).
//
// Owned by the SiteAgent; control loop only. Waiting clients share barriers. The leading member also starts barriers
// periodically, and their results become the other sites' recovery points.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <optional>

#include "core/runtime/task_scope.h"
#include "sites/agent/agent_core.h"
#include "sites/model/barrier_tally.h"

namespace henge {

class SiteBarriers {
 public:
  // `core` must outlive this object.
  explicit SiteBarriers(AgentCore& core) : core_(core) {}

  // Waits for other sites to have this site's writes, and passes `done` the number that do. Implements
  // Node::WaitForSites.
  void Wait(SiteWait wait, absl::AnyInvocable<void(uint32_t)> done) { tasks_.Spawn(Await(wait, std::move(done))); }
  // Starts a barrier for the recovery point of each site that has no such barrier in flight.
  void AdvancePoints();
  // Runs a barrier to `site` after this site has stopped writing in the current cluster state. All members take part,
  // and it covers all requests that began under earlier states. Returns false if it has to be retried.
  Task<bool> RunFinalBarrier(SiteId site) { return RunBarrier(site, /*by_all=*/true); }
  void Stop();

 private:
  struct OfSite {
    int running = 0;
    bool advances = false;                     // True while one of the running barriers is for the recovery point.
    std::optional<MonotonicTime> begun = {};   // When the newest barrier began.
    std::optional<MonotonicTime> passed = {};  // When the newest successful barrier began.
  };
  struct Waiter {
    SiteWait wait;
    Completion<bool> end;
  };
  struct Attempt {
    RingPtr ring;
    SiteId site;
    bool by_all;
    BarrierTally tally;
    Completion<bool> end = {};
  };

  Task<void> Await(SiteWait wait, absl::AnyInvocable<void(uint32_t)> done);
  uint32_t CountPassed(MonotonicTime since) const;
  Task<void> ServeWaiters();
  Task<void> Run(SiteId site, bool tells_members);
  Task<bool> RunBarrier(SiteId site, bool by_all);
  // Excludes from the attempt the members that may lack acknowledged writes: those that don't answer, and those for
  // which another node holds hints.
  Task<void> Open(Attempt* attempt);
  Task<void> Poll(std::shared_ptr<Attempt> attempt, MemberId member);

  AgentCore& core_;
  std::map<SiteId, OfSite> sites_;
  std::list<Waiter> waiters_;
  bool serves_waiters_ = false;
  TaskScope tasks_;
};

}  // namespace henge
