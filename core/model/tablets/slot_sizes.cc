#include "core/model/tablets/slot_sizes.h"

#include <algorithm>

#include "core/model/ring/slot.h"

namespace henge {

// Also tracks the hash tag with the most bytes in the key's slot. It uses Boyer and Moore's majority vote, which needs
// no table of all tags.
void SlotSizes::Add(BucketId bucket, std::string_view key, uint64_t bytes) {
  const uint16_t number = PartitionOf(key).value();
  Tally& tally = slots_[number];
  tally.slot.number = number;
  tally.slot.bytes += bytes;
  bytes_ += bytes;
  const std::string_view tag = HashTag(key);
  if (tally.slot.bucket == bucket && tally.slot.tag == tag) {
    tally.lead += bytes;
  } else if (bytes <= tally.lead) {
    tally.lead -= bytes;
  } else {
    tally.lead = bytes - tally.lead;
    tally.slot.bucket = bucket;
    tally.slot.tag = tag;
  }
}

std::optional<SlotSizes::Division> SlotSizes::BestDivision() const {
  std::optional<Division> best;
  const Slot* below = nullptr;
  uint64_t bytes_below = 0;
  for (const auto& [number, tally] : slots_) {
    const uint64_t smaller = std::min(bytes_below, bytes_ - bytes_below);
    if (below != nullptr && (!best.has_value() || smaller > best->smaller_bytes)) {
      const bool borders_on_lower = below->bytes > tally.slot.bytes;
      best = {borders_on_lower ? static_cast<uint16_t>(below->number + 1) : number, smaller};
    }
    below = &tally.slot;
    bytes_below += tally.slot.bytes;
  }
  return best;
}

std::optional<SlotSizes::Slot> SlotSizes::Largest() const {
  if (slots_.empty()) return std::nullopt;
  return std::ranges::max_element(slots_, {}, [](const auto& one) { return one.second.slot.bytes; })->second.slot;
}

}  // namespace henge
