#include "storage/records/key_counts.h"

#include <algorithm>
#include <cmath>

#include "core/base/byte_codec.h"

namespace henge {
namespace {

constexpr uint8_t kCountsVersion = 1;
// Passed slots are forgotten once there are so many slots. Until then a clock that jumps ahead and back does no harm.
constexpr size_t kSlotsKept = 48;

}  // namespace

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

void KeyCounts::Remove(KeyKind kind, uint64_t records, OfBucket* counts) {
  if (!kind.exists()) return;
  counts->records -= std::min(counts->records, records);
  if (kind.lasting()) counts->lasting -= std::min(counts->lasting, records);
  const auto slot = counts->expiring.find(kind);
  if (slot == counts->expiring.end()) return;
  slot->second -= std::min(slot->second, records);
  if (slot->second == 0) counts->expiring.erase(slot);
}

void KeyCounts::Apply(BucketId bucket, const KeyChange& change, int64_t now_ms) {
  const KeyKind before = change.before;
  const bool was_dead = before.exists() && !before.lasting() && (!before.expiring() || before.slot_end_ms() <= now_ms);
  if (before == change.after && !was_dead) return;
  OfBucket& counts = buckets_[bucket];
  if (was_dead || !change.after.exists()) ++counts.cleared;
  if (before == change.after) return;
  Remove(change.before, 1, &counts);
  Add(change.after, now_ms, &counts);
}

std::vector<BucketKeys> KeyCounts::At(int64_t now_ms) const {
  std::vector<BucketKeys> all;
  all.reserve(buckets_.size());
  for (const auto& [bucket, counts] : buckets_) {
    BucketKeys keys{.bucket = bucket, .records = counts.records, .live = counts.lasting, .cleared = counts.cleared};
    for (const auto& [kind, count] : counts.expiring) {
      const int64_t left = kind.slot_end_ms() - now_ms;
      if (left <= 0) continue;
      const bool passing = left < kind.slot_width_ms();
      keys.estimated = keys.estimated || passing;
      const double share = passing ? static_cast<double>(left) / static_cast<double>(kind.slot_width_ms()) : 1.0;
      const auto live = static_cast<uint64_t>(std::llround(static_cast<double>(count) * share));
      keys.live += live;
      keys.expiring.Add({live, static_cast<uint64_t>(left - std::min(left, kind.slot_width_ms()) / 2)});
      keys.undecided += count - std::min(count, live);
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
