// Tells when another site has all that this shard held at an instant (S14).
//
// Owned by the SiteShard, on its loop.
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
  // Both outlive it.
  BarrierWaits(ShardCore& core, JournalKeeper& keeper) : core_(core), keeper_(keeper) {}

  // SiteShard::Take.
  void Take(BarrierCall call, SiteShard::Done<BarrierCall::Reply> done) {
    tasks_.Spawn(Serve(std::move(call), std::move(done)));
  }
  // ReapMember::FlushWith.
  bool HasFlushed(PartitionId partition, Era round);
  // Entries or marks have ended.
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
  std::map<PartitionId, std::pair<Era, BarrierTicket>> rounds_;  // that wait
  TaskScope tasks_;
};

}  // namespace henge
