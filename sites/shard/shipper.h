// Ships the entries of a shard's journal (S8, S11).
//
// Owned by the SiteShard, on its loop. The first living owner ships an entry at once, and tells the other owners. An
// entry that is still open after that should have happened is offered by whoever has it.
#pragma once

#include <vector>

#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "sites/shard/shard_core.h"
#include "sites/shard/shipment.h"

namespace henge {

class Shipper {
 public:
  // `core` outlives it.
  explicit Shipper(ShardCore& core) : core_(core) {}

  // Begins the shipments that are due, as far as the window allows. The feed is open.
  void Ship(const FeedPtr& feed);
  void Take(MemberId from, const Receipt& receipt);

 private:
  // The entries of one shipment.
  struct Load {
    std::vector<uint64_t> numbers;
    std::vector<RecordKey> keys;
    std::vector<Receipt::Record> hashes;
    size_t bytes = 0;
    MonotonicTime oldest = {};
  };

  void ShipFresh(const FeedPtr& feed);
  void OfferOverdue(const FeedPtr& feed);
  // The entries from before it are overdue.
  MonotonicTime OverdueBefore(const Feed& feed) const;
  // Takes the open entries from `*next` on that `wants`, until the load is full or an entry is newer than `until`.
  Load TakeLoad(const Feed& feed, uint64_t* next, MonotonicTime until,
                absl::FunctionRef<bool(const Journal::Entry&)> wants);
  Task<void> Send(FeedPtr feed, Load load, ShipWay way);

  // Says how far this owner is.
  Receipt ReceiptFor(Feed& feed);
  void TellOwners(Feed& feed, const std::vector<Receipt::Record>& shipped);
  void TellProgress(Feed& feed);
  void Tell(MemberId member, const Receipt& receipt);

  ShardCore& core_;
  TaskScope tasks_;
};

}  // namespace henge
