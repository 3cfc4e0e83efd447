// The names that release 0.1 gives to figures. Its nodes report them to newer clients, and its users' programs and
// alerts still read them.
#pragma once

#include <string>
#include <string_view>

namespace henge {

// The name in this release of a figure that a member of any release reports as `name`.
std::string PresentFigureName(std::string name);

// The other name that release 0.1 has for the figure `name`; empty if there is none.
std::string_view FormerFigureName(std::string_view name);

}  // namespace henge
