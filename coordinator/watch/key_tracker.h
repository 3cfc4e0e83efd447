// KeyTracker implements Redis's CLIENT TRACKING: it tells clients when a key that they may have cached has changed, on
// any node.
//
// For each database that a client tracks, the tracker subscribes at all members to *signals*, which name changed keys
// (T28). If signals may have been lost, the clients drop all cached keys (T29). An expiry changes no record and causes
// no signal, so the tracker reads each key's TTL and sets a timer.
//
// Owned by the node; control loop only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/dispatch/command_dispatcher.h"
#include "coordinator/watch/signal_feed.h"
#include "core/base/figures.h"

namespace henge {

// Maximum memory of a node's tracked keys. Beyond it, some keys are invalidated although they have not changed.
inline constexpr size_t kTrackedBytesMax = size_t{64} << 20;

struct TrackingMetrics : FigureSet {
  Gauge clients{this, "henge_tracking_clients", "Connections of the Redis port with CLIENT TRACKING."};
  Gauge keys{this, "henge_tracking_keys", "Keys that these connections have read, and that have not changed since."};
};

struct TrackingClient {
  // The client hears of all keys with these prefixes. If there are none, it hears only of the keys that it has read.
  std::vector<std::string> prefixes;
  // Tells the client to drop `keys`, or all keys if that is empty. It must not call the tracker.
  std::function<void(int database, std::vector<std::string> keys)> invalidate;
};

class KeyTracker {
 public:
  // `members` and `dispatcher` must outlive the loop.
  KeyTracker(ShardEnvironment environment, ReplicaCaller& members, CommandDispatcher& dispatcher, RingPtr ring)
      : env_(environment), members_(members), dispatcher_(dispatcher), ring_(std::move(ring)) {}

  // Starts tracking for client `id`, or replaces its options. Once `ready` has run, the client hears of the changes in
  // `database`.
  void Begin(uint64_t id, TrackingClient client, int database, Closure ready);
  void End(uint64_t id);
  // Records the keys of a client's commands, before they run. The client's own writes are invalidated at once, so that
  // it never reads a cached value older than its write.
  void Track(uint64_t id, int database, const std::vector<std::string>& reads, const std::vector<std::string>& writes);

  void UpdateRing(RingPtr ring);
  // Returns the tracker's metrics. Any thread may call it.
  const TrackingMetrics& metrics() const { return metrics_; }

 private:
  struct Tracked {
    std::set<uint64_t> readers;  // The clients that have read the key. Some may have stopped tracking since.
    std::optional<TimerId> expiry;
    uint64_t number = 0;  // Identifies the request for the key's TTL.
  };
  using Keys = std::map<std::pair<int, std::string>, Tracked>;
  struct Database {
    BucketId bucket;
    std::map<MemberId, std::shared_ptr<SignalFeed>> feeds;
    std::set<uint64_t> clients;
    std::set<uint64_t> with_prefixes;
    // The `ready` callbacks of Begin(), by client. They wait until each member has first answered the subscription to
    // changes.
    std::multimap<uint64_t, Closure> waiting;
  };

  Database& Follow(uint64_t id, int database);
  void Subscribe(int number, Database& database);
  void OnSignals(int number, const std::vector<std::string>& stored);
  void OnGap(int number);
  void Release(int number, bool timed_out);
  void Invalidate(int number, const std::vector<std::string>& keys);
  Keys::iterator Forget(Keys::iterator key);
  Task<void> TimeExpiries(int database, std::vector<std::string> keys, uint64_t question);

  ShardEnvironment env_;
  ReplicaCaller& members_;
  CommandDispatcher& dispatcher_;
  RingPtr ring_;
  std::map<uint64_t, TrackingClient> clients_;
  std::map<int, Database> databases_;
  Keys keys_;
  Keys::key_type last_evicted_;
  size_t bytes_ = 0;
  uint64_t questions_ = 0;
  TrackingMetrics metrics_;
  TaskScope tasks_;
};

}  // namespace henge
