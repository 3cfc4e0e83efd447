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

// A call costs as much as a hundred small records. So while one is under way, the next one waits for a quarter of the
// round trip, but no longer than this.
inline constexpr Duration kBusyPauseMax = std::chrono::milliseconds(40);
inline constexpr Duration kPauseAfterFailure = std::chrono::milliseconds(300);
inline constexpr size_t kRecordOverheadBytes = 32;

class Shipper {
 public:
  // `core` outlives it.
  explicit Shipper(ShardCore& core) : core_(core) {}

  // Begins the shipments that are due, as far as the window allows. The feed is open.
  void Ship(const FeedPtr& feed);
  void Take(MemberId from, const Receipt& receipt);

  // The entries from before it are overdue.
  MonotonicTime OverdueBefore(const Feed& feed) const;
  void TellOwners(Feed& feed, const std::vector<Receipt::Record>& shipped);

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
  // Takes the open entries from `*next` on that `wants`, until the load is full or an entry is newer than `until`.
  Load TakeLoad(const Feed& feed, uint64_t* next, MonotonicTime until,
                absl::FunctionRef<bool(const Journal::Entry&)> wants);
  Task<void> Send(FeedPtr feed, Load load, ShipWay way);

  // Says how far this owner is.
  Receipt ReceiptFor(Feed& feed);
  void TellProgress(Feed& feed);
  void Tell(MemberId member, const Receipt& receipt);

  ShardCore& core_;
  TaskScope tasks_;
};

}  // namespace henge
