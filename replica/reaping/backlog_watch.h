// Watches the number of deleted and expired records in this node's store, and adjusts the throttles that slow a shard's
// writes while such records pile up.
//
// Owned by the Reaper, and used only on its loop. No timer runs while all buckets have few such records.
#pragma once

#include <functional>
#include <map>
#include <utility>

#include "core/model/ring/bucket.h"
#include "core/model/ring/cluster_state.h"
#include "core/runtime/environment.h"
#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "replica/model/reap_books.h"
#include "replica/reaping/reaping_options.h"
#include "storage/records/store_engine.h"

namespace henge {

class BacklogWatch {
 public:
  // Returns the bucket if all members and sites that its tombstone collection needs are reachable, and null otherwise.
  using FindReapable = std::function<const Bucket*(BucketId)>;

  // All referenced objects must outlive the watch.
  BacklogWatch(ShardEnvironment environment, const StoreEngine& engine, ReapBooks& books, ReapingFigures& figures,
               FindReapable find)
      : env_(environment), engine_(engine), books_(books), figures_(figures), find_reapable_(std::move(find)) {}

  // Starts watching if some bucket has many dead records. The watch stops by itself once none has.
  void Check();

 private:
  using CountsOfBuckets = std::map<BucketId, WriteThrottle::Counts>;

  Task<void> Watch();
  void Adjust(BucketId bucket, const WriteThrottle::Counts& counts);
  // Returns the counts of the buckets that need a throttle. A bucket's counts include its collections' pages.
  CountsOfBuckets CountWatchedBuckets() const;

  ShardEnvironment env_;
  const StoreEngine& engine_;
  ReapBooks& books_;
  ReapingFigures& figures_;
  const FindReapable find_reapable_;
  bool is_watching_ = false;
  TaskScope scope_;
};

// Adds the limit of each bucket whose writes the shard throttles.
void AddWriteLimits(const ReapBooks& books, const ClusterState& state, FigureList* list);

}  // namespace henge
