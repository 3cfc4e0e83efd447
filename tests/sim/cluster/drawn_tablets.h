// Helpers for the placement of buckets whose keys are spread over the cluster. A simulated run describes it by one
// number: the count of tablets (slot ranges that each lie in one partition), or 0 for one partition per slot.
#pragma once

#include <string>

#include "core/base/status_macros.h"
#include "core/model/tablets/tablet_choice.h"

namespace henge::sim {

// Returns the value of BucketOrder::tablets that asks for `count` tablets. 0 means one partition per slot.
inline std::string WordForTablets(size_t count) { return count == 0 ? "per-slot" : std::to_string(count); }

inline absl::StatusOr<TabletMap> DrawnTablets(const ClusterState& state, size_t count) {
  HENGE_ASSIGN_OR_RETURN(const TabletWish wish, ParseTabletWish(WordForTablets(count), /*shards=*/2));
  return ChooseTablets(state, wish, /*is_database=*/false);
}

}  // namespace henge::sim
