// A fault's report as text for people and as JSON for programs.
#pragma once

#include <string>

#include "tools/chaos/program/fault_run.h"

namespace henge::chaos {

// A line for each second, with a bar for the throughput.
std::string ChartOf(const FaultReport& report);
// A line for each claim: whether it holds, and its figures. Ends with the line "verdict: ...".
std::string VerdictOf(const FaultReport& report);
// One JSON object.
std::string JsonOf(const FaultReport& report);

}  // namespace henge::chaos
