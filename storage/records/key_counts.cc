#include "storage/records/key_counts.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "core/base/byte_codec.h"
#include "core/model/versions/hlc.h"

namespace henge {
namespace {

constexpr uint8_t kCountsVersion = 1;
constexpr int kSlotsOfTtlLog2 = 4;
// About a second.
constexpr int kWidthLog2Min = 10;
// No clock gets there, and the end of a slot needs some bits less than a time.
constexpr int64_t kExpiryMaxMs = int64_t{1} << 56;
// Passed slots are forgotten once there are so many slots. Until then a clock that jumps ahead and back does no harm.
constexpr size_t kSlotsKept = 48;

}  // namespace

KeyKind KeyKind::Expiring(int64_t stamped_ms, int64_t expires_at_ms) {
  const int64_t expiry = std::clamp<int64_t>(expires_at_ms, 0, kExpiryMaxMs);
  const auto ttl = static_cast<uint64_t>(std::max<int64_t>(expiry - std::clamp<int64_t>(stamped_ms, 0, expiry), 1));
  const int width_log2 = std::max(kWidthLog2Min, static_cast<int>(std::bit_width(ttl)) - 1 - kSlotsOfTtlLog2);
  const int64_t end = ((expiry >> width_log2) + 1) << width_log2;
  return KeyKind(static_cast<uint64_t>(end) << kWidthBits | static_cast<uint64_t>(width_log2));
}

// Of several values the one that lives longest counts.
KeyKind KeyKind::Of(const Object& object) {
  if (object.empty()) return KeyKind();
  const Sibling* last = nullptr;
  for (const Sibling& sibling : object.siblings()) {
    if (sibling.tombstone) continue;
    if (sibling.expires_at_ms == 0) return Lasting();
    if (last == nullptr || sibling.expires_at_ms > last->expires_at_ms) last = &sibling;
  }
  if (last == nullptr) return Dead();
  const uint64_t stamp = std::max(last->hlc, last->touched);
  return Expiring(static_cast<int64_t>(stamp >> HybridClock::kLogicalBits), last->expires_at_ms);
}

void KeyCounts::Add(KeyKind kind, int64_t now_ms, OfBucket* counts) {
  if (!kind.exists()) return;
  ++counts->records;
  if (kind.lasting()) ++counts->lasting;
  if (!kind.expiring() || kind.slot_end_ms() <= now_ms) return;
  if (counts->expiring.size() >= kSlotsKept && !counts->expiring.contains(kind)) {
    std::erase_if(counts->expiring, [now_ms](const auto& slot) { return slot.first.slot_end_ms() <= now_ms; });
    if (counts->expiring.size() >= kSlotsMax) return;
  }
  ++counts->expiring[kind];
}

void KeyCounts::Remove(KeyKind kind, OfBucket* counts) {
  if (!kind.exists()) return;
  if (counts->records > 0) --counts->records;
  if (kind.lasting() && counts->lasting > 0) --counts->lasting;
  const auto slot = counts->expiring.find(kind);
  if (slot != counts->expiring.end() && --slot->second == 0) counts->expiring.erase(slot);
}

void KeyCounts::Apply(BucketId bucket, const KeyChange& change, int64_t now_ms) {
  if (change.before == change.after) return;
  OfBucket& counts = buckets_[bucket];
  Remove(change.before, &counts);
  Add(change.after, now_ms, &counts);
}

std::vector<BucketKeys> KeyCounts::At(int64_t now_ms) const {
  std::vector<BucketKeys> all;
  all.reserve(buckets_.size());
  for (const auto& [bucket, counts] : buckets_) {
    BucketKeys keys{.bucket = bucket, .records = counts.records, .live = counts.lasting};
    for (const auto& [kind, count] : counts.expiring) {
      const int64_t left = kind.slot_end_ms() - now_ms;
      if (left <= 0) continue;
      const bool passing = left < kind.slot_width_ms();
      keys.estimated = keys.estimated || passing;
      const double share = passing ? static_cast<double>(left) / static_cast<double>(kind.slot_width_ms()) : 1.0;
      keys.live += static_cast<uint64_t>(std::llround(static_cast<double>(count) * share));
    }
    all.push_back(keys);
  }
  return all;
}

std::string KeyCounts::Encode(BucketId bucket) const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kCountsVersion);
  const auto found = buckets_.find(bucket);
  const OfBucket counts = found == buckets_.end() ? OfBucket() : found->second;
  out.Varint(counts.records);
  out.Varint(counts.lasting);
  out.Varint(counts.expiring.size());
  for (const auto& [kind, count] : counts.expiring) {
    out.Fixed64(kind.code());
    out.Varint(count);
  }
  return bytes;
}

absl::Status KeyCounts::Decode(BucketId bucket, std::string_view bytes) {
  ByteReader in(bytes);
  const uint8_t version = in.Byte();
  OfBucket counts;
  counts.records = in.Varint();
  counts.lasting = in.Varint();
  for (size_t left = in.Count(sizeof(uint64_t) + 1); left > 0; --left) {
    const KeyKind kind = KeyKind::FromCode(in.Fixed64());
    counts.expiring[kind] = in.Varint();
  }
  if (version != kCountsVersion || !in.AtEnd()) return absl::DataLossError("the key counts of a bucket are damaged");
  buckets_[bucket] = std::move(counts);
  return absl::OkStatus();
}

}  // namespace henge
