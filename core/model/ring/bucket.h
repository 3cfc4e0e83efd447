// A bucket: a namespace of keys with one conflict policy and its own defaults, as the cluster state lists it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "core/base/byte_codec.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/model/ring/tablet_map.h"
#include "core/model/versions/conflict.h"

namespace henge {

enum class BucketMode : uint8_t { kSloppy = 0, kStrict = 1 };

// The place that a write must have reached before it is acknowledged. So far only fsync; a lossy mode would have its
// own name.
enum class Durability : uint8_t { kFsync = 0 };

// As Redis's maxmemory-policy. The numbers are those on disk.
enum class EvictionPolicy : uint8_t {
  kNoEviction = 0,
  kAllKeysLru = 1,
  kVolatileLru = 2,
  kAllKeysLfu = 3,
  kVolatileTtl = 4
};

inline constexpr uint64_t kCacheBoundMin = uint64_t{1} << 20;
inline constexpr uint64_t kCacheBoundMax = uint64_t{1} << 46;

struct CacheSettings {
  uint64_t bytes_max = 0;  // on each node
  EvictionPolicy eviction = EvictionPolicy::kAllKeysLru;

  // So many collections of the largest size fill a cache.
  static constexpr size_t kLargestCollectionsOfCache = 10;

  bool operator==(const CacheSettings&) const = default;
  // Of memory, from kLevelOfCachePages on.
  size_t collection_bytes_max() const {
    return std::max<size_t>(bytes_max / kLargestCollectionsOfCache, kValueBytesMax);
  }
};

// What clients may do with a bucket at this site (S4, S21). The numbers are those on disk.
enum class SiteRole : uint8_t {
  kLocal = 0,       // it is not shared
  kHome = 1,        // anything, while other sites write, too
  kOnlyWriter = 2,  // anything, while the others only read
  kGuest = 3,       // all but pops and changes of streams
  kReader = 4,
  kLoading = 5,  // nothing, until the copy is complete
};

struct Bucket {
  BucketId id;
  std::string name;
  ConflictPolicy conflict = ConflictPolicy::kSiblings;  // never changes (P34)
  uint32_t read_quorum = 0;                             // for requests that name none; 0 = a majority
  uint32_t write_quorum = 0;
  BucketMode mode = BucketMode::kSloppy;  // kStrict: every request to the bucket is strict
  Durability durability = Durability::kFsync;
  uint64_t ttl_ms = 0;  // for puts that name no expiry, made absolute at the mint; 0 = none
  // Its keys have the types of Redis, and only a sequencer joins their siblings. Never changes.
  bool typed = false;
  TabletMap tablets = {};            // only a typed bucket lists any
  std::optional<int> redis_db = {};  // its number on the Redis port
  uint32_t key_events = 0;           // that its sequencers publish
  // A cache is a typed, strict bucket whose keys lie only in memory. Whether a bucket is one never changes.
  std::optional<CacheSettings> cache = {};
  BucketId first_id = {};  // of the first bucket in its line, if it is a successor
  ShareId share = {};      // not 0: other sites have it, too
  SiteRole role = SiteRole::kLocal;
  uint32_t conversions = 0;  // in its line, from kLevelOfTablets on
  // 0 until SWAPDB gives it another number. Each exchange raises it above those that both buckets had (T63).
  uint64_t exchange = 0;

  bool operator==(const Bucket&) const = default;
  // The contexts that clients hold are sealed with it, so they outlast a swap.
  BucketId lasting_id() const { return first_id == BucketId() ? id : first_id; }
  // Whether a conversion lies between an `earlier` bucket of its line and this one.
  bool IsConvertedSince(const Bucket& earlier) const {
    return conversions != earlier.conversions || tablets.is_together() != earlier.tablets.is_together();
  }
  bool shared() const { return share != ShareId(); }
  bool linearizable() const { return conflict == ConflictPolicy::kNone; }
};

// A typed bucket that is about to give its name and its settings to a successor, or to exchange its number with another
// bucket (docs/internals/design/0076-swaps.md).
struct BucketSwap {
  BucketId source;
  // The bucket into which its records are copied. It has no name yet. None: the successor will be empty.
  std::optional<Bucket> copy = {};
  uint64_t pause = 0;  // not 0: the source runs no commands. Random, so that it names one attempt

  bool operator==(const BucketSwap&) const = default;
};

// The records of this id are the promises of the partitions (core/model/messages/ballots.h). No cluster state lists it.
inline constexpr BucketId kPromiseBucket{UINT32_MAX};

// The pages of a typed bucket's collections have an id of their own, because any bytes are a valid key of a client. No
// cluster state lists it. It is dropped with its bucket.
inline constexpr uint32_t kPageBucketBit = uint32_t{1} << 31;
constexpr BucketId PageBucketOf(BucketId bucket) { return BucketId(bucket.value() | kPageBucketBit); }
constexpr bool IsPageBucket(BucketId id) { return (id.value() & kPageBucketBit) != 0 && id != kPromiseBucket; }
// The bucket that the records of `id` belong to.
constexpr BucketId ListedBucketOf(BucketId id) { return IsPageBucket(id) ? BucketId(id.value() ^ kPageBucketBit) : id; }

// INVALID_ARGUMENT unless `name` is 1 to kBucketNameBytesMax letters, digits, '-', '_' and '.', the first one a letter
// or a digit.
absl::Status CheckBucketName(std::string_view name);

// docs/internals/FORMAT.md, "Cluster state". DecodeBuckets fails `in` for what EncodeBuckets doesn't write for these
// arguments.
void EncodeBuckets(const std::vector<Bucket>& buckets, ByteWriter* out);
std::vector<Bucket> DecodeBuckets(ByteReader* in, uint32_t replicas, BucketId next_id);

// The same for the fields from `typed` on, which follow at the end of a state if any bucket uses them.
bool HasTypeFields(const Bucket& bucket);
void EncodeTypeFields(const std::vector<Bucket>& buckets, ByteWriter* out);
void DecodeTypeFields(ByteReader* in, std::vector<Bucket>* buckets);

// The same for the swaps, `first_id`, `exchange` and `splits_paused`, which follow these if there are any.
void EncodeSwaps(const std::vector<Bucket>& buckets, const std::vector<BucketSwap>& swaps, bool splits_paused,
                 ByteWriter* out);
std::vector<BucketSwap> DecodeSwaps(ByteReader* in, BucketId next_id, std::vector<Bucket>* buckets,
                                    bool* splits_paused);

}  // namespace henge
