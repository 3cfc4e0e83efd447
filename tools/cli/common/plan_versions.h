// Decides which versions of the cluster state identify a given plan of membership changes.
#pragma once

#include <cstdint>

#include "henge/admin.h"

namespace henge::cli {

// Returns whether `plan` is the plan that the cluster state had at `version`. Several versions can match, because a
// tablet split changes the version but leaves the plan valid.
inline bool IsPlanOf(const PlanView& plan, uint64_t version) {
  const uint64_t oldest = plan.valid_since != 0 ? plan.valid_since : plan.state_version;
  return version >= oldest && version <= plan.state_version;
}

}  // namespace henge::cli
