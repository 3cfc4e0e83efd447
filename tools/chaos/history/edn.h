// Exports a history in Jepsen's format: one EDN map for each invocation and each completion, in time order. The code
// does no I/O.
#pragma once

#include <functional>
#include <string_view>

#include "tools/chaos/history/history.h"

namespace henge::chaos {

// Calls `write` with each line, including its newline.
void ExportEdn(const History& history, const std::function<void(std::string_view)>& write);

}  // namespace henge::chaos
