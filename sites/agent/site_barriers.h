// Finds out when another site has all writes that this one had acknowledged by some instant (S14, S15).
//
// Owned by the SiteAgent; control loop only. Clients that wait share flushes. The leading member also begins one with
// each heartbeat, whose result is the other site's recovery point.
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
  // `core` outlives it.
  explicit SiteBarriers(AgentCore& core) : core_(core) {}

  // Node::WaitForSites.
  void Wait(SiteWait wait, absl::AnyInvocable<void(uint32_t)> done) { tasks_.Spawn(Await(wait, std::move(done))); }
  // Begins a flush to each site that has none under way.
  void AdvancePoints();
  // For a site that has stopped writing in the present cluster state: all members take part, and it covers all requests
  // that began under earlier states. False if it has to be tried again.
  Task<bool> RunFinalBarrier(SiteId site) { return Flush(site, /*by_all=*/true); }
  void Stop();

 private:
  struct OfSite {
    int running = 0;
    bool advances = false;                      // one of them is for the recovery point
    std::optional<MonotonicTime> begun = {};    // the newest flush that has begun
    std::optional<MonotonicTime> flushed = {};  // the newest that has succeeded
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
  uint32_t CountFlushed(MonotonicTime since) const;
  Task<void> ServeWaiters();
  Task<void> Run(SiteId site, bool tells_members);
  Task<bool> Flush(SiteId site, bool by_all);
  // Leaves out the members that can't vouch for a write.
  Task<void> Open(Attempt* attempt);
  Task<void> Poll(std::shared_ptr<Attempt> attempt, MemberId member);

  AgentCore& core_;
  std::map<SiteId, OfSite> sites_;
  std::list<Waiter> waiters_;
  bool serves_waiters_ = false;
  TaskScope tasks_;
};

}  // namespace henge
