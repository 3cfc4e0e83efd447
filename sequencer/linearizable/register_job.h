// Redis commands on the one key of a turn, in a linearizable bucket. Such a key is a string.
//
// Pure, but for the runner's compiled scripts.
#pragma once

#include <vector>

#include "commands/command_runner.h"
#include "core/model/terms/key_commands.h"

namespace henge {

// As RunCommand, for a request whose value is a job. Appends the messages that may leave once a quorum has the state.
// The reply's version and number hold what a retry has to be told.
CommandResult RunRegisterJob(const ClientRequest& request, const CommandContext& context, CommandRunner& runner,
                             KeyState* state, std::vector<ChannelMessage>* messages);

// The reply to the retry of a job that has run. Only an integer or a short reply is kept (T8).
ClientReply RecalledJobReply(const RecentWrite& write);

}  // namespace henge
