// Transfers one cut, a consistent state of one partition, to another site. It reads the records from a snapshot, and
// sends those that the site lacks (S30, S32).
//
// Runs on the shard's loop. The pointers must outlive the task. A few disk reads, digest comparisons and parts are in
// flight at once.
#pragma once

#include <vector>

#include "sites/shard/part_sender.h"
#include "storage/records/store_engine.h"

namespace henge {

struct CutPlan {
  CutPart header;  // The header of the first part, without records.
  // The records that the site may lack: single keys, and whole segments.
  std::vector<RecordKey> keys = {};
  MarkedSegments segments = {};
  bool offers = false;  // True if the site probably has many of the records, so their digests are offered first.
};

// Returns true if the site has applied the cut, or already had all its records.
Task<bool> TransferCut(ShardCore* core, Feed* feed, CutCalls* calls, PartSender* parts, StoreEngine::Snapshot snapshot,
                       CutPlan plan);

}  // namespace henge
