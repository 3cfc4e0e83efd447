// The settings of one connection. A plain value of its session; RESET makes a new one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/model/ring/slot_share.h"
#include "node/frontend/resp/mailbox.h"
#include "node/frontend/resp/port_command.h"

namespace henge {

// A command that a client has sent.
struct PortCall {
  const KnownCommand* command = nullptr;
  CommandWords words = {};
  std::string error = {};                  // why it can't run; never empty without a command
  std::optional<std::string> answer = {};  // inside EXEC: what the sequencer has replied
  std::string digest = {};                 // of an EVALSHA whose words have become those of EVAL

  // As the client has sent it, unless it may be a token. The call has a command.
  std::string_view ShownWord(size_t at) const {
    if (at > 0 && (command->traits & PortCommand::kHasSecrets) != 0) return "(redacted)";
    if (digest.empty() || at > 1) return words[at];
    return at == 0 ? command->spec.name : digest;
  }
};

// The memory of the commands that wait for EXEC.
inline constexpr size_t kQueuedBytesMax = size_t{32} << 20;
inline constexpr std::string_view kTransactionTooLarge = "ERR the transaction is too large: divide it";

// Between MULTI and EXEC.
struct OpenTransaction {
  int database = 0;  // after its SELECTs so far
  std::vector<PortCall> calls = {};
  size_t bytes = 0;
  bool failed = false;
};

struct ClientWatches {
  std::map<std::pair<int, std::string>, int64_t> versions;  // by database and key
  size_t bytes = 0;
  bool failed = false;  // a version is unknown, so EXEC must not run
};

struct ClientSubscriptions {
  std::shared_ptr<Mailbox> mailbox;  // null until the first one
  SubscriptionCounts counts = {};
  int database = 0;           // whose role has allowed the last one
  bool awaits_slots = false;  // key events wait for the slot map
  bool as_guest = false;      // they are among SentinelWatch::guests(), not in the hub
  bool changing = false;      // messages wait, so that none comes before its confirmation

  bool any() const { return counts != SubscriptionCounts{}; }
};

// The keys that a client has yet to be told to drop.
struct InvalidKeys {
  bool all = false;
  std::set<std::string> keys = {};
  size_t bytes = 0;

  bool any() const { return all || !keys.empty(); }
};

struct ClientTracking {
  std::vector<std::string> prefixes;  // with BCAST, at least one
  std::optional<int64_t> redirect;
  bool opts_in = false;
  bool opts_out = false;
  bool no_loop = false;
  bool opted = false;   // by CLIENT CACHING, for the next command
  bool broken = false;  // the connection of `redirect` has ended
  bool tells_broken = false;
  bool redirecting = false;  // keys are on their way to the connection of `redirect`
  InvalidKeys invalid;
};

enum class ReplyMode : uint8_t { kOn, kOff, kSkipNext };

inline constexpr size_t kBaseLibraryBytesMax = 32;

struct ClientState {
  RespVersion protocol = RespVersion::kTwo;
  int database = 0;
  std::string name;
  std::string library;
  std::string library_version;
  bool no_evict = false;
  bool no_touch = false;
  bool has_seen_role = false;        // in INFO
  bool was_told_standalone = false;  // by INFO SERVER
  std::optional<OpenTransaction> transaction;
  std::shared_ptr<const SlotShare> scanned;  // at the cluster port: what its last SCAN from cursor 0 has covered
  ClientWatches watched;
  ClientSubscriptions subscriptions;
  std::optional<ClientTracking> tracking;
  std::shared_ptr<Mailbox> monitor;  // null without MONITOR
  InvalidKeys redirected;            // from other connections

  // Frameworks add their own names in brackets, but not on all connections.
  std::string base_library() const { return library.substr(0, std::min(library.find('('), kBaseLibraryBytesMax)); }
  // Its client takes each reply for a message.
  bool only_listens() const { return protocol == RespVersion::kTwo && subscriptions.any(); }
};

}  // namespace henge
