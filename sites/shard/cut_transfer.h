// Brings one cut to another site: it reads the records from a snapshot, and sends those that the site lacks (S30, S32).
//
// On the shard's loop. The pointers outlive the task. A few reads, offers and parts are under way at once.
#pragma once

#include <vector>

#include "sites/shard/part_sender.h"
#include "storage/records/store_engine.h"

namespace henge {

struct CutPlan {
  CutPart header;  // of the first part, without records
  // The records that the site may lack.
  std::vector<RecordKey> keys = {};
  MarkedSegments segments = {};
  bool offers = false;  // it may well have them, so their digests go first
};

// Returns whether the site has applied the cut, or has had all of it.
Task<bool> TransferCut(ShardCore* core, Feed* feed, CutCalls* calls, PartSender* parts, StoreEngine::Snapshot snapshot,
                       CutPlan plan);

}  // namespace henge
