// The command table of the Redis port. It joins the commands that the port answers itself with those that sequencers
// run.
//
// To add a port command, write a handler and a row in the file of its group. A table is immutable and thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "redis/command_spec.h"

namespace henge {

class RespSession;

// The Redis release that the port reports and implements. Clients choose their features by this version.
inline constexpr char kRedisVersion[] = "7.4.0";

// A handler writes one reply to the session, at once or after RespSession::Await(). It may move from `words`.
using PortHandler = void (*)(RespSession& session, CommandWords& words);

// One row of the command table, for a command that the port answers itself. The session obeys these flags of `spec`:
//   no_auth   runs before the client has authenticated
//   no_multi  is refused inside MULTI
//   loading   also runs while the node serves no clients
// A client must have Role::kAdmin in all buckets, but any other role only in the selected database. A subcommand has a
// name such as "client|id", and its row must follow the row of its container.
struct PortCommand {
  enum Trait : unsigned {
    kNeverQueued = 1,     // runs at once inside MULTI
    kForSubscribers = 2,  // also runs on a RESP2 connection that has subscribed
    kHasSecrets = 4,      // neither SLOWLOG nor MONITOR shows its arguments
  };

  CommandSpec spec;
  PortHandler handler = nullptr;  // null for a container, such as CLIENT, that needs a subcommand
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

// Truncates `word` to the length that an error reply quotes.
inline std::string Echoed(const std::string& word) { return word.substr(0, 128); }

// The handler of each HELP subcommand.
void AnswerHelp(RespSession& session, CommandWords& words);
constexpr PortCommand HelpRow(std::string_view name) {
  return {{name, 2, "loading", {}, Role::kNone, "", "Lists the subcommands."}, AnswerHelp};
}

struct KnownCommand {
  const CommandSpec& spec;
  std::string_view group;
  size_t index;         // the position in PortCommandTable::all()
  PortHandler handler;  // null if a sequencer runs the command, or if it only contains subcommands
  unsigned traits;
  std::vector<std::string_view> flags = {};
  std::vector<const KnownCommand*> subcommands = {};

  bool HasFlag(std::string_view flag) const;
  bool is_subcommand() const { return spec.name.find('|') != std::string_view::npos; }
  // Returns the command's syntax, such as "CLIENT SETNAME name".
  std::string Usage() const;
};

class PortCommandTable {
 public:
  PortCommandTable();
  PortCommandTable(const PortCommandTable&) = delete;
  PortCommandTable& operator=(const PortCommandTable&) = delete;

  const std::deque<KnownCommand>& all() const { return all_; }
  // Looks up a command, or a subcommand such as "client|id", ignoring case. Returns null if it is unknown.
  const KnownCommand* Named(std::string_view name) const;
  // Returns the command or subcommand that `words` call, or null. If they can't run, sets `error` to the reply's text.
  const KnownCommand* Resolve(const CommandWords& words, std::string* error) const;

 private:
  void Add(const CommandSpec& spec, std::string_view group, PortHandler handler, unsigned traits);

  std::deque<KnownCommand> all_;
  absl::flat_hash_map<std::string, KnownCommand*> by_name_;
};

// Generates the text of docs/reference/redis-commands.md.
std::string RedisCommandsPage();

}  // namespace henge
