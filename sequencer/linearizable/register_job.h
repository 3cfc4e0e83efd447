// Redis commands on the one key of a turn, in a linearizable bucket. Such a key is a string.
//
// Pure, but for the runner's compiled scripts.
#pragma once

#include <vector>

#include "core/model/messages/key_commands.h"
#include "core/model/messages/sequenced_request.h"
#include "redis/command_runner.h"

namespace henge {

// As RunCommand, for a job. Appends the messages that may leave once a quorum has the state.
CommandResult RunRegisterJob(const SequencedRequest& request, const CommandContext& context, CommandRunner& runner,
                             SubscriberCountsPtr subscribers, KeyState* state, std::vector<ChannelMessage>* messages);

}  // namespace henge
