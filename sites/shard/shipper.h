// Shipper sends the records of a shard's journal entries to other sites (S8, S11).
//
// Owned by the SiteShard; runs on its loop. The first live owner ships a changed record at once, and tells the other
// owners. If an owner hasn't heard of that in time, it sends the record's digest to the other site itself, and ships
// the record if the site lacks it.
#pragma once

#include <vector>

#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "sites/shard/shard_core.h"
#include "sites/shard/shipment.h"

namespace henge {

// While this many calls are in flight, the link is busy. The next call then collects journal entries for a quarter of
// the round trip, but no longer than kBusyPauseMax. That saves work, because one call costs as much as a hundred small
// records.
inline constexpr size_t kBusyCalls = 4;
inline constexpr Duration kBusyPauseMax = std::chrono::milliseconds(40);
inline constexpr Duration kPauseAfterFailure = std::chrono::milliseconds(300);
inline constexpr size_t kRecordOverheadBytes = 32;

class Shipper {
 public:
  // `core` must outlive the shipper.
  explicit Shipper(ShardCore& core) : core_(core) {}

  // Starts the shipments that are due, as far as the link has capacity. ShardCore::IsOpen() must be true for `feed`.
  void Ship(const FeedPtr& feed);
  void Take(MemberId from, const Receipt& receipt);

  // Returns a time such that unshipped journal entries older than it are overdue. This owner then stops waiting for
  // another owner to ship them.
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
  // Collects the unshipped journal entries from number `*next` on for which `wants` is true. Stops when the shipment is
  // full, or at an entry newer than `until`. Advances `*next`.
  Load TakeLoad(const Feed& feed, uint64_t* next, MonotonicTime until,
                absl::FunctionRef<bool(const Journal::Entry&)> wants);
  Task<void> Send(FeedPtr feed, Load load, ShipWay way);

  // Returns a receipt with this owner's progress, and without records.
  Receipt ReceiptFor(Feed& feed);
  void TellProgress(Feed& feed);
  void Tell(MemberId member, const Receipt& receipt);

  ShardCore& core_;
  TaskScope tasks_;
};

}  // namespace henge
