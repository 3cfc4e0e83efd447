#include "core/model/ring/bucket_changes.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/nearest_name.h"
#include "core/base/status_macros.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/replica_count.h"
#include "core/model/ring/shared_buckets.h"

namespace henge {
namespace {

constexpr std::string_view kDefaultName = "default";
constexpr const char* kEvictionNames[] = {"noeviction", "allkeys-lru", "volatile-lru", "allkeys-lfu", "volatile-ttl"};

absl::Status CheckQuorumDefault(const char* which, uint32_t quorum, const ClusterState& state) {
  const uint32_t replicas = LeastReplicas(state);
  if (quorum <= replicas) return absl::OkStatus();
  if (quorum <= std::max(state.replicas, state.WantedReplicas())) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the bucket's ", which, " = ", quorum, " can't be met while the number of copies changes: some keys have ",
        replicas, ", or are to have that many. Give ", which, " from 1 to ", replicas,
        " or 0 for a majority, or see 'henge cluster plan' for what is left of the change"));
  }
  return absl::InvalidArgumentError(absl::StrCat("the bucket's ", which, " = ", quorum,
                                                 " can't be met: a key of this "
                                                 "cluster has ",
                                                 replicas, replicas == 1 ? " replica" : " replicas", ", give ", which,
                                                 " from 1 to ", replicas, ", or 0 for a majority"));
}

absl::Status CheckUsesMajority(const Bucket& bucket) {
  if (bucket.read_quorum == 0 && bucket.write_quorum == 0 && bucket.mode == BucketMode::kStrict) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "a ", KindOf(bucket), " bucket always uses a majority of the owners: leave out the quorums and the mode"));
}

absl::Status ApplyToCache(const BucketSettings& settings, Bucket* bucket) {
  if (!bucket->cache.has_value()) {
    if (!settings.bytes_max.has_value() && !settings.eviction.has_value()) return absl::OkStatus();
    return absl::InvalidArgumentError("only a cache has a bound and evicts keys: create one with --kind cache");
  }
  if (settings.durability.has_value())
    return absl::InvalidArgumentError("a cache has no disk: leave out the durability");
  CacheSettings& cache = *bucket->cache;
  cache = {settings.bytes_max.value_or(cache.bytes_max), settings.eviction.value_or(cache.eviction)};
  if (cache.bytes_max >= kCacheBoundMin && cache.bytes_max <= kCacheBoundMax) return CheckUsesMajority(*bucket);
  return absl::InvalidArgumentError(
      "a cache needs a bound from 1 MiB to 64 TiB for its memory on each node: give one such as --max-memory 256MiB");
}

absl::Status ApplyRedisDb(int number, const ClusterState& state, Bucket* bucket) {
  bucket->redis_db.reset();
  bucket->key_events = 0;
  if (number == kNoRedisDb) return absl::OkStatus();
  if (number < 0 || number >= kRedisDatabases) {
    return absl::InvalidArgumentError(
        absl::StrCat("there is no Redis database ", number, ": give a number from 0 to ", kRedisDatabases - 1));
  }
  if (!bucket->typed && !bucket->linearizable()) {
    return absl::InvalidArgumentError(
        "a versioned bucket can't be a Redis database: create one with --kind typed or --kind linearizable");
  }
  if (const Bucket* other = FindDatabase(state, number); other != nullptr && other->id != bucket->id) {
    return absl::FailedPreconditionError(absl::StrCat(
        "Redis database ", number, " is the bucket \"", other->name,
        "\": choose another number, or free this one with 'henge bucket set ", other->name, " --redis-db none'"));
  }
  bucket->redis_db = number;
  bucket->key_events = state.key_events;
  return absl::OkStatus();
}

absl::Status Apply(const BucketSettings& settings, const ClusterState& state, Bucket* bucket) {
  if (settings.redis_db.has_value()) HENGE_RETURN_IF_ERROR(ApplyRedisDb(*settings.redis_db, state, bucket));
  if (settings.read_quorum.has_value()) bucket->read_quorum = *settings.read_quorum;
  if (settings.write_quorum.has_value()) bucket->write_quorum = *settings.write_quorum;
  if (settings.mode.has_value()) bucket->mode = *settings.mode;
  if (settings.durability.has_value()) bucket->durability = *settings.durability;
  if (settings.ttl_ms.has_value()) bucket->ttl_ms = *settings.ttl_ms;
  if (bucket->linearizable()) HENGE_RETURN_IF_ERROR(CheckUsesMajority(*bucket));
  HENGE_RETURN_IF_ERROR(ApplyToCache(settings, bucket));
  HENGE_RETURN_IF_ERROR(CheckQuorumDefault("r", bucket->read_quorum, state));
  HENGE_RETURN_IF_ERROR(CheckQuorumDefault("w", bucket->write_quorum, state));
  return CheckTtl(bucket->ttl_ms);
}

absl::StatusOr<ClusterState> WithNewBucket(const ClusterState& state, Bucket bucket, const BucketSettings& settings) {
  HENGE_RETURN_IF_ERROR(CheckBucketName(bucket.name));
  if (const Bucket* there = state.FindBucket(bucket.name); there != nullptr) {
    const std::string kind = there->linearizable() || there->typed
                                 ? absl::StrCat("kind = ", KindOf(*there))
                                 : absl::StrCat("conflict = ", NameOf(there->conflict));
    return absl::AlreadyExistsError(absl::StrCat("there is a bucket \"", there->name, "\" already, with ", kind,
                                                 ": choose another name, or `set` this one"));
  }
  if (state.buckets.size() >= kBucketsMax || state.next_bucket_id.value() >= kPageBucketBit - 1) {
    return absl::ResourceExhaustedError(absl::StrCat("the cluster has ", state.buckets.size(),
                                                     " buckets and can't take another: drop one, or share one by a "
                                                     "prefix of the key"));
  }
  bucket.id = state.next_bucket_id;
  if (bucket.typed) HENGE_RETURN_IF_ERROR(CheckFeature("a typed bucket", kLevelOfTerms, state.level));
  if (bucket.linearizable()) {
    HENGE_RETURN_IF_ERROR(CheckFeature("a linearizable bucket", kLevelOfTerms, state.level));
    bucket.mode = BucketMode::kStrict;
  }
  HENGE_RETURN_IF_ERROR(Apply(settings, state, &bucket));
  ClusterState next = state;
  next.next_bucket_id = BucketId(state.next_bucket_id.value() + 1);
  next.buckets.push_back(std::move(bucket));
  return next;
}

std::vector<Bucket>::iterator Find(ClusterState& state, std::string_view name) {
  return std::find_if(state.buckets.begin(), state.buckets.end(), [name](const Bucket& b) { return b.name == name; });
}

absl::Status UnknownWord(const char* what, std::string_view word, const char* known) {
  return absl::InvalidArgumentError(
      absl::StrCat("there is no ", what, " \"", std::string(word.substr(0, kBucketNameBytesMax)), "\": give ", known));
}

}  // namespace

absl::Status NoSuchBucket(const ClusterState& state, std::string_view name) {
  const std::string shown(name.substr(0, kBucketNameBytesMax));
  std::vector<std::string> known;
  known.reserve(state.buckets.size());
  for (const Bucket& bucket : state.buckets) known.push_back(bucket.name);
  const std::string near = NearestName(shown, known);
  return absl::NotFoundError(absl::StrCat("no bucket is named \"", shown, "\"",
                                          near.empty() ? std::string(": see which there are by `henge bucket list`")
                                                       : absl::StrCat(", did you mean \"", near, "\"?")));
}

absl::StatusOr<ClusterState> CreateBucket(const ClusterState& state, std::string_view name, ConflictPolicy conflict,
                                          const BucketSettings& settings) {
  return WithNewBucket(state, {.name = std::string(name), .conflict = conflict}, settings);
}

absl::StatusOr<ClusterState> CreateTypedBucket(const ClusterState& state, std::string_view name,
                                               BucketPlacement placement, const BucketSettings& settings) {
  Bucket bucket{.name = std::string(name), .typed = true};
  bucket.tablets = placement == BucketPlacement::kTogether ? TabletMap::Together(HomeOfBucket(name)) : settings.tablets;
  return WithNewBucket(state, std::move(bucket), settings);
}

absl::StatusOr<ClusterState> CreateCache(const ClusterState& state, std::string_view name, BucketPlacement placement,
                                         const BucketSettings& settings) {
  HENGE_RETURN_IF_ERROR(CheckFeature("a cache", kLevelOfTerms, state.level));
  Bucket bucket{.name = std::string(name), .mode = BucketMode::kStrict, .typed = true, .cache = CacheSettings()};
  bucket.tablets = placement == BucketPlacement::kTogether ? TabletMap::Together(HomeOfBucket(name)) : settings.tablets;
  return WithNewBucket(state, std::move(bucket), settings);
}

uint64_t CacheBytesOf(const ClusterState& state) {
  uint64_t sum = 0;
  for (const Bucket& bucket : state.buckets) sum += bucket.cache.has_value() ? bucket.cache->bytes_max : 0;
  return sum;
}

absl::Status CheckIsStored(const Bucket& bucket, const char* use) {
  if (!bucket.cache.has_value()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the bucket '", bucket.name, "' is a cache, whose keys lie only in memory, so it can't ", use));
}

absl::StatusOr<ClusterState> SetBucket(const ClusterState& state, std::string_view name,
                                       const BucketSettings& settings) {
  ClusterState next = state;
  auto bucket = Find(next, name);
  if (bucket == next.buckets.end()) return NoSuchBucket(state, name);
  if (!settings.read_quorum && !settings.write_quorum && !settings.mode && !settings.durability && !settings.ttl_ms &&
      !settings.redis_db && !settings.bytes_max && !settings.eviction) {
    return absl::InvalidArgumentError(
        "nothing to change was given: name r, w, mode, durability, ttl, redis-db, max-memory or eviction");
  }
  HENGE_RETURN_IF_ERROR(Apply(settings, state, &*bucket));
  if (!bucket->shared()) return next;
  Share& share = *next.sites.map.Find(bucket->share);
  if (bucket->mode == BucketMode::kStrict && !share.home.value.only_writer) {
    return absl::FailedPreconditionError(absl::StrCat("all sites write the bucket \"", bucket->name,
                                                      "\", so it can't be strict: first run 'henge bucket share ",
                                                      bucket->name, " --writers home'"));
  }
  ShareDefaults defaults = share.defaults.value;
  defaults.ttl_ms = bucket->ttl_ms;
  if (settings.redis_db.has_value()) defaults.redis_db = bucket->redis_db;
  share.defaults.Set(next.sites.self, defaults);
  return FollowSiteMap(std::move(next));
}

absl::StatusOr<ClusterState> DropBucket(const ClusterState& state, std::string_view name) {
  if (name == kDefaultName) {
    return absl::FailedPreconditionError(
        "the bucket \"default\" can't be dropped: clients that name no bucket use it; delete its keys instead");
  }
  ClusterState next = state;
  auto bucket = Find(next, name);
  if (bucket == next.buckets.end()) return NoSuchBucket(state, name);
  if (bucket->shared()) {
    next.sites.map.Find(bucket->share)->dropped = true;
    return FollowSiteMap(std::move(next));
  }
  std::erase_if(next.swaps, [&bucket](const BucketSwap& swap) { return swap.source == bucket->id; });
  next.buckets.erase(bucket);
  return next;
}

const char* NameOf(ConflictPolicy conflict) {
  if (conflict == ConflictPolicy::kNone) return "none";
  return conflict == ConflictPolicy::kSiblings ? "siblings" : "lww";
}
const char* KindOf(const Bucket& bucket) {
  if (bucket.typed) return bucket.cache.has_value() ? "cache" : "typed";
  return bucket.linearizable() ? "linearizable" : "versioned";
}
const char* PlacementOf(const Bucket& bucket) { return bucket.tablets.is_together() ? "together" : "spread"; }
const char* NameOf(BucketMode mode) { return mode == BucketMode::kSloppy ? "sloppy" : "strict"; }
const char* NameOf([[maybe_unused]] Durability durability) { return "fsync"; }

const char* NameOf(EvictionPolicy policy) { return kEvictionNames[static_cast<size_t>(policy)]; }

absl::StatusOr<EvictionPolicy> ParseEvictionPolicy(std::string_view word) {
  const auto* const found = std::find(std::begin(kEvictionNames), std::end(kEvictionNames), word);
  if (found != std::end(kEvictionNames)) return static_cast<EvictionPolicy>(found - kEvictionNames);
  return UnknownWord("eviction policy", word, "noeviction, allkeys-lru, volatile-lru, allkeys-lfu or volatile-ttl");
}

absl::StatusOr<ConflictPolicy> ParseConflict(std::string_view word) {
  if (word == "siblings") return ConflictPolicy::kSiblings;
  if (word == "lww") return ConflictPolicy::kLastWriterWins;
  if (word == "none") return ConflictPolicy::kNone;
  return UnknownWord("conflict policy", word, "siblings or lww");
}

absl::StatusOr<ConflictPolicy> ParseKindAndConflict(std::string_view kind, std::string_view conflict) {
  if (kind == "typed" || kind == "cache") {
    if (conflict.empty() || conflict == "siblings") return ConflictPolicy::kSiblings;
    if (kind == "cache") return absl::InvalidArgumentError("a cache has no conflicts: leave out the conflict policy");
    return absl::InvalidArgumentError(
        "a typed bucket merges concurrent writes by their type: leave out the conflict policy");
  }
  const bool linearizable = kind == "linearizable";
  if (!linearizable && !kind.empty() && kind != "versioned") {
    return UnknownWord("kind of bucket", kind, "versioned, linearizable, typed or cache");
  }
  if (conflict.empty()) return linearizable ? ConflictPolicy::kNone : ConflictPolicy::kSiblings;
  HENGE_ASSIGN_OR_RETURN(const ConflictPolicy policy, ParseConflict(conflict));
  if (kind.empty() || linearizable == (policy == ConflictPolicy::kNone)) return policy;
  return absl::InvalidArgumentError(
      "a linearizable bucket has no conflicts, and a versioned one has: leave out the kind or the conflict policy");
}

absl::StatusOr<BucketPlacement> ParsePlacement(std::string_view word) {
  if (word.empty() || word == "together") return BucketPlacement::kTogether;
  if (word == "spread") return BucketPlacement::kSpread;
  return UnknownWord("placement", word, "together or spread");
}

absl::StatusOr<BucketMode> ParseBucketMode(std::string_view word) {
  if (word == "sloppy") return BucketMode::kSloppy;
  if (word == "strict") return BucketMode::kStrict;
  return UnknownWord("quorum mode", word, "sloppy or strict");
}

absl::StatusOr<Durability> ParseDurability(std::string_view word) {
  if (word == "fsync") return Durability::kFsync;
  if (word == "relaxed") {
    return absl::InvalidArgumentError(
        "durability relaxed, which may lose acknowledged writes, is not served by this version: give fsync");
  }
  return UnknownWord("durability", word, "fsync");
}

}  // namespace henge
