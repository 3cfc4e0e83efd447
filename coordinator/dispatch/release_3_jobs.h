// A sequencer of release 0.3 lacks the commands of redis/sessions/sdk_commands.h. Until the cluster version has risen,
// it gets scripts that do the same. Pure.
#pragma once

#include <string>

#include "core/model/messages/command_message.h"

namespace henge {

// Other commands stay as they are.
CommandWords CommandOfRelease3(CommandWords words);
// The error that the command would have given where its script has given `error`.
std::string ErrorOfRelease3(std::string error);

}  // namespace henge
