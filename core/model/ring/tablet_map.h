// Maps each hash slot of a bucket to its partition (T55, docs/internals/design/0077-tablets.md).
//
// An immutable value that is cheap to copy. A *tablet* is a range of slots with its partition. A *together* bucket has
// a single tablet, so all its keys lie in one partition. In the default *per-slot* map, slot n is a tablet in partition
// n, so stored keys need no hash tag to lead them to their partition.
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

// A split in progress, which copies the keys of a tablet into two new partitions
// (docs/internals/design/0078-splits.md).
struct TabletSplit {
  Tablet source;
  // The new partition for the lower slots. It also identifies the split. Neither `low` nor `high` is partition 0,
  // because a scan's cursor uses 0 for the start of the bucket.
  PartitionId low;
  PartitionId high;
  uint64_t pause = 0;   // Like BucketSwap::pause, but pauses only this tablet.
  uint16_t middle = 0;  // The first slot that goes to `high`. If it is 0, `low` and `high` each get half of the slots.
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
  // Returns whether both maps put each slot into the same partition. Splits in progress are ignored.
  bool HasTabletsOf(const TabletMap& other) const;

  // Exactly one of these three predicates is true.
  bool is_together() const { return is_together_; }
  bool is_ranged() const { return !is_together_ && !is_per_slot(); }
  bool is_per_slot() const { return lists_ == nullptr; }
  // Returns the partition of a bucket whose keys all lie together, or nullopt for a bucket that is spread.
  std::optional<PartitionId> home() const;

  // Returns the tablets in slot order. The result is empty if is_per_slot(), because such a map stores no list.
  std::span<const Tablet> listed() const { return is_per_slot() ? std::span<const Tablet>() : lists_->tablets; }
  // Unlike listed(), size() and operator[] also cover the tablets of a per-slot map.
  size_t size() const;
  Tablet operator[](size_t index) const;

  PartitionId PartitionOfSlot(uint32_t slot) const;
  // Returns the partition of a client's key, which has no partition tag.
  PartitionId PartitionOfKey(std::string_view key) const;
  std::optional<Tablet> TabletIn(PartitionId partition) const;
  bool Uses(PartitionId partition) const;
  // Returns the partition that a scan visits after `listed_one`, in slot order, or kPartitionCount after the last one.
  int PartitionAfter(PartitionId listed_one) const;
  // Returns the partition in which a scan continues if its cursor names `partition`. If the tablet there has split, the
  // result is the first of the tablets that have replaced it.
  int PartitionToResume(int partition) const;

  // Returns the number of tablets as the option --tablets takes it: a number, or "per-slot". The result is empty if
  // is_together().
  std::string CountInWords() const;

  // Returns the split in progress, or null.
  const TabletSplit* split() const { return split_.has_value() ? &*split_ : nullptr; }
  // Returns the tablets that have split and the targets of cancelled splits, oldest first. The bucket never uses their
  // partitions again (T59).
  std::span<const Tablet> former() const { return is_per_slot() ? std::span<const Tablet>() : lists_->former; }
  bool IsFormer(PartitionId partition) const;
  // Returns whether a split has paused the tablet in `partition`, so that it runs no commands.
  bool IsPausedAt(PartitionId partition) const {
    return split_.has_value() && split_->pause != 0 && split_->source.partition == partition;
  }
  // Returns whether the tablet in `partition` has split, or is paused for the last step of a split. A paused tablet
  // counts because other nodes may already know that its split has completed.
  bool MayHaveSplit(PartitionId partition) const { return IsFormer(partition) || IsPausedAt(partition); }
  // Returns the cluster's total number of shards when an operator chose the number of tablets, or 0 if nobody chose it.
  uint32_t chosen_for() const { return chosen_for_; }

  // Returns whether `split` is possible: its source is a tablet of this map that can be divided at `split.middle`, and
  // this map has never used the two target partitions.
  bool MaySplit(const TabletSplit& split) const;
  TabletMap WithSplit(const TabletSplit& split) const;
  // These two complete or cancel the split in progress. Without one, they return an unchanged map.
  TabletMap AfterSplit() const;
  TabletMap WithSplitCancelled() const;
  // Returns the same tablets for another bucket, without any history of splits.
  TabletMap Renewed(uint32_t chosen_for = 0) const;

  // The format is in docs/internals/FORMAT.md, "Cluster state".
  void Write(ByteWriter* out) const;
  static TabletMap Read(ByteReader* in);

 private:
  struct Lists {
    std::vector<Tablet> tablets;
    std::vector<Tablet> former;
    // The partitions of `tablets` and of `former`, each sorted for binary search.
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
