// How the commands in the log of a Redis differ from those that Henge serves. Pure. Names are in lower case.
//
// A server logs only commands that have changed something. So their conditions have held, and can be left out.
#pragma once

#include <string_view>

#include "redis/command_table.h"

namespace henge::cli {

// Whether the command changes nothing that Henge keeps.
bool HasNoKeptEffect(std::string_view name);
// Whether a command that Henge lacks is known to change no key but its first argument.
bool WritesOnlyFirstKey(std::string_view name);
// Gives the command a form that Henge serves, with the same effect.
void SimplifyLoggedCommand(CommandWords& words);
// These take a simplified command. The row is null if there is none.
const CommandRow* FindLoggedRow(const CommandWords& words);
// Whether it has a time that counts from now, or one that must not lie ahead.
bool NeedsPresentTime(const CommandWords& words);

}  // namespace henge::cli
