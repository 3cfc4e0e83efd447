// Walker compares the segments that are marked because another site may lack some of their records. It sends the
// digests of each segment's shared records, ships the records that differ, and clears the mark (S12).
//
// Owned by the SiteShard; runs on its loop. Each owner compares its own marked segments, since it may have records that
// the other owners lack. The first live owner goes first, so that records cross the link only once.
#pragma once

#include <deque>
#include <set>
#include <utility>
#include <vector>

#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "sites/shard/journal_keeper.h"
#include "sites/shard/shard_core.h"

namespace henge {

class Walker {
 public:
  // `core` and `keeper` must outlive the walker.
  Walker(ShardCore& core, JournalKeeper& keeper) : core_(core), keeper_(keeper) {}

  // Starts to compare marked segments with the site of `feed`, for each MarkKind that has no comparison running.
  // ShardCore::IsOpen() must be true for `feed`.
  void Walk(const FeedPtr& feed);

 private:
  // The records whose digests are sent to the other site in one call.
  struct Chunk {
    std::vector<RecordKey> keys;
    size_t bytes = 0;
    std::vector<std::pair<PartitionId, MarkedSegments>> finished;  // The segments that have no records in later chunks.
    Completion<std::set<PartitionId>> failed;
  };
  struct Pass {
    FeedPtr feed;
    MarkKind kind = MarkKind::kOwn;
    Chunk open = {};
    std::deque<Chunk> sent = {};
    std::set<PartitionId> failed = {};
  };

  bool IsReady(const Feed& feed, MarkKind kind, PartitionId partition, const Marks::Mark& mark) const;
  Task<void> Run(FeedPtr feed, MarkKind kind, std::vector<PartitionId> partitions);
  Task<void> Scan(Pass* pass, PartitionId partition);
  // Sends the open chunk, and waits until at most `under_way` chunks are in flight.
  Task<void> SendOpen(Pass* pass, size_t under_way);
  Task<void> Offer(FeedPtr feed, MarkKind kind, std::vector<RecordKey> keys, Completion<std::set<PartitionId>> failed);

  ShardCore& core_;
  JournalKeeper& keeper_;
  TaskScope tasks_;
};

}  // namespace henge
