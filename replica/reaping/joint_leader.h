// The interface through which a Reaper erases the deleted and expired records of buckets that several sites share. Such
// records may be erased only in a joint round, in which all sites take part (S16, S18).
//
// Implemented by sites/; called on the shard's loop.
#pragma once

#include <vector>

#include "core/model/ring/record_key.h"
#include "core/runtime/task.h"
#include "replica/reaping/reap_message.h"

namespace henge {

// The result of a joint round: a round of tombstone collection at all sites together.
struct JointEnd {
  bool done = false;
  // If `done`: for each record of the round, whether all owners at all sites were shown to hold it in the same form.
  std::vector<bool> proved = {};
  ReapWait wait = {};
};

class JointLeader {
 public:
  virtual ~JointLeader() = default;

  // Returns whether no other site holds the rounds up: each is in reach, keeps up with the writes, and reports nothing
  // that stops its own part.
  virtual bool AreAllSitesReady() const = 0;
  // Returns whether a joint round is worth trying: this is the first site, which leads all such rounds, and all other
  // sites are reachable.
  virtual bool MayBegin() const = 0;
  // Runs a round of tombstone collection for `records` at all sites together. Only the first site, which leads these
  // rounds, may call this.
  virtual Task<JointEnd> Lead(PartitionId partition, std::vector<ReapRecord> records) = 0;
  // Queues the record to be shipped to the other sites again.
  virtual void ShipAgain(const RecordKey& key, size_t bytes) = 0;
};

}  // namespace henge
