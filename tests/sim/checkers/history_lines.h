// Explains the violations of a run: all writes and reads of each key, and what its owners hold at the end, as lines.
#pragma once

#include <functional>
#include <string>

#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/history.h"
#include "tests/sim/checkers/monitor.h"

namespace henge::sim {

void ShowHistory(const History& history, const Monitor& monitor, const FinalStates& finals,
                 const std::function<void(const std::string&)>& show);

}  // namespace henge::sim
