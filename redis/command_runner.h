// Runs Redis commands on a keyspace.
//
// Owned by the sequencer of a shard, on its loop. It keeps nothing between commands but its compiled scripts.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "redis/keyspace.h"

namespace henge {

class ScriptEngine;

class CommandRunner {
 public:
  // `now` is the clock for kScriptTimeMax. Without it, scripts have no time limit.
  explicit CommandRunner(std::function<MonotonicTime()> now = nullptr);
  ~CommandRunner();
  CommandRunner(const CommandRunner&) = delete;
  CommandRunner& operator=(const CommandRunner&) = delete;

  // Checks the words and the client's role, runs the command, and appends its reply. After an abort the caller must
  // discard that reply. For `blocked` and `has_waited`, see CommandCall.
  void Run(const CommandWords& words, Keyspace& keys, RespVersion protocol, std::string* reply,
           std::optional<BlockedCommand>* blocked = nullptr, bool has_waited = false);
  // Runs the commands of a transaction, unless a watched key has changed. Appends the reply of EXEC.
  void RunTransaction(const CommandJob& job, Keyspace& keys, std::string* reply);

 private:
  std::unique_ptr<ScriptEngine> scripts_;
};

// Publishes the event "expired" for a key of the selected database, if the database has that event enabled.
void NotifyExpired(std::string_view key, Keyspace& keys);
// Publishes the event "hexpired" for a hash, and "del" if its last field has expired.
void NotifyExpiredFields(std::string_view key, bool was_last, Keyspace& keys);

}  // namespace henge
