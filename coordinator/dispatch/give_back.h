// Builds the commands that undo a blocking command whose reply has not reached its client
// (docs/internals/design/0071-blocking-commands.md). The function has no side effects.
#pragma once

#include <string_view>
#include <vector>

#include "core/model/messages/command_message.h"

namespace henge {

// Returns the commands that put back what the blocking command `words` has taken, according to its `reply` in RESP2 or
// RESP3. They use only that command's keys. The result is empty if the command has taken nothing.
std::vector<CommandWords> CommandsToGiveBack(const CommandWords& words, std::string_view reply);

}  // namespace henge
