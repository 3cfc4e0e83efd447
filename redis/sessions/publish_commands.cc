// Messages of scripts and transactions. They leave after the reply is made, so it counts no receivers.
#include "redis/command_table.h"

namespace henge {
namespace {

template <bool Sharded>
void RunPublish(CommandCall& call) {
  call.keys.Publish({.channel = call.words[1], .payload = call.words[2], .sharded = Sharded});
  call.reply.Integer(0);
}

constexpr CommandRow kPublishRows[] = {
    {{"publish", 3, "pubsub loading stale fast", kNoKeys, Role::kWrite, "channel message",
      "Sends a message to a channel."},
     RunPublish<false>},
    {{"spublish", 3, "pubsub loading stale fast", kNoKeys, Role::kWrite, "channel message",
      "Sends a message to a shard channel."},
     RunPublish<true>},
};

}  // namespace

std::span<const CommandRow> PublishRows() { return kPublishRows; }

}  // namespace henge
