// What a Reaper needs for the records of shared buckets, which only a round of all sites may erase (S16, S18).
//
// Implemented by sites/; called on the shard's loop.
#pragma once

#include <vector>

#include "core/model/ring/record_key.h"
#include "core/runtime/task.h"
#include "replica/reaping/reap_message.h"

namespace henge {

struct JointEnd {
  bool done = false;
  std::vector<bool> proved = {};  // for each record, if it is done
  ReapWait wait = {};
};

class JointLeader {
 public:
  virtual ~JointLeader() = default;

  // Whether the links to all other sites are open.
  virtual bool ReachesAllSites() const = 0;
  // Whether this is the first site and all others are in reach, so that a round is worth trying.
  virtual bool MayBegin() const = 0;
  // Only at the first site.
  virtual Task<JointEnd> Lead(PartitionId partition, std::vector<ReapRecord> records) = 0;
  // Has the record offered to the other sites once more.
  virtual void ShipAgain(const RecordKey& key, size_t bytes) = 0;
};

}  // namespace henge
