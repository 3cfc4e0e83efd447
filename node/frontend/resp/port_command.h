// The commands of the Redis port: those that it answers itself, joined with those of the sequencers.
//
// A new command of the port is a handler and a row in the file of its group. A table is immutable; any thread.
#pragma once

#include <cstddef>
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "redis/command_spec.h"

namespace henge {

class RespSession;

// The release whose commands and replies the port has. Clients choose their features by it.
inline constexpr char kRedisVersion[] = "7.4.0";

// Writes one reply to the session, at once or after RespSession::Await(). It may take the words.
using PortHandler = void (*)(RespSession& session, CommandWords& words);

// The session heeds these flags of a row:
//   no_auth   runs before the client has authenticated
//   no_multi  is refused inside MULTI
//   loading   also runs while the node serves no clients
// Role::kAdmin is needed in all buckets, and another role in the selected database. A subcommand is named "client|id",
// and follows the row of its container.
struct PortCommand {
  enum Trait : unsigned {
    kNeverQueued = 1,     // runs at once inside MULTI
    kForSubscribers = 2,  // also runs on a RESP2 connection that has subscribed
    kHasSecrets = 4,      // neither SLOWLOG nor MONITOR shows its arguments
  };

  CommandSpec spec;
  PortHandler handler = nullptr;  // none for a container that needs a subcommand
  unsigned traits = 0;
};

std::span<const PortCommand> ConnectionPortCommands();
std::span<const PortCommand> ClientPortCommands();
std::span<const PortCommand> TrackingPortCommands();
std::span<const PortCommand> TransactionPortCommands();
std::span<const PortCommand> ScriptPortCommands();
std::span<const PortCommand> PubsubPortCommands();
std::span<const PortCommand> ServerPortCommands();
std::span<const PortCommand> InfoPortCommands();
std::span<const PortCommand> ConfigPortCommands();
std::span<const PortCommand> TablePortCommands();
std::span<const PortCommand> ObserverPortCommands();
std::span<const PortCommand> ClusterPortCommands();
std::span<const PortCommand> SentinelPortCommands();

// As much of a word as an error reply repeats.
inline std::string Echoed(const std::string& word) { return word.substr(0, 128); }

// The handler of each HELP subcommand.
void AnswerHelp(RespSession& session, CommandWords& words);
constexpr PortCommand HelpRow(std::string_view name) {
  return {{name, 2, "loading", {}, Role::kNone, "", "Lists the subcommands."}, AnswerHelp};
}

struct KnownCommand {
  const CommandSpec& spec;
  std::string_view group;
  size_t index;         // in PortCommandTable::all()
  PortHandler handler;  // null: a sequencer runs it, unless it has subcommands
  unsigned traits;
  std::vector<std::string_view> flags = {};
  std::vector<const KnownCommand*> subcommands = {};

  bool HasFlag(std::string_view flag) const;
  bool is_subcommand() const { return spec.name.find('|') != std::string_view::npos; }
  // "CLIENT SETNAME name".
  std::string Usage() const;
};

class PortCommandTable {
 public:
  PortCommandTable();
  PortCommandTable(const PortCommandTable&) = delete;
  PortCommandTable& operator=(const PortCommandTable&) = delete;

  const std::deque<KnownCommand>& all() const { return all_; }
  // In any case of letters, also "client|id". Null if there is none.
  const KnownCommand* Named(std::string_view name) const;
  // The command or subcommand that `words` call, or null. `error` gets the text of the reply if they can't run.
  const KnownCommand* Resolve(const CommandWords& words, std::string* error) const;

 private:
  void Add(const CommandSpec& spec, std::string_view group, PortHandler handler, unsigned traits);

  std::deque<KnownCommand> all_;
  absl::flat_hash_map<std::string, KnownCommand*> by_name_;
};

// docs/reference/redis-commands.md.
std::string RedisCommandsPage();

}  // namespace henge
