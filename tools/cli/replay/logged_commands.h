// Bridges the differences between the commands in a Redis log and those that Henge serves. Pure. Command names are in
// lower case.
//
// A server logs only commands that changed something. Their conditions therefore held, and can be left out.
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
// Returns the row that handles a simplified command, or null if there is none.
const CommandRow* FindLoggedRow(const CommandWords& words);
// Returns whether a simplified command must run at the present time: it has a relative time, or a time that must not
// lie in the future.
bool NeedsPresentTime(const CommandWords& words);

}  // namespace henge::cli
