// The commands of a connection that scripts and transactions may use too.
#include "redis/command_table.h"

namespace henge {
namespace {

void RunEcho(CommandCall& call) { call.reply.Bulk(call.words[1]); }

void RunPing(CommandCall& call) {
  if (call.words.size() > 2) return call.reply.Error(WrongArity(call.spec.name));
  call.words.size() == 2 ? RunEcho(call) : call.reply.Simple("PONG");
}

void RunSelect(CommandCall& call) {
  const std::optional<int> number = call.Database(1);
  if (number && call.Select(*number)) call.reply.Ok();
}

constexpr CommandRow kConnectionRows[] = {
    {{"echo", 2, "loading stale fast", kNoKeys, Role::kNone, "message", "Returns the message."}, RunEcho},
    {{"ping", -1, "fast", kNoKeys, Role::kNone, "[message]", "Returns PONG, or the message."}, RunPing},
    {{"select", 2, "loading stale fast", kNoKeys, Role::kNone, "database", "Selects a database."}, RunSelect},
};

}  // namespace

std::span<const CommandRow> ConnectionRows() { return kConnectionRows; }

}  // namespace henge
