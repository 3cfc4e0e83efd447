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
  // Without `now`, kScriptTimeMax doesn't hold.
  explicit CommandRunner(std::function<MonotonicTime()> now = nullptr);
  ~CommandRunner();
  CommandRunner(const CommandRunner&) = delete;
  CommandRunner& operator=(const CommandRunner&) = delete;

  // Checks the words and the role, runs the command, and appends its reply. That is void after an abort.
  // `blocked` and `has_waited` are those of CommandCall.
  void Run(const CommandWords& words, Keyspace& keys, RespVersion protocol, std::string* reply,
           std::optional<BlockedCommand>* blocked = nullptr, bool has_waited = false);
  // The same for the commands of a transaction, unless a watched key has changed. The reply is that of EXEC.
  void RunTransaction(const CommandJob& job, Keyspace& keys, std::string* reply);

 private:
  std::unique_ptr<ScriptEngine> scripts_;
};

// Publishes the events of a key of the selected database that has expired, if the database wants them.
void NotifyExpired(std::string_view key, Keyspace& keys);
// The same for some fields of a hash.
void NotifyExpiredFields(std::string_view key, bool was_last, Keyspace& keys);

}  // namespace henge
