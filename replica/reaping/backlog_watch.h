// Watches the dead records in this node's store, and keeps the throttles of a shard's writes up to date.
//
// Loop-affine, owned by the Reaper. It has no timer while all buckets have few dead records.
#pragma once

#include <functional>
#include <map>
#include <utility>

#include "core/runtime/environment.h"
#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "replica/model/reap_books.h"
#include "replica/reaping/reaping_options.h"
#include "storage/records/store_engine.h"

namespace henge {

class BacklogWatch {
 public:
  // All references outlive it. `can_reap` tells whether all members and sites that a bucket's rounds need are there.
  BacklogWatch(ShardEnvironment environment, const StoreEngine& engine, ReapBooks& books, ReapingFigures& figures,
               std::function<bool(BucketId)> can_reap)
      : env_(environment), engine_(engine), books_(books), figures_(figures), can_reap_(std::move(can_reap)) {}

  // Begins to watch if some bucket has many dead records. The watch ends by itself.
  void Check();

 private:
  using CountsOfBuckets = std::map<BucketId, WriteThrottle::Counts>;

  Task<void> Watch();
  // Returns the counts of the buckets that need a throttle, each together with its pages.
  CountsOfBuckets CountWatchedBuckets() const;

  ShardEnvironment env_;
  const StoreEngine& engine_;
  ReapBooks& books_;
  ReapingFigures& figures_;
  const std::function<bool(BucketId)> can_reap_;
  bool is_watching_ = false;
  TaskScope scope_;
};

}  // namespace henge
