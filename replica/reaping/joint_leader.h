// The interface through which a Reaper erases records of shared buckets. Only a joint round of all sites may erase them
// (S16, S18).
//
// Implemented by sites/; called on the shard's loop.
#pragma once

#include <vector>

#include "core/model/ring/record_key.h"
#include "core/runtime/task.h"
#include "replica/reaping/reap_message.h"

namespace henge {

// The result of a joint round.
struct JointEnd {
  bool done = false;
  std::vector<bool> proved = {};  // If `done`: whether each record of the round was proved.
  ReapWait wait = {};
};

class JointLeader {
 public:
  virtual ~JointLeader() = default;

  // Returns whether the links to all other sites are open.
  virtual bool ReachesAllSites() const = 0;
  // Returns whether a round is worth trying: this is the first site, and all other sites are reachable.
  virtual bool MayBegin() const = 0;
  // Runs a joint round for `records`. Only the first site may call this.
  virtual Task<JointEnd> Lead(PartitionId partition, std::vector<ReapRecord> records) = 0;
  // Queues the record to be shipped to the other sites again.
  virtual void ShipAgain(const RecordKey& key, size_t bytes) = 0;
};

}  // namespace henge
