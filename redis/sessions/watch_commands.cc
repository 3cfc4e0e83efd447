// The sequencer's side of WATCH. The client's connection keeps the versions of the watched keys, and sends them with
// its transaction.
#include "redis/command_table.h"

namespace henge {
namespace {

void RunWatch(CommandCall& call) {
  if (call.words.size() != 2) return call.reply.Error("ERR WATCH takes one key here, and returns its version");
  call.reply.Integer(call.keys.VersionOf(call.key()));
}

// UNWATCH gets here only within a transaction, whose watched keys were already checked. So it has nothing to do.
void RunUnwatch(CommandCall& call) { call.reply.Ok(); }

constexpr CommandRow kWatchRows[] = {
    {{"unwatch", 1, "noscript loading stale fast allow_busy", kNoKeys, Role::kNone, "", "Forgets the watched keys."},
     RunUnwatch},
    {{"watch", -2, "noscript loading stale fast allow_busy", kOnlyKeys, Role::kRead, "key [key ...]",
      "Makes the next transaction fail if a key changes before it.", CommandSpec::kMetadataOnly},
     RunWatch},
};

}  // namespace

std::span<const CommandRow> WatchRows() { return kWatchRows; }

}  // namespace henge
