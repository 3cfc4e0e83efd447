// Bridges the differences between the commands in a Redis log and those that Henge serves. The code does no I/O.
// Command names are in lower case.
//
// A server logs only commands that changed something. A logged command's conditions, such as NX, were therefore met,
// and the replay can leave them out.
#pragma once

#include <string_view>

#include "redis/command_table.h"

namespace henge::cli {

// Returns whether the command changes nothing that Henge stores.
bool HasNoKeptEffect(std::string_view name);
// Returns whether a command that Henge lacks is known to change only the key in its first argument.
bool WritesOnlyFirstKey(std::string_view name);
// Rewrites the command into a form that Henge serves and that has the same effect.
void SimplifyLoggedCommand(CommandWords& words);
// Returns the command table's entry for a command that SimplifyLoggedCommand has rewritten, or null if Henge lacks the
// command.
const CommandRow* FindLoggedRow(const CommandWords& words);
// Returns whether a command must be replayed with the real clock, instead of a time before all expiries. That is so if
// it has a relative time, or a time that must not lie in the future. `words` must have passed SimplifyLoggedCommand.
bool NeedsPresentTime(const CommandWords& words);

}  // namespace henge::cli
