#include "core/model/ring/tablet_map.h"

#include <algorithm>
#include <bitset>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

// Lower numbers stand for the partition of a together bucket, plus 1.
constexpr uint64_t kTabletListMark = kPartitionCount + 1;

}  // namespace

TabletMap TabletMap::Together(PartitionId home) {
  TabletMap map = Spread({&home, 1});
  map.is_together_ = true;
  return map;
}

TabletMap TabletMap::Spread(std::span<const PartitionId> partitions) {
  const size_t count = partitions.size();
  HENGE_CHECK(count > 0 && count <= kTabletsOfBucketMax);
  std::vector<Tablet> tablets(count);
  for (size_t i = 0; i < count; ++i) {
    tablets[i] = {static_cast<uint16_t>(i * kPartitionCount / count),
                  static_cast<uint16_t>((i + 1) * kPartitionCount / count - 1), partitions[i]};
  }
  TabletMap map;
  map.tablets_ = std::make_shared<const std::vector<Tablet>>(std::move(tablets));
  return map;
}

bool TabletMap::operator==(const TabletMap& other) const {
  return is_together_ == other.is_together_ && std::ranges::equal(listed(), other.listed());
}

std::optional<PartitionId> TabletMap::home() const {
  if (!is_together_) return std::nullopt;
  return tablets_->front().partition;
}

size_t TabletMap::size() const { return is_per_slot() ? kPartitionCount : tablets_->size(); }

Tablet TabletMap::operator[](size_t index) const {
  const auto slot = static_cast<uint16_t>(index);
  return is_per_slot() ? Tablet{slot, slot, PartitionId(slot)} : (*tablets_)[index];
}

PartitionId TabletMap::PartitionOfSlot(uint32_t slot) const {
  if (is_per_slot()) return PartitionId(static_cast<uint16_t>(slot));
  return std::ranges::lower_bound(*tablets_, static_cast<uint16_t>(slot), {}, &Tablet::last_slot)->partition;
}

PartitionId TabletMap::PartitionOfKey(std::string_view key) const {
  return is_together_ ? tablets_->front().partition : PartitionOfSlot(PartitionOf(key).value());
}

std::optional<Tablet> TabletMap::TabletIn(PartitionId partition) const {
  if (is_per_slot()) return (*this)[partition.value()];
  const auto found = std::ranges::find(*tablets_, partition, &Tablet::partition);
  if (found == tablets_->end()) return std::nullopt;
  return *found;
}

int TabletMap::NextPartition(int from) const {
  int next = is_per_slot() ? std::min(from, kPartitionCount) : kPartitionCount;
  for (const Tablet& tablet : listed()) {
    if (tablet.partition.value() >= from) next = std::min<int>(next, tablet.partition.value());
  }
  return next;
}

std::string TabletMap::CountInWords() const {
  if (is_together_) return "";
  return is_per_slot() ? "per-slot" : std::to_string(size());
}

void TabletMap::Write(ByteWriter* out) const {
  if (!is_ranged()) return out->Varint(is_together_ ? tablets_->front().partition.value() + 1U : 0U);
  out->Varint(kTabletListMark);
  for (const Tablet& tablet : *tablets_) {
    out->Varint(tablet.slots() - 1);
    out->Varint(tablet.partition.value());
  }
}

TabletMap TabletMap::Read(ByteReader* in) {
  const uint64_t first = in->VarintUpTo(kTabletListMark);
  if (first == 0 || !in->ok()) return {};
  if (first < kTabletListMark) return Together(PartitionId(static_cast<uint16_t>(first - 1)));
  std::vector<Tablet> tablets;
  std::bitset<kPartitionCount> used;
  for (uint64_t slot = 0; slot < kPartitionCount; slot += tablets.back().slots()) {
    const uint64_t last = slot + in->VarintUpTo(kPartitionCount - 1 - slot);
    const auto partition = static_cast<uint16_t>(in->VarintUpTo(kPartitionCount - 1));
    if (!in->ok() || used[partition] || tablets.size() == kTabletsOfBucketMax) {
      in->Fail();
      return {};
    }
    used.set(partition);
    tablets.push_back({static_cast<uint16_t>(slot), static_cast<uint16_t>(last), PartitionId(partition)});
  }
  TabletMap map;
  map.tablets_ = std::make_shared<const std::vector<Tablet>>(std::move(tablets));
  return map;
}

}  // namespace henge
