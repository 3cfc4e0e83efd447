// Tells which versions of the cluster state name a plan. Pure.
#pragma once

#include <cstdint>

#include "henge/admin.h"

namespace henge::cli {

// Splits change the version, but leave a plan valid.
inline bool IsPlanOf(const PlanView& plan, uint64_t version) {
  const uint64_t oldest = plan.valid_since != 0 ? plan.valid_since : plan.state_version;
  return version >= oldest && version <= plan.state_version;
}

}  // namespace henge::cli
