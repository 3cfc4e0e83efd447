// Sends Redis commands to a simulated node, as its own Redis port does. So the client is on its node's side of each
// network partition.
#pragma once

#include <functional>

#include "core/model/messages/command_message.h"
#include "core/model/messages/resp_value.h"
#include "tests/sim/cluster/sim_node.h"

namespace henge::sim {

struct CommandEnd {
  enum class Kind : uint8_t { kAnswered, kRefused, kUnknown } kind = Kind::kUnknown;
  bool exclusive = false;
  RespValue value = {};  // the first reply
};

CommandEnd EndOfCommands(const CommandReply& reply);
// `request` has a budget. `done` runs once, as an event of the scheduler, also if the node's process ends.
void SendCommands(SimScheduler& scheduler, SimNode& node, CommandRequest request, std::function<void(CommandEnd)> done);
// The same, and lets time pass until then.
CommandEnd AwaitCommands(SimScheduler& scheduler, SimNode& node, CommandRequest request);

}  // namespace henge::sim
