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
  // Returns true once all other sites have what this shard held of `partition` at the first call for `round`. The fence
  // of a joint round polls it.
  bool HasPassed(PartitionId partition, Era round);
  // Resumes the waiters that are done. Call it after journal entries or marks have ended.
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
  // The joint rounds that wait for a barrier, with their tickets.
  std::map<PartitionId, std::pair<Era, BarrierTicket>> rounds_;
  TaskScope tasks_;
};

}  // namespace henge
