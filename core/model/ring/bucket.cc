#include "core/model/ring/bucket.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace henge {
namespace {

constexpr size_t kBucketBytesMin = 8;
// The bits above a bucket id are 0 in the states of release 0.4.
constexpr int kBucketIdBits = 32;
constexpr uint64_t kSplitsPausedMark = uint64_t{1} << kBucketIdBits;
constexpr uint64_t kExchangesMark = kSplitsPausedMark << 1;

bool HasExchanges(const std::vector<Bucket>& buckets) {
  return std::ranges::any_of(buckets, [](const Bucket& bucket) { return bucket.exchange != 0; });
}

// It is the only conversion of release 0.4, and needs no tablets in its bytes.
bool IsTogetherToPerSlot(const Bucket& source, const Bucket& copy) {
  return source.tablets.is_together() && copy.tablets.is_per_slot();
}

template <class Enum>
Enum ReadEnum(ByteReader* in, Enum last) {
  const uint8_t value = in->Byte();
  if (value > static_cast<uint8_t>(last)) in->Fail();
  return static_cast<Enum>(value);
}

}  // namespace

absl::Status CheckBucketName(std::string_view name) {
  if (name.empty()) return absl::InvalidArgumentError("the bucket's name is empty: give it one");
  if (name.size() > kBucketNameBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the bucket's name has ", name.size(), " bytes, the limit is ", kBucketNameBytesMax));
  }
  const bool known = std::all_of(name.begin(), name.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_' || c == '.';
  });
  if (known && absl::ascii_isalnum(static_cast<unsigned char>(name[0]))) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "a bucket's name holds letters, digits, '-', '_' and '.', and begins with a letter or a digit: choose another");
}

void EncodeBuckets(const std::vector<Bucket>& buckets, ByteWriter* out) {
  out->Varint(buckets.size());
  for (const Bucket& bucket : buckets) {
    out->Varint(bucket.id.value());
    out->String(bucket.name);
    out->Byte(static_cast<uint8_t>(bucket.conflict));
    out->Varint(bucket.read_quorum);
    out->Varint(bucket.write_quorum);
    out->Byte(static_cast<uint8_t>(bucket.mode));
    out->Byte(static_cast<uint8_t>(bucket.durability));
    out->Varint(bucket.ttl_ms);
  }
}

std::vector<Bucket> DecodeBuckets(ByteReader* in, uint32_t replicas, BucketId next_id) {
  std::vector<Bucket> buckets;
  const size_t count = std::min(in->Count(kBucketBytesMin), kBucketsMax + 1);
  if (count > kBucketsMax) in->Fail();
  for (size_t i = 0; in->ok() && i < count; ++i) {
    Bucket bucket;
    bucket.id = BucketId(static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)));
    const std::string_view name = in->String();
    if (name.size() > kBucketNameBytesMax) in->Fail();
    if (in->ok()) bucket.name = std::string(name);
    bucket.conflict = ReadEnum(in, ConflictPolicy::kNone);
    bucket.read_quorum = static_cast<uint32_t>(in->VarintUpTo(replicas));
    bucket.write_quorum = static_cast<uint32_t>(in->VarintUpTo(replicas));
    bucket.mode = ReadEnum(in, BucketMode::kStrict);
    bucket.durability = ReadEnum(in, Durability::kFsync);
    bucket.ttl_ms = in->VarintUpTo(kTtlMsMax);
    const BucketId previous = buckets.empty() ? BucketId(0) : buckets.back().id;
    if (bucket.id <= previous || bucket.id >= next_id) in->Fail();
    buckets.push_back(std::move(bucket));
  }
  return buckets;
}

bool HasTypeFields(const Bucket& bucket) { return bucket.typed || bucket.redis_db.has_value(); }

void EncodeTypeFields(const std::vector<Bucket>& buckets, ByteWriter* out) {
  for (const Bucket& bucket : buckets) {
    out->Byte(bucket.cache.has_value() ? 2 : bucket.typed ? 1 : 0);
    if (bucket.cache.has_value()) {
      out->Varint(bucket.cache->bytes_max);
      out->Byte(static_cast<uint8_t>(bucket.cache->eviction));
    }
    bucket.tablets.Write(out);
    out->Varint(bucket.redis_db.has_value() ? static_cast<uint64_t>(*bucket.redis_db) + 1 : 0);
    out->Varint(bucket.key_events);
  }
}

void DecodeTypeFields(ByteReader* in, std::vector<Bucket>* buckets) {
  std::set<uint64_t> numbers;
  for (Bucket& bucket : *buckets) {
    const uint64_t kind = in->VarintUpTo(bucket.conflict == ConflictPolicy::kSiblings ? 2 : 0);
    bucket.typed = kind != 0;
    if (kind == 2) {
      bucket.cache = CacheSettings{in->VarintUpTo(kCacheBoundMax), ReadEnum(in, EvictionPolicy::kVolatileTtl)};
      if (bucket.cache->bytes_max < kCacheBoundMin || bucket.mode != BucketMode::kStrict) in->Fail();
    }
    bucket.tablets = TabletMap::Read(in);
    if (!bucket.typed && !bucket.tablets.is_per_slot()) in->Fail();
    const uint64_t number = in->VarintUpTo(bucket.typed || bucket.linearizable() ? kRedisDatabases : 0);
    if (number != 0) bucket.redis_db = static_cast<int>(number - 1);
    if (number != 0 && !numbers.insert(number).second) in->Fail();
    bucket.key_events = static_cast<uint32_t>(in->VarintUpTo(HasTypeFields(bucket) ? UINT32_MAX : 0));
  }
}

void EncodeSwaps(const std::vector<Bucket>& buckets, const std::vector<BucketSwap>& swaps, bool splits_paused,
                 ByteWriter* out) {
  for (const Bucket& bucket : buckets)
    out->Varint(uint64_t{bucket.conversions} << kBucketIdBits | bucket.first_id.value());
  const bool has_exchanges = HasExchanges(buckets);
  out->Varint(swaps.size() | (splits_paused ? kSplitsPausedMark : 0) | (has_exchanges ? kExchangesMark : 0));
  if (has_exchanges) {
    for (const Bucket& bucket : buckets) out->Varint(bucket.exchange);
  }
  for (const BucketSwap& swap : swaps) {
    out->Varint(swap.source.value());
    const Bucket& source = *std::ranges::find(buckets, swap.source, &Bucket::id);
    const bool has_tablets = swap.copy.has_value() && !IsTogetherToPerSlot(source, *swap.copy);
    out->Varint(uint64_t{has_tablets} << kBucketIdBits | (swap.copy.has_value() ? swap.copy->id.value() : 0));
    if (has_tablets) swap.copy->tablets.Write(out);
    out->Fixed64(swap.pause);
  }
}

std::vector<BucketSwap> DecodeSwaps(ByteReader* in, BucketId next_id, std::vector<Bucket>* buckets,
                                    bool* splits_paused) {
  std::set<BucketId> taken;
  for (Bucket& bucket : *buckets) {
    const uint64_t line = in->VarintUpTo(bucket.typed ? UINT64_MAX : 0);
    bucket.first_id = BucketId(static_cast<uint32_t>(line));
    bucket.conversions = static_cast<uint32_t>(line >> kBucketIdBits);
    if (bucket.first_id >= bucket.id || (line != 0 && bucket.first_id == BucketId())) in->Fail();
    taken.insert(bucket.id);
  }
  std::set<BucketId> sources;
  const uint64_t marked_count = in->Varint();
  const uint64_t count = marked_count & ~(kSplitsPausedMark | kExchangesMark);
  *splits_paused = (marked_count & kSplitsPausedMark) != 0;
  if ((marked_count & kExchangesMark) != 0) {
    for (Bucket& bucket : *buckets) bucket.exchange = in->VarintUpTo(bucket.typed ? UINT64_MAX : 0);
    if (!HasExchanges(*buckets)) in->Fail();
  }
  if (count > buckets->size()) in->Fail();
  std::vector<BucketSwap> swaps(in->ok() ? count : 0);
  for (BucketSwap& swap : swaps) {
    swap.source = BucketId(static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)));
    const uint64_t marked_copy = in->VarintUpTo(uint64_t{1} << kBucketIdBits | UINT32_MAX);
    const BucketId copy(static_cast<uint32_t>(marked_copy));
    const bool has_tablets = marked_copy != copy.value();
    const TabletMap tablets = has_tablets ? TabletMap::Read(in) : TabletMap();
    swap.pause = in->Fixed64();
    const auto source = std::ranges::find(*buckets, swap.source, &Bucket::id);
    if (source == buckets->end() || !source->typed || !sources.insert(swap.source).second) {
      in->Fail();
    } else if (marked_copy != 0) {
      if (copy < swap.source || copy >= next_id || !taken.insert(copy).second) in->Fail();
      swap.copy = Bucket{.id = copy, .name = {}, .typed = true, .tablets = tablets};
      if (has_tablets == IsTogetherToPerSlot(*source, *swap.copy)) in->Fail();
    } else if (swap.pause == 0) {
      in->Fail();
    }
  }
  return swaps;
}

}  // namespace henge
