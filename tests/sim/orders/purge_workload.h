// Simulates a client that counts and deletes ranges, in a versioned or a typed bucket (I59). Each round has a prefix of
// its own. It puts keys, counts and deletes some of them, puts keys into the deleted range, and lists what is left.
#pragma once

#include <deque>
#include <string>

#include "core/model/ring/slot.h"
#include "tests/sim/orders/purge_ledger.h"
#include "tests/sim/orders/shop_client.h"

namespace henge::sim {

class PurgeWorkload {
 public:
  // `place` must outlive the workload, and the workload its tasks.
  PurgeWorkload(const ShopPlace& place, Shelf shelf) : place_(place), shelf_(std::move(shelf)) {}

  Task<void> PlayRound(ShopClient* client);
  // Lists the keys of all rounds. Run it after all faults have ended.
  Task<void> Judge(ShopClient* client);
  // In a versioned bucket the tag puts all keys into this partition.
  PartitionId Partition() const { return PartitionOf(shelf_.prefix); }

 private:
  struct Round {
    std::string prefix;
    PurgeLedger ledger;
  };
  // The end of a loop over the steps of a count or a delete.
  struct Loop {
    MutationOutcome outcome = MutationOutcome::kNotApplied;
    int64_t count = 0;
    bool is_whole = true;  // No step has failed, or was sent again.
  };

  Bucket CurrentBucket() const { return *place_.ring()->state().FindBucket(shelf_.bucket); }
  ClientRequest RequestFor(ClientOp op, std::string key) const;
  Task<void> Put(ShopClient* client, Round* round, uint64_t number);
  // Puts so many keys in a typed bucket that their delete takes several pages.
  Task<void> PutMany(ShopClient* client, Round* round);
  Task<Loop> RunLoop(ShopClient* client, ClientOp op, const Round* round, RangeBounds bounds);
  // Returns whether all pages came.
  Task<bool> List(ShopClient* client, const Round* round);

  const ShopPlace& place_;
  const Shelf shelf_;
  std::deque<Round> rounds_;
};

}  // namespace henge::sim
