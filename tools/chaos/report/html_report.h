// Renders a history and its verdict as one HTML page, which loads nothing and has no script. The code does no I/O.
#pragma once

#include <string>

#include "tools/chaos/check/verdict.h"
#include "tools/chaos/history/history.h"

namespace henge::chaos {

std::string HtmlReport(const History& history, const Verdict& verdict);

// Sums up the verdict, as in "All promises hold: 5120 operations, of which 3 failed and 1 had an unknown outcome."
std::string Conclusion(const History& history, const Verdict& verdict);

}  // namespace henge::chaos
