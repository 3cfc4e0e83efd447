// bucket convert: spreads a together bucket over the ring while clients work.
#pragma once

#include <CLI/App.hpp>

#include "tools/cli/common/context.h"

namespace henge::cli {

// `group` is the command "bucket".
void DeclareConvertCommand(CLI::App& group, Action& chosen);

}  // namespace henge::cli
