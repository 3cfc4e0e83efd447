// Computes the keys that the log of a Redis leaves, in memory and with the commands of a node. One thread uses it.
//
// The cluster couldn't run the log itself. Its keys would expire before their renewals, a command may span slots, and a
// FLUSHALL would delete what others have written.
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

// Gives the rows of one value to the sink. An error says why Henge can't have that value.
using RowSource = absl::FunctionRef<absl::Status(RdbRowSink)>;
// It calls the source exactly once. An error ends the walk over the keys.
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
  // `words` is not empty. A command that Henge can't run spoils only its keys, which then have an error in place of
  // rows. If it may have made further keys, one more error stands for those.
  absl::Status Run(CommandWords words);

  // Those with keys.
  std::vector<int> Databases() const;
  std::vector<std::string> Libraries() const;
  // In the order of databases and names, also those that have expired.
  absl::Status WalkKeys(DumpedKeySink sink);

 private:
  class Script;

  absl::Status RunOnDatabases(const CommandWords& words);
  absl::Status RunOnSlots(const CommandWords& words);
  absl::Status RunOnLibraries(const CommandWords& words);
  absl::Status RunOnKeys(CommandWords words);
  // Spoils the keys that a command may have written which Henge doesn't have.
  void RunUnknown(const CommandWords& words);
  absl::Status RunScript(const CommandWords& words);
  // Prepares the keyspace for the command. Returns the database into which it writes.
  absl::StatusOr<int> Begin(CommandWords& words);
  // Runs `work` as the handler of a command. Returns its error, or an empty text.
  std::string Call(const CommandSpec& spec, const CommandWords& words, absl::FunctionRef<void(CommandCall&)> work);

  const int64_t now_ms_;
  const std::unique_ptr<ReplayKeyspace> keys_;
  const std::unique_ptr<ScriptEngine> scripts_;
  std::map<std::string, std::string> bodies_;     // of scripts, by SHA-1
  std::map<std::string, std::string> libraries_;  // by name
  // The commands that may have made keys which the replay lacks: by database and name, with the first one's first key.
  std::map<int, std::map<std::string, std::string>> unknown_;
  int selected_ = 0;
};

}  // namespace henge::cli
