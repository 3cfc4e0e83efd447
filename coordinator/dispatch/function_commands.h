// FUNCTION with its subcommands, and the part of FCALL that finds the function.
//
// On the dispatcher's loop. All pointers and spans must last until the task has ended.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include "coordinator/dispatch/dispatch_call.h"
#include "redis/command_spec.h"

namespace henge {

// Returns the reply.
Task<std::string> RunFunctionCommand(DispatchCall* call, const CommandWords* words);

// Whether no sequencer can run the command as it is. The words have been checked.
bool LacksLibrary(const CommandSpec& spec, const CommandWords& words);
// Gives each FCALL among `commands` the text of its library, up to a FUNCTION, or until that has added over
// `bytes_max`. Returns an error reply if the libraries can't be read.
Task<std::optional<std::string>> AddLibraries(DispatchCall* call, std::span<CommandWords> commands, size_t bytes_max);

}  // namespace henge
