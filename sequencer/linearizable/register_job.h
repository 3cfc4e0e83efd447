// Runs Redis commands on a single key of a linearizable bucket. Such a key is always a string.
//
// Does no I/O, and changes nothing but the runner's cache of compiled scripts.
#pragma once

#include <optional>
#include <vector>

#include "core/model/messages/key_commands.h"
#include "core/model/messages/sequenced_request.h"
#include "redis/command_runner.h"

namespace henge {

struct RegisterRun {
  CommandResult result;
  std::optional<KeyState> changed = {};  // The key's new state, if the job has changed it.
  // The job's pub/sub messages. The caller publishes them after a quorum has stored the new state.
  std::vector<ChannelMessage> messages = {};
};

// Runs a job on a key in `state`, like RunCommand(). The caller decides whether the run takes effect.
RegisterRun RunRegisterJob(const SequencedRequest& request, const CommandContext& context, CommandRunner& runner,
                           SubscriberCountsPtr subscribers, const KeyState& state);

}  // namespace henge
