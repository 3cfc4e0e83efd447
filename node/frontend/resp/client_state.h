// The state and the settings of one Redis connection. Its session owns it, and RESET replaces it.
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

#include "core/base/check.h"
#include "core/model/ring/slot_share.h"
#include "node/frontend/resp/mailbox.h"
#include "node/frontend/resp/port_command.h"

namespace henge {

// A command that a client has sent.
struct PortCall {
  const KnownCommand* command = nullptr;
  CommandWords words = {};
  std::string error = {};                  // Why the call can't run. It is never empty if `command` is null.
  std::optional<std::string> answer = {};  // Inside EXEC, the reply that the sequencer has already given.
  std::string digest = {};                 // The original SHA-1, if an EVALSHA was rewritten to EVAL.

  bool is_for_subscribers() const {
    return command != nullptr && (command->traits & PortCommand::kForSubscribers) != 0;
  }
  // Returns word `at` as the client sent it, or "(redacted)" if it may be a token. `command` must not be null.
  std::string_view ShownWord(size_t at) const {
    HENGE_CHECK(command != nullptr);
    if (at > 0 && (command->traits & PortCommand::kHasSecrets) != 0) return "(redacted)";
    if (digest.empty() || at > 1) return words[at];
    return at == 0 ? command->spec.name : digest;
  }
};

// Bounds the memory of the commands that one transaction queues for EXEC.
inline constexpr size_t kQueuedBytesMax = size_t{32} << 20;
inline constexpr std::string_view kTransactionTooLarge = "ERR the transaction is too large: divide it";

// The state of a transaction between MULTI and EXEC.
struct OpenTransaction {
  int database = 0;  // The database that the SELECTs queued so far will leave selected.
  std::vector<PortCall> calls = {};
  size_t bytes = 0;
  bool failed = false;
};

struct ClientWatches {
  std::map<std::pair<int, std::string>, int64_t> versions;  // The watched versions, by database and key.
  size_t bytes = 0;
  bool failed = false;  // True if a key's version could not be read. EXEC must then not run.
};

struct ClientSubscriptions {
  std::shared_ptr<Mailbox> mailbox;  // null until the first subscription
  SubscriptionCounts counts = {};
  int database = 0;  // The database in which the client's role was checked for its last subscription.
  // True while keyspace notifications are held back until a slot map tells which slots this node reports.
  bool awaits_slots = false;
  bool as_guest = false;  // True if the subscriptions are in SentinelWatch::guests() and not in the ChannelHub.
  // True while a subscription is on its way to the hub. Messages wait, so that none precedes its confirmation.
  bool changing = false;

  bool any() const { return counts != SubscriptionCounts{}; }
};

// The keys whose invalidation has not been sent to a tracking client yet.
struct InvalidKeys {
  bool all = false;
  std::set<std::string> keys = {};
  size_t bytes = 0;

  bool any() const { return all || !keys.empty(); }
};

struct ClientTracking {
  std::vector<std::string> prefixes;  // Empty unless the mode is BCAST.
  std::optional<int64_t> redirect;
  bool opts_in = false;
  bool opts_out = false;
  bool no_loop = false;
  bool opted = false;   // True after CLIENT CACHING, until the next command.
  bool broken = false;  // True if the last invalidation did not reach the connection whose id is `redirect`.
  bool tells_broken = false;
  bool redirecting = false;  // True while an invalidation is in flight to the connection whose id is `redirect`.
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
  bool has_seen_role = false;        // True once INFO has shown the replication role.
  bool was_told_standalone = false;  // True if INFO SERVER has reported standalone mode.
  std::optional<OpenTransaction> transaction;
  // At the cluster port, the slots that this node had when the client last began a SCAN at cursor 0.
  std::shared_ptr<const SlotShare> scanned;
  ClientWatches watched;
  ClientSubscriptions subscriptions;
  std::optional<ClientTracking> tracking;
  std::shared_ptr<Mailbox> monitor;  // null without MONITOR
  InvalidKeys redirected;            // The invalidations that other connections have redirected to this one.

  // Returns the name of the client's library without a suffix in parentheses. Frameworks add such a suffix, but not on
  // all their connections.
  std::string base_library() const { return library.substr(0, std::min(library.find('('), kBaseLibraryBytesMax)); }
  // Returns true for a RESP2 subscriber, whose client reads every reply as a pub/sub message.
  bool only_listens() const { return protocol == RespVersion::kTwo && subscriptions.any(); }
};

}  // namespace henge
