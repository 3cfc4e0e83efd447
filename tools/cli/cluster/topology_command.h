// The actions of `henge cluster` that plan and move the data.
#pragma once

#include <string>
#include <vector>

#include "tools/cli/common/context.h"

namespace henge::cli {

struct TopologyCommand {
  std::string action;
  std::vector<std::string> arguments;  // what follows the action
  bool force = false;                  // of commit
  bool wait = false;                   // of commit, abort and resume: until nothing moves
};

// The names of these actions.
std::vector<std::string> TopologyActions();
ExitCode RunTopology(Context& context, const TopologyCommand& command);

}  // namespace henge::cli
