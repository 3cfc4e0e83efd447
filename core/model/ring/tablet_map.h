// Maps each hash slot of a bucket to its partition (T55, docs/internals/design/0077-tablets.md).
//
// An immutable value that is cheap to copy. A *tablet* is a range of slots with its partition. A together bucket has
// one. By default each slot is a tablet in the partition of its own number, and then stored keys need no tag.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/byte_codec.h"
#include "core/base/ids.h"

namespace henge {

inline constexpr size_t kTabletsOfBucketMax = 1024;

struct Tablet {
  uint16_t first_slot = 0;
  uint16_t last_slot = 0;
  PartitionId partition;

  bool operator==(const Tablet&) const = default;
  uint32_t slots() const { return last_slot - first_slot + 1U; }
  bool HasSlot(uint32_t slot) const { return slot >= first_slot && slot <= last_slot; }
};

// The keys of a tablet are being copied into two new partitions (docs/internals/design/0078-splits.md).
struct TabletSplit {
  Tablet source;
  PartitionId low;  // it names the split. Neither target is partition 0, with which a scan's cursor begins
  PartitionId high;
  uint64_t pause = 0;   // as in BucketSwap, but only for this tablet
  uint16_t middle = 0;  // the first slot of the upper target; 0 gives each target half of the slots
  bool operator==(const TabletSplit&) const = default;

  bool HasTarget(PartitionId partition) const { return partition == low || partition == high; }
  bool Involves(PartitionId partition) const { return partition == source.partition || HasTarget(partition); }
  std::array<Tablet, 2> Halves() const;
};

class TabletMap {
 public:
  TabletMap() = default;
  static TabletMap Together(PartitionId home);
  // Divides the slots evenly among 1 to kTabletsOfBucketMax distinct partitions. Only the first one may be partition 0.
  static TabletMap Spread(std::span<const PartitionId> partitions);

  bool operator==(const TabletMap& other) const;
  // Whether each slot has the same partition in both. Their splits don't count.
  bool HasTabletsOf(const TabletMap& other) const;

  // Exactly one of these three holds.
  bool is_together() const { return is_together_; }
  bool is_ranged() const { return !is_together_ && !is_per_slot(); }
  bool is_per_slot() const { return lists_ == nullptr; }
  // The partition of a together bucket.
  std::optional<PartitionId> home() const;

  // In the order of their slots. Empty if each slot is one.
  std::span<const Tablet> listed() const { return is_per_slot() ? std::span<const Tablet>() : lists_->tablets; }
  // These two also count the tablets that aren't listed.
  size_t size() const;
  Tablet operator[](size_t index) const;

  PartitionId PartitionOfSlot(uint32_t slot) const;
  // `key` is the client's.
  PartitionId PartitionOfKey(std::string_view key) const;
  std::optional<Tablet> TabletIn(PartitionId partition) const;
  bool Uses(PartitionId partition) const;
  // A scan takes the tablets in the order of their slots. It ends at kPartitionCount.
  int PartitionAfter(PartitionId listed_one) const;
  // Where a scan goes on whose cursor names this partition. After a split that is the first of its successors.
  int PartitionToResume(int partition) const;

  // As --tablets takes it: a number, or "per-slot". Empty for a together bucket.
  std::string CountInWords() const;

  // Null unless one is under way.
  const TabletSplit* split() const { return split_.has_value() ? &*split_ : nullptr; }
  // The tablets that have split, and the targets of cancelled splits, the oldest first. None is used again (T59).
  std::span<const Tablet> former() const { return is_per_slot() ? std::span<const Tablet>() : lists_->former; }
  bool IsFormer(PartitionId partition) const;
  // Whether the tablet in this partition runs no commands for now.
  bool IsPausedAt(PartitionId partition) const {
    return split_.has_value() && split_->pause != 0 && split_->source.partition == partition;
  }
  // Others may know already that a pause has ended with the split.
  bool MayHaveSplit(PartitionId partition) const { return IsFormer(partition) || IsPausedAt(partition); }
  // Not 0: an operator has chosen the number of tablets for a cluster with so many shards in all.
  uint32_t chosen_for() const { return chosen_for_; }

  // Whether the source is one of its tablets and can be divided there, and the targets are new to it.
  bool MaySplit(const TabletSplit& split) const;
  TabletMap WithSplit(const TabletSplit& split) const;
  // These two end the split under way, if there is one.
  TabletMap AfterSplit() const;
  TabletMap WithSplitCancelled() const;
  // The same tablets for another bucket, which has had no splits.
  TabletMap Renewed(uint32_t chosen_for = 0) const;

  // docs/internals/FORMAT.md, "Cluster state".
  void Write(ByteWriter* out) const;
  static TabletMap Read(ByteReader* in);

 private:
  struct Lists {
    std::vector<Tablet> tablets;
    std::vector<Tablet> former;
    // The partitions of each list, ascending.
    std::vector<PartitionId> used;
    std::vector<PartitionId> given_up;
  };

  void SetLists(std::vector<Tablet> tablets, std::vector<Tablet> former);
  bool HasEachPartitionOnce() const;

  std::shared_ptr<const Lists> lists_;
  std::optional<TabletSplit> split_;
  uint32_t chosen_for_ = 0;
  bool is_together_ = false;
};

}  // namespace henge
