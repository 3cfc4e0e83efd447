// The arguments of SWAPDB, for the dispatcher and the sequencer. Pure.
#pragma once

#include <array>

#include "absl/status/statusor.h"
#include "core/model/messages/command_message.h"

namespace henge {

using DatabasePair = std::array<int, 2>;

// `words` have passed CheckWords. The message of an error is the text of the reply.
absl::StatusOr<DatabasePair> ParseDatabasePair(const CommandWords& words);

}  // namespace henge
