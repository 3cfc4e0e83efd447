// The commands on whole databases, and TIME. These handlers run only within scripts and transactions.
#include "redis/command_table.h"

namespace henge {
namespace {

void RunDbSize(CommandCall& call) { call.reply.Integer(std::ssize(call.AllKeys())); }

void DeleteAllKeys(CommandCall& call) {
  if (call.keys.Flush()) return;
  for (const std::string& key : call.AllKeys()) {
    if (call.keys.TypeOf(key) != KeyType::kNone) call.keys.Delete(key);
  }
}

void RunFlushDb(CommandCall& call) {
  if (!AreFlushArguments(call.words)) return call.reply.Error(kSyntaxError);
  DeleteAllKeys(call);
  call.reply.Ok();
}

void RunFlushAll(CommandCall& call) {
  if (!AreFlushArguments(call.words)) return call.reply.Error(kSyntaxError);
  const DatabaseRestorer restorer(call.keys);
  for (int number = 0; number < kRedisDatabases; ++number) {
    if (!call.Select(number) || !call.Permitted()) return;
  }
  for (int number = 0; number < kRedisDatabases && call.Select(number); ++number) DeleteAllKeys(call);
  call.reply.Ok();
}

void RunTime(CommandCall& call) {
  call.reply.Array(2);
  call.reply.Bulk(absl::StrCat(call.keys.now_ms() / 1000));
  call.reply.Bulk(absl::StrCat(call.keys.now_ms() % 1000 * 1000));
}

constexpr CommandRow kDatabaseRows[] = {
    {{"dbsize", 1, "readonly fast", kNoKeys, Role::kRead, "", "Counts the keys of the database.",
      CommandSpec::kAllKeys},
     RunDbSize},
    {{"flushall", -1, "write", kNoKeys, Role::kWrite, "[ASYNC | SYNC]", "Deletes the keys of all databases.",
      CommandSpec::kAllKeys},
     RunFlushAll},
    {{"flushdb", -1, "write", kNoKeys, Role::kWrite, "[ASYNC | SYNC]", "Deletes the keys of the database.",
      CommandSpec::kAllKeys},
     RunFlushDb},
    {{"time", 1, "loading stale fast", kNoKeys, Role::kNone, "", "Returns the Unix time in seconds and microseconds."},
     RunTime},
};

}  // namespace

std::span<const CommandRow> DatabaseRows() { return kDatabaseRows; }

}  // namespace henge
