// A history as Jepsen writes it: one EDN map for each invocation and completion, in the order of their times. Pure.
#pragma once

#include <functional>
#include <string_view>

#include "tools/chaos/history/history.h"

namespace henge::chaos {

// `write` gets each line, with its end.
void ExportEdn(const History& history, const std::function<void(std::string_view)>& write);

}  // namespace henge::chaos
