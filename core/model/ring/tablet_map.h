// Maps each hash slot of a bucket to its partition (T55, docs/design/0077-tablets.md).
//
// An immutable value that is cheap to copy. A *tablet* is a range of slots with its partition. A together bucket has
// one. By default each slot is a tablet in the partition of its own number, and then stored keys need no tag.
#pragma once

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
};

class TabletMap {
 public:
  TabletMap() = default;
  static TabletMap Together(PartitionId home);
  // Divides the slots evenly among 1 to kTabletsOfBucketMax distinct partitions.
  static TabletMap Spread(std::span<const PartitionId> partitions);

  bool operator==(const TabletMap& other) const;

  // Exactly one of these three holds.
  bool is_together() const { return is_together_; }
  bool is_ranged() const { return !is_together_ && !is_per_slot(); }
  bool is_per_slot() const { return tablets_ == nullptr; }
  // The partition of a together bucket.
  std::optional<PartitionId> home() const;

  // In the order of their slots. Empty if each slot is one.
  std::span<const Tablet> listed() const { return is_per_slot() ? std::span<const Tablet>() : *tablets_; }
  // These two also count the tablets that aren't listed.
  size_t size() const;
  Tablet operator[](size_t index) const;

  PartitionId PartitionOfSlot(uint32_t slot) const;
  // `key` is the client's.
  PartitionId PartitionOfKey(std::string_view key) const;
  std::optional<Tablet> TabletIn(PartitionId partition) const;
  bool Uses(PartitionId partition) const { return TabletIn(partition).has_value(); }
  // The number of its first partition from `from` on; kPartitionCount if there is none.
  int NextPartition(int from) const;

  // As --tablets takes it: a number, or "per-slot". Empty for a together bucket.
  std::string CountInWords() const;

  // docs/FORMAT.md, "Cluster state".
  void Write(ByteWriter* out) const;
  static TabletMap Read(ByteReader* in);

 private:
  std::shared_ptr<const std::vector<Tablet>> tablets_;
  bool is_together_ = false;
};

}  // namespace henge
