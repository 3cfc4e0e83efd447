// A fault that `henge doctor` has found, with its remedy.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace henge::cli {

enum class Urgency : uint8_t {
  kWarning,   // will hurt, or costs something already
  kCritical,  // clients notice it, or will within days
};

struct Finding {
  Urgency urgency = Urgency::kWarning;
  std::string subject;  // a member's name, "cluster" or "this machine"
  std::string problem;
  std::string fix;  // a command where one does it
};

inline size_t CountOf(const std::vector<Finding>& findings, Urgency urgency) {
  return static_cast<size_t>(std::count_if(findings.begin(), findings.end(),
                                           [urgency](const Finding& finding) { return finding.urgency == urgency; }));
}

}  // namespace henge::cli
