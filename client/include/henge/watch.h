// Watches of a key or a prefix, in versioned and in linearizable buckets.
//
//   auto flags = henge::LiveMap::Open(*client, {.bucket = "config", .key = "flag/", .prefix = true});
//   if (flags->Get("flag/new-checkout") == "on") ...      // a look into local memory
//
// A watcher always ends with the final state of its keys. It may miss states in between. If its node fails, it goes on
// at another one by itself.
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
  bool prefix = false;  // all keys that begin with `key`, which may then be empty
};

// The present state of one key.
struct WatchedChange {
  std::string key;
  std::vector<std::string> values;  // as in ReadResult; none if the key was deleted or has expired
  uint64_t version = 0;             // in a linearizable bucket

  bool operator==(const WatchedChange&) const = default;
};

struct WatchUpdate {
  bool begins_snapshot = false;  // before `changes`. It may come again at any time
  std::vector<WatchedChange> changes;
  bool ends_snapshot = false;  // after them. Forget the keys that it has not named
};

// All functions of a watch run on an IO thread of the client, one at a time. Other calls of the client wait for them.
// None runs after the end of the watch's object.
class Watch {
 public:
  using UpdateFunction = std::function<void(WatchUpdate)>;
  // The stream has broken. If `is_final`, the watch has ended: NOT_FOUND for a bucket that was dropped,
  // PERMISSION_DENIED for a role that was withdrawn, and the like. Otherwise a snapshot follows once a node serves it.
  using BreakFunction = std::function<void(const absl::Status& why, bool is_final)>;

  // Doesn't wait. The first update begins a snapshot.
  Watch(Client client, WatchOptions options, UpdateFunction on_update, BreakFunction on_break = nullptr);
  Watch(Watch&&) noexcept;
  Watch& operator=(Watch&&) noexcept;
  ~Watch();

 private:
  class Run;
  std::optional<Client> client_;
  std::shared_ptr<Run> run_;
};

// A copy of the watched keys that keeps itself current. Safe for use from many threads. While no node serves it, it
// keeps the last values, and status() says why.
class LiveMap {
 public:
  // Gets each key of the first snapshot, and from then on each real change, after the map has it.
  using ChangeFunction = std::function<void(const WatchedChange&)>;

  // Waits for the first snapshot, at most for `timeout`; absent = ClientOptions::timeout. The functions run as those
  // of a Watch do.
  static absl::StatusOr<LiveMap> Open(Client client, WatchOptions options, ChangeFunction on_change = nullptr,
                                      Watch::BreakFunction on_break = nullptr, std::optional<Millis> timeout = {});

  // Of several concurrent values the newest.
  std::optional<std::string> Get(std::string_view key) const;
  std::map<std::string, std::string> All() const;
  // OK while the map is being kept current.
  absl::Status status() const;

 private:
  class Keys;
  LiveMap(std::shared_ptr<Keys> keys, Watch watch) : keys_(std::move(keys)), watch_(std::move(watch)) {}

  std::shared_ptr<Keys> keys_;
  Watch watch_;
};

}  // namespace v0
}  // namespace henge
