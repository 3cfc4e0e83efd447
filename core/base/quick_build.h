// Tells whether this program comes from the quick build, which scripts/demo and scripts/test make. That build behaves
// like the optimised build, but runs slower. The programs therefore mention the quick build wherever a user might judge
// their speed.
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
