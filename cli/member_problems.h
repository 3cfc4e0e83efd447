// Lists the problems that a member reports, each with advice for the operator. Pure.
#pragma once

#include <string>
#include <vector>

#include "henge/admin.h"

namespace henge::cli {

struct MemberProblem {
  std::string what;  // after the member's name: "refuses calls ..."
  std::string advice;
  bool critical = false;  // a value may be wrong or lost
};

// `name` is the member's.
std::vector<MemberProblem> ProblemsOf(const std::string& name, const NodeStatus& status);

}  // namespace henge::cli
