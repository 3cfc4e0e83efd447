// The state that all connections of a Redis port share.
//
// Owned by the RespServer. Each member is constant or thread-safe, unless its header says otherwise.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/frontend/resp/key_service.h"
#include "node/frontend/resp/monitors.h"
#include "node/frontend/resp/parsing/command_budget.h"
#include "node/frontend/resp/port_command.h"
#include "node/frontend/resp/port_stats.h"
#include "node/frontend/resp/script_cache.h"
#include "node/frontend/resp/sentinel_watch.h"
#include "node/frontend/resp/slot_map.h"
#include "node/frontend/resp/slow_log.h"
#include "node/server/listeners/unread_replies.h"
#include "node/shards/node.h"
#include "platform/tls/tls_server.h"

namespace henge {

// The kind of Redis server that a listener presents to its clients.
enum class PortRole : uint8_t {
  kPlain,     // one Redis with all keys
  kCluster,   // a node of Redis Cluster, which lists the keys of its own slots
  kSentinel,  // a sentinel, which has no keys
};

struct RespOptions {
  RespEndpoint endpoint;
  std::string sentinel_address = {};  // empty without a sentinel port
  std::vector<std::string> sentinel_names = {};
  bool sentinel_public = false;  // If true, Sentinel clients need no token to find the nodes.
  bool standalone = false;       // If true, the plain port never reports cluster mode.
  std::string run_id;            // 40 hex digits, new with each start
  int connections_max = 0;
  size_t input_bytes_max = 0;  // Bounds the bytes of commands that have not started yet, on all connections together.
  const TlsServer* tls = nullptr;  // null: no encryption
  Duration outage_wait{0};
  size_t command_bytes_max = kLongJobBytesMax;
  size_t large_commands_bytes_max = 0;  // Bounds the large commands of all connections together.
  NodeSigns signs = {};
  // The local store that keeps the SlotRoster across restarts. If null, the roster is not saved.
  MetaStore* notes = nullptr;
};

// Stores the values that CONFIG SET has given to Redis settings that have no effect in Henge.
class InertSettings {
 public:
  void Set(std::string_view name, std::string value) {
    const std::lock_guard lock(mutex_);
    values_[std::string(name)] = std::move(value);
  }
  std::string Get(std::string_view name, std::string_view otherwise) const {
    const std::lock_guard lock(mutex_);
    const auto at = values_.find(name);
    return std::string(at == values_.end() ? otherwise : std::string_view(at->second));
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, std::string, std::less<>> values_;  // protected by mutex_
};

struct PortContext {
  const RespOptions options;
  Node& node;
  Clock& clock;
  UnreadReplies& unread;
  UnreadReplies input{options.input_bytes_max};
  CommandBudget command_budget{options.command_bytes_max, options.large_commands_bytes_max};
  const MonotonicTime started_at = clock.Now();
  const PortCommandTable table = {};
  PortStats stats{static_cast<size_t>(node.shard_count()), table.all().size()};
  ScriptCache scripts = {};
  InertSettings settings = {};
  KeyService service{node, clock, options.signs};
  SlotDirectory slots{node, clock, options.endpoint, options.run_id, options.notes};
  SentinelWatch sentinel{
      node, clock, service, options.endpoint.plain, options.sentinel_address, options.sentinel_names};
  // The role of each listener, indexed by ConnectionFacts::listener. It is constant once the port has started.
  std::vector<PortRole> roles = {PortRole::kPlain};
  SlowLog slow_log = {};
  Monitors monitors = {};
  std::atomic<bool> has_workers = false;  // True once any client has sent a blocking command.
  std::atomic<bool> winds_down = false;   // True during shutdown, when blocking commands get no more elements.

  // Runs `use(hub)` on the control loop.
  template <class Use>
  void WithChannels(Use use) {
    node.executor(0).Post([this, use = std::move(use)]() mutable { use(node.channels()); });
  }
};

}  // namespace henge
