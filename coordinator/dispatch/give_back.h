// Undoes a blocking command whose reply has reached nobody (docs/internals/design/0071-blocking-commands.md). Pure.
#pragma once

#include <string_view>
#include <vector>

#include "core/model/messages/command_message.h"

namespace henge {

// The commands that put back what the blocking command `words` has taken, by its `reply` in either protocol. They use
// only its keys. None if it has taken nothing.
std::vector<CommandWords> CommandsToGiveBack(const CommandWords& words, std::string_view reply);

}  // namespace henge
