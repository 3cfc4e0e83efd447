#include "redis/command_runner.h"

#include <utility>
#include <vector>

#include "redis/command_table.h"
#include "redis/lua/script_engine.h"

namespace henge {
namespace {

WorkBudget BudgetFor(Keyspace& keys) {
  return {keys.length(), [&keys] { return keys.Pause(); }, keys.command_bytes_max()};
}

// Returns the command's entry in the command table. If the words are invalid, writes an error that begins with
// `prefix`, and returns null.
const CommandRow* CheckedRow(const CommandWords& words, const char* prefix, ReplyWriter& reply) {
  const CommandRow* row = words.empty() ? nullptr : FindCommandRow(words[0]);
  const std::optional<std::string> error = CheckWords(row == nullptr ? nullptr : &row->spec, words);
  if (!error) return row;
  reply.Error(prefix + *error);
  return nullptr;
}

// Returns true if no watched key has changed. Otherwise it has written the reply of EXEC or aborted the transaction.
bool WatchedKeysStand(const std::vector<KeyVersion>& watched, Keyspace& keys, ReplyWriter& reply) {
  bool changed = false;
  for (const KeyVersion& key : watched) {
    const DatabaseRestorer restorer(keys);
    if (!SelectOrAbort(key.database, keys)) return false;
    if (keys.database().role < Role::kRead) {
      reply.Error(NoPermission("watch"));
      return false;
    }
    // Check every key even after finding a change. Touching a key that isn't in memory makes the sequencer load it and
    // repeat the transaction, and this way one repetition is enough.
    changed = keys.HasChanged(key.key, key.version) || changed;
  }
  if (changed) reply.NullArray();
  return !changed;
}

}  // namespace

CommandRunner::CommandRunner(std::function<MonotonicTime()> now)
    : scripts_(std::make_unique<ScriptEngine>(std::move(now))) {}

CommandRunner::~CommandRunner() = default;

void CommandRunner::Run(const CommandWords& words, Keyspace& keys, RespVersion protocol, std::string* reply,
                        std::optional<BlockedCommand>* blocked, bool has_waited) {
  ReplyWriter writer(protocol, reply);
  const CommandRow* row = CheckedRow(words, "", writer);
  if (row == nullptr) return;
  WorkBudget budget = BudgetFor(keys);
  row->Run({row->spec, words, keys, writer, writer.size(), budget, *scripts_, blocked, has_waited});
}

void CommandRunner::RunTransaction(const CommandJob& job, Keyspace& keys, std::string* reply) {
  ReplyWriter writer(job.protocol, reply);
  std::vector<const CommandRow*> rows;
  rows.reserve(job.commands.size());
  for (const CommandWords& words : job.commands) {
    rows.push_back(CheckedRow(words, "EXECABORT Transaction discarded because of: ", writer));
    if (rows.back() == nullptr) return;
  }
  if (!WatchedKeysStand(job.watched, keys, writer)) return;

  const DatabaseRestorer restorer(keys);
  const size_t begin = writer.size();
  WorkBudget budget = BudgetFor(keys);
  writer.Array(rows.size());
  for (size_t i = 0; i < rows.size() && !keys.aborted(); ++i) {
    rows[i]->Run({rows[i]->spec, job.commands[i], keys, writer, begin, budget, *scripts_});
  }
}

void NotifyExpired(std::string_view key, Keyspace& keys) { PublishKeyEvent('x', "expired", key, keys); }

void NotifyExpiredFields(std::string_view key, bool was_last, Keyspace& keys) {
  PublishKeyEvent('h', "hexpired", key, keys);
  if (was_last) PublishKeyEvent('g', "del", key, keys);
}

}  // namespace henge
