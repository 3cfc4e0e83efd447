// Runs the operator's command that starts or ends nodes.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace henge::cli {

// Gives `command` to a shell, with `arguments` after it. Its output goes to standard error. It may leave processes
// behind, such as a node. ABORTED if it fails. DEADLINE_EXCEEDED if it takes longer than `limit`: it is killed then,
// with all that it has started in its process group.
absl::Status RunScaleCommand(const std::string& command, const std::vector<std::string>& arguments,
                             std::chrono::milliseconds limit);

}  // namespace henge::cli
