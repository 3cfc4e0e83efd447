// The placement of a run's spread buckets as one number: their tablets, or 0 for a partition for each slot.
#pragma once

#include <string>

#include "core/base/status_macros.h"
#include "core/model/tablets/tablet_choice.h"

namespace henge::sim {

// As an order takes it.
inline std::string WordForTablets(size_t count) { return count == 0 ? "per-slot" : std::to_string(count); }

inline absl::StatusOr<TabletMap> DrawnTablets(const ClusterState& state, size_t count) {
  HENGE_ASSIGN_OR_RETURN(const TabletWish wish, ParseTabletWish(WordForTablets(count), /*shards=*/2));
  return ChooseTablets(state, wish, /*is_database=*/false);
}

}  // namespace henge::sim
