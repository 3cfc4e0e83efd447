#include "core/model/ring/databases.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

std::string DefaultDatabaseName(int number) { return absl::StrCat("redis-", number); }

// Returns "redis-N" for a new database. If SWAPDB has moved that bucket to number M, it tries "redis-M", and so on.
std::string NameOfNewDatabase(const ClusterState& state, int number) {
  for (int step = 0; step < kRedisDatabases; ++step) {
    const Bucket* const there = state.FindBucket(DefaultDatabaseName(number));
    if (there == nullptr || there->exchange == 0 || !there->redis_db.has_value()) break;
    number = *there->redis_db;
  }
  return DefaultDatabaseName(number);
}

}  // namespace

const Bucket* FindDatabase(const ClusterState& state, int number) {
  const auto found = std::find_if(state.buckets.begin(), state.buckets.end(),
                                  [number](const Bucket& bucket) { return bucket.redis_db == number; });
  return found == state.buckets.end() ? nullptr : &*found;
}

std::string DatabaseName(const ClusterState& state, int number) {
  const Bucket* bucket = FindDatabase(state, number);
  return bucket == nullptr ? NameOfNewDatabase(state, number) : bucket->name;
}

PartitionId HomeOfBucket(std::string_view name) {
  for (int number = 0; number < kRedisDatabases; ++number) {
    if (name == DefaultDatabaseName(number)) return PartitionOf("redis");
  }
  return PartitionOf(name);
}

absl::StatusOr<ClusterState> CreateDatabase(const ClusterState& state, int number) {
  if (FindDatabase(state, number) != nullptr) return absl::AlreadyExistsError("the database exists already");
  const std::string name = NameOfNewDatabase(state, number);
  const Bucket* there = state.FindBucket(name);
  if (there == nullptr) return CreateTypedBucket(state, name, BucketPlacement::kTogether, {.redis_db = number});
  if (there->typed && !there->redis_db.has_value() && !there->shared())
    return SetBucket(state, name, {.redis_db = number});
  return absl::FailedPreconditionError(
      absl::StrCat("database ", number, " has no bucket, and the name \"", name,
                   "\" is in use: make one with 'henge bucket create NAME --kind typed --redis-db ", number, "'"));
}

absl::StatusOr<ClusterState> WithKeyEvents(const ClusterState& state, uint32_t mask) {
  HENGE_RETURN_IF_ERROR(CheckFeature("a key event", kLevelOfTerms, state.level));
  ClusterState next = state;
  next.key_events = mask;
  for (Bucket& bucket : next.buckets) {
    if (bucket.redis_db.has_value()) bucket.key_events = mask;
  }
  return next;
}

ClusterState WithoutTypes(ClusterState state) {
  state.key_events = 0;
  for (Bucket& bucket : state.buckets) {
    if (bucket.typed) bucket.conflict = ConflictPolicy::kLastWriterWins;
    bucket.typed = false;
    bucket.cache.reset();
    bucket.tablets = TabletMap();
    bucket.redis_db.reset();
    bucket.key_events = 0;
  }
  return state;
}

}  // namespace henge
