// BarrierWaits tells when another site has all the writes that this shard held at an instant (S14).
//
// Owned by the SiteShard; runs on its loop.
#pragma once

#include <list>
#include <map>

#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "sites/shard/journal_keeper.h"
#include "sites/shard/shard_core.h"

namespace henge {

class BarrierWaits {
 public:
  // `core` and `keeper` must outlive this object.
  BarrierWaits(ShardCore& core, JournalKeeper& keeper) : core_(core), keeper_(keeper) {}

  // Serves this shard's part of a barrier. Implements SiteShard::Take.
  void Take(BarrierCall call, SiteShard::Done<BarrierCall::Reply> done) {
    tasks_.Spawn(Serve(std::move(call), std::move(done)));
  }
  // Returns true once all other sites have the writes to `partition` that this shard held at the first call with this
  // `round`. A round of tombstone collection by all sites polls it before it erases anything.
  bool HasPassed(PartitionId partition, Era round);
  // Resumes the waiters that are done. Call it whenever another site has confirmed changes.
  void Poll();

 private:
  struct Waiter {
    SiteId site;
    MarkKind marks;
    BarrierTicket ticket;
    Completion<bool> done;
  };

  BarrierTicket NewTicket() { return {keeper_.life(), core_.journal.end() - 1, core_.ring->version()}; }
  bool IsDone(const Waiter& waiter);
  Task<void> Serve(BarrierCall call, SiteShard::Done<BarrierCall::Reply> done);

  ShardCore& core_;
  JournalKeeper& keeper_;
  std::list<Waiter> waiters_;
  // For each partition, the round of tombstone collection that polls HasPassed(), and the journal position that it
  // waits for.
  std::map<PartitionId, std::pair<Era, BarrierTicket>> rounds_;
  TaskScope tasks_;
};

}  // namespace henge
