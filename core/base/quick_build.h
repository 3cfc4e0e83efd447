// Tells whether this program is of the quick build, which scripts/demo and scripts/test make. It behaves as the
// optimised build does, but is slower. So the programs say so wherever somebody might judge their speed.
#pragma once

#include <string>

#include "build_choices.h"

namespace henge {

inline constexpr bool kIsQuickBuild = HENGE_QUICK_BUILD != 0;

inline constexpr char kQuickBuildAdvice[] =
    "a quick build, which is slower than the optimised one: ./scripts/build makes that";

// Returns what follows the version in the output of --version.
inline std::string QuickBuildLine() { return kIsQuickBuild ? std::string("\nThis is ") + kQuickBuildAdvice + "." : ""; }

}  // namespace henge
