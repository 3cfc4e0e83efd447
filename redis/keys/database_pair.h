// A pure function that parses the arguments of SWAPDB, for both the dispatcher and the sequencer.
#pragma once

#include <array>

#include "absl/status/statusor.h"
#include "core/model/messages/command_message.h"

namespace henge {

using DatabasePair = std::array<int, 2>;

// Returns the two database numbers. `words` must have passed CheckWords. An error's message is the text of the reply.
absl::StatusOr<DatabasePair> ParseDatabasePair(const CommandWords& words);

}  // namespace henge
