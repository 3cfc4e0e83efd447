#include "tools/cli/backup/restored_settings.h"

#include <chrono>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/tablets/tablet_choice.h"
#include "tools/cli/common/bucket_quorums.h"
#include "tools/cli/common/giving_way.h"
#include "tools/cli/transfer/all_buckets.h"

namespace henge::cli {
namespace {

// Returns the options that recreate the bucket as it was.
BucketOptions OptionsOfRestored(const WantedBucket& wanted) {
  HENGE_CHECK(wanted.from != nullptr);
  const Bucket& from = *wanted.from;
  BucketOptions options{.name = wanted.to,
                        .conflict = NameOf(from.conflict),
                        .read_quorum = from.read_quorum,
                        .write_quorum = from.write_quorum,
                        .mode = NameOf(from.mode),
                        .durability = NameOf(from.durability),
                        .ttl = std::chrono::milliseconds(static_cast<int64_t>(from.ttl_ms)),
                        .redis_db = wanted.number()};
  if (from.typed) {
    options.kind = KindOf(from);
    options.placement = PlacementOf(from);
    options.tablets =
        wanted.has_automatic_tablets ? AutomaticTabletsWord(from.tablets.size()) : from.tablets.CountInWords();
  }
  if (from.cache.has_value()) {
    options.durability.clear();
    options.max_memory_bytes = from.cache->bytes_max;
    options.eviction = NameOf(from.cache->eviction);
  }
  return options;
}

}  // namespace

absl::Status CheckNumberIsFree(Context& context, const ClusterState& now, const WantedBucket& wanted) {
  HENGE_ASSIGN_OR_RETURN(const auto giving_way, BucketsGivingWay(context, now, wanted.to, wanted.number()));
  const Bucket* keeper = KeeperOfNumber(now, wanted.to, wanted.number(), giving_way);
  if (keeper == nullptr) return absl::OkStatus();
  return absl::AlreadyExistsError(absl::StrCat(
      "bucket ", wanted.to, " was Redis database ", *keeper->redis_db, ", which is ", keeper->name,
      " here, so clients wouldn't see its keys. Nothing was restored. Free the number with 'henge bucket set ",
      keeper->name, " --redis-db none', or restore without it by --into ", wanted.to, "=NAME"));
}

absl::Status BringSettings(Context& context, const ClusterState& then, const ClusterState& now,
                           const WantedBucket& wanted, RestoreInto into) {
  BucketOptions options = OptionsOfRestored(wanted);
  const bool renamed = wanted.to != wanted.from->name;
  const Bucket* there = now.FindBucket(wanted.to);
  const bool keeps_settings = into == RestoreInto::kSame || (into == RestoreInto::kEmpty && renamed);
  if (there != nullptr && (renamed || keeps_settings)) options.redis_db = there->redis_db;
  if (wanted.from->redis_db.has_value() && !options.redis_db.has_value()) {
    context.Say(absl::StrCat("bucket ", wanted.to, " has no number on the Redis port: 'henge bucket set ", wanted.to,
                             " --redis-db N' gives it one"));
  }
  if (keeps_settings) {
    if (there != nullptr) WarnOfQuorumGap(context, now, *there);
    return absl::OkStatus();
  }
  FitRestoredQuorums(context, then, now, &options);
  if (into == RestoreInto::kEmpty) return BringBucket(context, options);
  // An existing database without any record, even a deleted one, can be reused. If its placement matches the backup's,
  // it is kept instead of recreated, so its clients notice nothing.
  if (there != nullptr) {
    HENGE_ASSIGN_OR_RETURN(auto keys, CountKeys(context, now));
    if (keys[there->id.value()].records == 0) return BringBucket(context, options);
  }
  return BringNewBucket(context, options);
}

void BringCaches(Context& context, const ClusterState& then, const ClusterState& now) {
  for (const Bucket& bucket : then.buckets) {
    const Bucket* there = now.FindBucket(bucket.name);
    if (!bucket.cache.has_value() || (there != nullptr && there->cache.has_value())) continue;
    const WantedBucket wanted{&bucket, bucket.name, HasAutomaticTablets(bucket.tablets, then)};
    const absl::Status made = BringNewBucket(context, OptionsOfRestored(wanted));
    if (made.ok()) {
      context.Say(absl::StrCat("cache ", bucket.name, " was created; a backup has none of its keys"));
      continue;
    }
    context.Say(absl::StrCat("cache ", bucket.name, " was not created (", made.message(),
                             "). To have it again: henge bucket create ", bucket.name, " --kind cache --placement ",
                             PlacementOf(bucket), " --max-memory ", bucket.cache->bytes_max, " --eviction ",
                             NameOf(bucket.cache->eviction),
                             bucket.redis_db.has_value() ? absl::StrCat(" --redis-db ", *bucket.redis_db) : ""));
  }
}

}  // namespace henge::cli
