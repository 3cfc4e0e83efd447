// Remembers the Merkle leaves in which this replica differs from a peer, and since when.
//
// A write in flight makes two replicas differ for a moment. A difference that is still there some round trips later is
// real, and its leaf is worth a scan. The entropy figures count these leaves, too. A value owned by one loop; pure: the
// caller passes the time. Bounded: a difference that finds no room is noted when it is seen again and there is room.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"
#include "core/base/ids.h"
#include "core/base/time.h"

namespace henge {

// All known differences to one peer.
struct DifferencesOf {
  struct OfPartition {
    PartitionId partition;
    uint32_t leaves = 0;
  };
  uint64_t leaves = 0;
  std::vector<OfPartition> partitions;  // ascending, each with at least one leaf
  // Bounds on the age of the oldest write that one of the two replicas lacks. It was made before `seen`, when the first
  // of these differences was noted, and after `missing_since`, when the leaves were last compared and equal. No
  // `missing_since`: one of the leaves was never compared before.
  std::optional<MonotonicTime> seen;
  std::optional<MonotonicTime> missing_since;
};

class DifferenceWatch {
 public:
  // `wait`: longer than a write takes from the first owner to the last.
  DifferenceWatch(Duration wait, size_t leaves_max) : wait_(wait), leaves_max_(leaves_max) {}

  // Notes that the leaf differs from that of `peer` at `now`. Returns whether to scan it: it differed at least `wait`
  // ago already, and was not equal since. `compared`: when the last complete comparison with the peer began, if any.
  bool Differs(MemberId peer, PartitionId partition, uint8_t segment, MonotonicTime now,
               std::optional<MonotonicTime> compared = std::nullopt);

  // The leaf is equal now, or was repaired: its next difference is a new one.
  void LeafIsEqual(MemberId peer, PartitionId partition, uint8_t segment);
  void PartitionIsEqual(MemberId peer, PartitionId partition);

  // Forgets the differences in all other partitions: the two replicas compare only `shared`, which is ascending.
  void KeepOnly(MemberId peer, const std::vector<PartitionId>& shared);

  DifferencesOf Of(MemberId peer) const;
  size_t size() const { return since_.size(); }
  // Whether there is no room for another difference.
  bool full() const { return since_.size() >= leaves_max_; }

 private:
  struct Leaf {
    MemberId peer;
    PartitionId partition;
    uint8_t segment = 0;
    auto operator<=>(const Leaf&) const = default;
  };
  struct Since {
    MonotonicTime seen;
    std::optional<MonotonicTime> compared;
  };

  Duration wait_;
  size_t leaves_max_;
  absl::btree_map<Leaf, Since> since_;  // each round walks it, and a copy fills it
};

}  // namespace henge
