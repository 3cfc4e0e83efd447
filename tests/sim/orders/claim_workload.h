// Simulates clients that compete for versioned keys with puts on the condition that the key is absent (I60). Another
// client deletes what it finds, also while the winner has not got its reply yet, and sends its put again.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "core/runtime/task_scope.h"
#include "tests/sim/orders/claim_checker.h"
#include "tests/sim/orders/shop_client.h"

namespace henge::sim {

class ClaimWorkload {
 public:
  // The place, the clients and `tasks` must outlive the workload's tasks, and so must the workload.
  ClaimWorkload(const ShopPlace& place, std::vector<Shelf> shelves, std::vector<ShopClient*> rivals, TaskScope* tasks)
      : place_(place), shelves_(std::move(shelves)), idle_(std::move(rivals)), tasks_(*tasks) {}

  // Lets some rivals claim a key at about the same time, and mostly releases it soon.
  Task<void> PlayRound(ShopClient* client);
  // Reads and checks all keys. Run it after all faults and rounds have ended.
  Task<void> Judge(ShopClient* client);
  // Returns the partitions of all keys so far.
  std::vector<PartitionId> Partitions() const;

 private:
  struct Key {
    std::string bucket;
    ClaimedKey history;
  };

  Task<void> Claim(ShopClient* client, Key* key);
  Task<void> Release(ShopClient* client, Key* key);
  // Sends a write and records it in `writes`.
  Task<void> Write(ShopClient* client, ClientRequest request, std::vector<std::string> values,
                   std::vector<ClaimedKey::Write>* writes);
  // Reads strictly, and records the read. The reply has no context after a failure.
  Task<ClientReply> Read(ShopClient* client, Key* key, bool from_all);
  Task<bool> ReadLast(ShopClient* client, Key* key);

  const ShopPlace& place_;
  const std::vector<Shelf> shelves_;
  std::vector<ShopClient*> idle_;
  TaskScope& tasks_;
  std::deque<Key> keys_;
  uint64_t values_ = 0;
};

}  // namespace henge::sim
