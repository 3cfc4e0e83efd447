// Describes the harm that the failure of one zone does to the partitions. A plan or a replacement must not add to that
// harm unasked.
//
// A pure value. A member without a zone is one of its own.
#pragma once

#include <cstddef>
#include <set>
#include <span>
#include <string>

#include "core/model/ring/cluster_state.h"

namespace henge {

class ZoneRisk {
 public:
  // Counts one partition with the preference list `owners`.
  void Add(const ClusterState& state, std::span<const MemberId> owners);

  // Returns whether the failure of a zone with several copies would leave more partitions without a majority, or
  // without any copy, than it would `before`.
  bool IsAbove(const ZoneRisk& before) const;
  // Returns a text such as "the failure of zone a leaves 7 partitions without a majority of their copies". It is empty
  // unless a zone with several copies of a partition has that effect.
  std::string Text() const;

 private:
  struct Partitions {
    size_t without_majority = 0;
    size_t without_copy = 0;  // These count in `without_majority`, too.
  };

  Partitions by_any_;            // Includes the lists of one or two members, which depend on each of them.
  Partitions by_shared_;         // Only the lists with several members in the failing zone.
  std::set<std::string> zones_;  // The zones behind `by_shared_`.
};

}  // namespace henge
