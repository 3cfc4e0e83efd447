// Lists the problems that a member reports, each with advice for the operator. Pure.
#pragma once

#include <string>
#include <vector>

#include "henge/admin.h"
#include "node/model/problems.h"

namespace henge::cli {

// `status` outlives the result.
MetricReader MetricsOf(const NodeStatus& status);

// `name` is the member's.
std::vector<Problem> ProblemsOf(const std::string& name, const NodeStatus& status);

}  // namespace henge::cli
