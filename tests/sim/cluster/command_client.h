// Sends Redis commands to a simulated node by direct calls, as the node's own Redis port does. No network lies in
// between, so a network partition never separates the client from its node.
#pragma once

#include <functional>

#include "core/model/messages/command_message.h"
#include "core/model/messages/resp_value.h"
#include "tests/sim/cluster/sim_node.h"

namespace henge::sim {

struct CommandEnd {
  enum class Kind : uint8_t { kAnswered, kRefused, kUnknown } kind = Kind::kUnknown;
  bool exclusive = false;
  RespValue value = {};  // The reply to the first command.
};

CommandEnd EndOfCommands(const CommandReply& reply);
// Sends `request`, whose time limit `budget` must be set. `done` runs exactly once, as an event of the scheduler, even
// if the node's process ends.
void SendCommands(SimScheduler& scheduler, SimNode& node, CommandRequest request, std::function<void(CommandEnd)> done);
// Calls SendCommands, and lets time pass until the commands have ended.
CommandEnd AwaitCommands(SimScheduler& scheduler, SimNode& node, CommandRequest request);

}  // namespace henge::sim
