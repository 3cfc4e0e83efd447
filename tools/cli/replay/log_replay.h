// Computes the keys that a Redis log results in, by running the log in memory with a node's command handlers. One
// thread uses a LogReplay.
//
// The cluster can't run the log itself: keys would expire before their logged renewals, a command may span slots, and a
// FLUSHALL would delete what other clients have written.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "core/model/messages/command_message.h"
#include "redis/model/rdb/value_reader.h"

namespace henge {
struct CommandCall;
struct CommandSpec;
class ScriptEngine;
}  // namespace henge

namespace henge::cli {

class ReplayKeyspace;

struct DumpedKey {
  int database = 0;
  std::string name;
  int64_t expires_at_ms = 0;  // 0 = never
};

// Passes the members of one key's value to a sink, one row each. An error says why Henge can't store that value.
using RowSource = absl::FunctionRef<absl::Status(RdbRowSink)>;
// Receives one key, and must call the RowSource exactly once. Returning an error ends the walk over the keys.
using DumpedKeySink = absl::FunctionRef<absl::Status(const DumpedKey&, RowSource)>;

class LogReplay {
 public:
  explicit LogReplay(int64_t now_ms);
  ~LogReplay();
  LogReplay(const LogReplay&) = delete;
  LogReplay& operator=(const LogReplay&) = delete;

  // Adds a key of the snapshot with which the log begins.
  void Load(const DumpedKey& key, RowSource rows);
  absl::Status LoadLibrary(const std::string& text);
  // Runs one logged command. `words` must not be empty. If Henge can't run the command, only the keys that the command
  // writes are affected: WalkKeys() reports an error for each of them instead of its value. If the command may also
  // have created keys with unknown names, WalkKeys() reports one more error for all of those.
  absl::Status Run(CommandWords words);

  // Returns the numbers of the databases that have keys.
  std::vector<int> Databases() const;
  std::vector<std::string> Libraries() const;
  // Passes all keys to `sink`, including expired ones, ordered by database and name.
  absl::Status WalkKeys(DumpedKeySink sink);

 private:
  class Script;

  absl::Status RunOnDatabases(const CommandWords& words);
  absl::Status RunOnSlots(const CommandWords& words);
  absl::Status RunOnLibraries(const CommandWords& words);
  absl::Status RunOnKeys(CommandWords words);
  // Handles a command that Henge lacks. Marks each key that the command may have written as lost, which means that its
  // value is unknown.
  void RunUnknown(const CommandWords& words);
  absl::Status RunScript(const CommandWords& words);
  // Prepares the keyspace for the command. Returns the database into which the command writes.
  absl::StatusOr<int> Begin(CommandWords& words);
  // Runs `work` as the handler of a command. Returns the command's error text, or "" on success.
  std::string Call(const CommandSpec& spec, const CommandWords& words, absl::FunctionRef<void(CommandCall&)> work);

  const int64_t now_ms_;
  const std::unique_ptr<ReplayKeyspace> keys_;
  const std::unique_ptr<ScriptEngine> scripts_;
  std::map<std::string, std::string> bodies_;     // The bodies of scripts, by SHA-1.
  std::map<std::string, std::string> libraries_;  // The sources of function libraries, by name.
  // The logged commands that Henge lacks and that may have created keys, which are then missing from the replay. Maps a
  // database number and a command name to the first key argument in that command's first use.
  std::map<int, std::map<std::string, std::string>> unknown_;
  int selected_ = 0;
};

}  // namespace henge::cli
