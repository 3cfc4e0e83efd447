// Implements FUNCTION with its subcommands, and the part of FCALL that looks up the function.
//
// Runs on the dispatcher's loop. All pointers and spans must stay valid until the task has ended.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include "coordinator/dispatch/dispatch_call.h"
#include "redis/command_spec.h"

namespace henge {

// Runs a FUNCTION command, and returns its reply.
Task<std::string> RunFunctionCommand(DispatchCall* call, const CommandWords* words);

// Returns true if the command needs the stored function libraries, which the dispatcher must fetch before it can send
// the command to a sequencer. `words` must have passed CheckWords.
bool LacksLibrary(const CommandSpec& spec, const CommandWords& words);
// Adds to each FCALL in `commands` the source text of the called function's library. Stops at a FUNCTION command, or
// after adding more than `bytes_max`. Returns an error reply if the libraries can't be read.
Task<std::optional<std::string>> AddLibraries(DispatchCall* call, std::span<CommandWords> commands, size_t bytes_max);

}  // namespace henge
