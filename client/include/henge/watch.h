// Watches of a key or a prefix, in versioned and in linearizable buckets.
//
//   auto flags = henge::LiveMap::Open(*client, {.bucket = "config", .key = "flag/", .prefix = true});
//   if (flags->Get("flag/new-checkout") == "on") ...      // reads local memory
//
// A watcher always ends up with the final state of its keys, but may miss intermediate states. If its node fails, the
// watch continues at another node automatically.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "henge/client.h"

namespace henge {
inline namespace v0 {

struct WatchOptions {
  std::string bucket = "default";
  std::string key;
  bool prefix = false;  // If true, watches all keys that begin with `key`, which may then be empty.
};

// The present state of one key.
struct WatchedChange {
  std::string key;
  std::vector<std::string> values;  // The values, as in ReadResult. Empty if the key was deleted or has expired.
  uint64_t version = 0;             // set only in a linearizable bucket

  bool operator==(const WatchedChange&) const = default;
};

struct WatchUpdate {
  bool begins_snapshot = false;  // True if a snapshot begins before `changes`. A new snapshot may begin at any time.
  std::vector<WatchedChange> changes;
  // True if the snapshot ends after `changes`. Keys that the snapshot didn't name no longer exist.
  bool ends_snapshot = false;
};

// The callbacks of a watch run on an IO thread of the client, one at a time, and delay the client's other calls. No
// callback runs after the Watch is destroyed.
class Watch {
 public:
  using UpdateFunction = std::function<void(WatchUpdate)>;
  // Reports that the stream broke. If `is_final`, the watch has ended, for example with NOT_FOUND for a dropped bucket
  // or PERMISSION_DENIED for a withdrawn role. Otherwise a new snapshot follows once a node serves the watch again.
  using BreakFunction = std::function<void(const absl::Status& why, bool is_final)>;

  // Starts the watch without blocking. The first update begins a snapshot.
  Watch(Client client, WatchOptions options, UpdateFunction on_update, BreakFunction on_break = nullptr);
  Watch(Watch&&) noexcept;
  Watch& operator=(Watch&&) noexcept;
  ~Watch();

 private:
  class Run;
  std::optional<Client> client_;
  std::shared_ptr<Run> run_;
};

// A local copy of the watched keys that keeps itself current. Safe for use from many threads. While no node serves its
// watch, the map keeps the last values, and status() returns the error.
class LiveMap {
 public:
  // Is called for each key of the first snapshot, and then for each actual change, after the map has been updated.
  using ChangeFunction = std::function<void(const WatchedChange&)>;

  // Opens a map and waits for its first snapshot, for at most `timeout` (by default ClientOptions::timeout). The
  // callbacks run like those of a Watch.
  static absl::StatusOr<LiveMap> Open(Client client, WatchOptions options, ChangeFunction on_change = nullptr,
                                      Watch::BreakFunction on_break = nullptr, std::optional<Millis> timeout = {});

  // Returns the value of `key`, or nullopt if there is none. If the key has concurrent values, returns the newest.
  std::optional<std::string> Get(std::string_view key) const;
  std::map<std::string, std::string> All() const;
  // Returns OK while the map is being kept current, and otherwise the reason why it isn't.
  absl::Status status() const;

 private:
  class Keys;
  LiveMap(std::shared_ptr<Keys> keys, Watch watch) : keys_(std::move(keys)), watch_(std::move(watch)) {}

  std::shared_ptr<Keys> keys_;
  Watch watch_;
};

}  // namespace v0
}  // namespace henge
