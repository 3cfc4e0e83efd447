#include "core/model/ring/tablet_map.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

// An encoded map begins with a number. It is 0 if each slot has its own partition, and the partition plus 1 if all keys
// lie in one partition. This value means that a list of tablets follows.
constexpr uint64_t kTabletListMark = kPartitionCount + 1;
// Replaces kTabletListMark if a split is in progress and has a chosen dividing slot (TabletSplit::middle).
constexpr uint64_t kUnevenSplitMark = kTabletListMark + 1;

std::vector<PartitionId> SortedPartitionsOf(std::span<const Tablet> tablets) {
  std::vector<PartitionId> partitions(tablets.size());
  std::ranges::transform(tablets, partitions.begin(), &Tablet::partition);
  std::ranges::sort(partitions);
  return partitions;
}

uint16_t ReadSlotNumber(ByteReader* in) { return static_cast<uint16_t>(in->VarintUpTo(kPartitionCount - 1)); }

void WriteTablet(const Tablet& tablet, ByteWriter* out) {
  out->Varint(tablet.slots() - 1);
  out->Varint(tablet.partition.value());
}

Tablet ReadTablet(uint16_t first_slot, ByteReader* in) {
  const auto last_slot = static_cast<uint16_t>(first_slot + in->VarintUpTo(kPartitionCount - 1 - first_slot));
  return {first_slot, last_slot, PartitionId(ReadSlotNumber(in))};
}

}  // namespace

std::array<Tablet, 2> TabletSplit::Halves() const {
  const auto upper = middle != 0 ? middle : static_cast<uint16_t>(source.first_slot + source.slots() / 2);
  return {Tablet{source.first_slot, static_cast<uint16_t>(upper - 1), low}, Tablet{upper, source.last_slot, high}};
}

void TabletMap::SetLists(std::vector<Tablet> tablets, std::vector<Tablet> former) {
  Lists lists{std::move(tablets), std::move(former), {}, {}};
  lists.used = SortedPartitionsOf(lists.tablets);
  lists.given_up = SortedPartitionsOf(lists.former);
  lists_ = std::make_shared<const Lists>(std::move(lists));
}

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
  map.SetLists(std::move(tablets), {});
  return map;
}

bool TabletMap::operator==(const TabletMap& other) const {
  return HasTabletsOf(other) && std::ranges::equal(former(), other.former()) && split_ == other.split_ &&
         chosen_for_ == other.chosen_for_;
}

bool TabletMap::HasTabletsOf(const TabletMap& other) const {
  return is_together_ == other.is_together_ && std::ranges::equal(listed(), other.listed());
}

std::optional<PartitionId> TabletMap::home() const {
  if (!is_together_) return std::nullopt;
  return lists_->tablets.front().partition;
}

size_t TabletMap::size() const { return is_per_slot() ? kPartitionCount : lists_->tablets.size(); }

Tablet TabletMap::operator[](size_t index) const {
  HENGE_CHECK(is_per_slot() || index < lists_->tablets.size());
  const auto slot = static_cast<uint16_t>(index);
  return is_per_slot() ? Tablet{slot, slot, PartitionId(slot)} : lists_->tablets[index];
}

PartitionId TabletMap::PartitionOfSlot(uint32_t slot) const {
  if (is_per_slot()) return PartitionId(static_cast<uint16_t>(slot));
  HENGE_CHECK(slot < kPartitionCount);
  return std::ranges::lower_bound(lists_->tablets, static_cast<uint16_t>(slot), {}, &Tablet::last_slot)->partition;
}

PartitionId TabletMap::PartitionOfKey(std::string_view key) const {
  return is_together_ ? lists_->tablets.front().partition : PartitionOfSlot(PartitionOf(key).value());
}

std::optional<Tablet> TabletMap::TabletIn(PartitionId partition) const {
  if (is_per_slot()) return (*this)[partition.value()];
  const auto found = std::ranges::find(lists_->tablets, partition, &Tablet::partition);
  if (found == lists_->tablets.end()) return std::nullopt;
  return *found;
}

bool TabletMap::Uses(PartitionId partition) const {
  return is_per_slot() || std::ranges::binary_search(lists_->used, partition);
}

bool TabletMap::IsFormer(PartitionId partition) const {
  return !is_per_slot() && std::ranges::binary_search(lists_->given_up, partition);
}

int TabletMap::PartitionAfter(PartitionId listed_one) const {
  const std::optional<Tablet> tablet = TabletIn(listed_one);
  if (!tablet.has_value() || tablet->last_slot == kPartitionCount - 1) return kPartitionCount;
  return PartitionOfSlot(tablet->last_slot + 1U).value();
}

int TabletMap::PartitionToResume(int partition) const {
  if (partition >= kPartitionCount) return kPartitionCount;
  const PartitionId named(static_cast<uint16_t>(partition));
  if (Uses(named)) return partition;
  if (is_together_ && named > PartitionOfSlot(0)) return kPartitionCount;
  const auto was = std::ranges::find(lists_->former, named, &Tablet::partition);
  return PartitionOfSlot(was == lists_->former.end() ? 0 : was->first_slot).value();
}

bool TabletMap::MaySplit(const TabletSplit& split) const {
  const auto is_new = [this](PartitionId target) {
    return target != PartitionId(0) && !Uses(target) && !IsFormer(target);
  };
  if (split.middle != 0 && (split.middle <= split.source.first_slot || split.middle > split.source.last_slot))
    return false;
  return is_ranged() && size() < kTabletsOfBucketMax && TabletIn(split.source.partition) == split.source &&
         split.source.slots() > 1 && split.low != split.high && is_new(split.low) && is_new(split.high);
}

TabletMap TabletMap::WithSplit(const TabletSplit& split) const {
  HENGE_CHECK(MaySplit(split));  // A bucket must never reuse a partition (T59).
  TabletMap next = *this;
  next.split_ = split;
  return next;
}

TabletMap TabletMap::AfterSplit() const {
  if (!split_.has_value()) return *this;
  Lists lists = *lists_;
  const auto [low, high] = split_->Halves();
  const auto source = std::ranges::find(lists.tablets, split_->source);
  HENGE_CHECK(source != lists.tablets.end());
  lists.former.push_back(std::exchange(*source, high));
  lists.tablets.insert(source, low);
  TabletMap next = *this;
  next.split_.reset();
  next.SetLists(std::move(lists.tablets), std::move(lists.former));
  return next;
}

TabletMap TabletMap::WithSplitCancelled() const {
  if (!split_.has_value()) return *this;
  std::vector<Tablet> former = lists_->former;
  for (const Tablet& half : split_->Halves()) former.push_back(half);
  TabletMap next = *this;
  next.split_.reset();
  next.SetLists(lists_->tablets, std::move(former));
  return next;
}

TabletMap TabletMap::Renewed(uint32_t chosen_for) const {
  if (!is_ranged()) return *this;
  TabletMap next;
  next.SetLists(lists_->tablets, {});
  next.chosen_for_ = chosen_for;
  return next;
}

bool TabletMap::HasEachPartitionOnce() const {
  std::vector<PartitionId> all;
  std::ranges::merge(lists_->used, lists_->given_up, std::back_inserter(all));
  return std::ranges::adjacent_find(all) == all.end();
}

std::string TabletMap::CountInWords() const {
  if (is_together_) return "";
  return is_per_slot() ? "per-slot" : std::to_string(size());
}

void TabletMap::Write(ByteWriter* out) const {
  if (!is_ranged()) return out->Varint(is_together_ ? lists_->tablets.front().partition.value() + 1U : 0U);
  const bool is_uneven = split_.has_value() && split_->middle != 0;
  out->Varint(is_uneven ? kUnevenSplitMark : kTabletListMark);
  for (const Tablet& tablet : listed()) WriteTablet(tablet, out);
  out->Varint(chosen_for_);
  out->Varint(former().size());
  for (const Tablet& tablet : former()) {
    out->Varint(tablet.first_slot);
    WriteTablet(tablet, out);
  }
  if (!split_.has_value()) return out->Varint(0);
  out->Varint(split_->low.value());
  out->Varint(split_->high.value());
  out->Varint(split_->source.partition.value());
  out->Fixed64(split_->pause);
  if (is_uneven) out->Varint(split_->middle);
}

TabletMap TabletMap::Read(ByteReader* in) {
  const uint64_t first = in->VarintUpTo(kUnevenSplitMark);
  if (first == 0 || !in->ok()) return {};
  if (first < kTabletListMark) return Together(PartitionId(static_cast<uint16_t>(first - 1)));
  std::vector<Tablet> tablets;
  for (uint32_t slot = 0; slot < kPartitionCount && in->ok(); slot += tablets.back().slots()) {
    tablets.push_back(ReadTablet(static_cast<uint16_t>(slot), in));
    if (tablets.size() > kTabletsOfBucketMax) in->Fail();
  }
  TabletMap map;
  map.chosen_for_ = static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX));
  std::vector<Tablet> former(ReadSlotNumber(in));
  for (Tablet& tablet : former) tablet = ReadTablet(ReadSlotNumber(in), in);
  map.SetLists(std::move(tablets), std::move(former));
  if (const PartitionId low(ReadSlotNumber(in)); low != PartitionId(0)) {
    const PartitionId high(ReadSlotNumber(in));
    const Tablet source = map.TabletIn(PartitionId(ReadSlotNumber(in))).value_or(Tablet());
    TabletSplit& split = map.split_.emplace(TabletSplit{source, low, high, in->Fixed64()});
    if (first == kUnevenSplitMark) split.middle = ReadSlotNumber(in);
    if (!map.MaySplit(split)) in->Fail();
  }
  if (first == kUnevenSplitMark && map.split_.value_or(TabletSplit()).middle == 0) in->Fail();
  if (!map.HasEachPartitionOnce()) in->Fail();
  return in->ok() ? map : TabletMap();
}

}  // namespace henge
