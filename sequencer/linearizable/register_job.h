// Runs Redis commands on a single key of a linearizable bucket. Such a key is always a string.
//
// Does no I/O, and changes nothing but its arguments and the runner's cache of compiled scripts.
#pragma once

#include <vector>

#include "core/model/messages/key_commands.h"
#include "core/model/messages/sequenced_request.h"
#include "redis/command_runner.h"

namespace henge {

// Applies a job to `state`, like RunCommand(). Adds the job's pub/sub messages to `messages`. The caller publishes them
// after a quorum has stored the new state.
CommandResult RunRegisterJob(const SequencedRequest& request, const CommandContext& context, CommandRunner& runner,
                             SubscriberCountsPtr subscribers, KeyState* state, std::vector<ChannelMessage>* messages);

}  // namespace henge
