// Translates the commands of redis/sessions/sdk_commands.h into Lua scripts with the same effect. Sequencers of release
// 0.3 lack these commands, so they get the scripts until the cluster version has risen. The functions are pure.
#pragma once

#include <string>

#include "core/model/messages/command_message.h"

namespace henge {

// Returns the equivalent of an SDK command that release 0.3 can run. Returns any other command unchanged.
CommandWords CommandOfRelease3(CommandWords words);
// Translates the `error` of such a script into the error that the original SDK command would have returned.
std::string ErrorOfRelease3(std::string error);

}  // namespace henge
