// Tells the clients of Redis's CLIENT TRACKING when a key that they may keep has changed, on whatever node.
//
// It subscribes to the signals of all members for each database that a client tracks (T28). After a gap in them, the
// clients drop all keys (T29). A key that expires changes no record, so the tracker asks for its TTL.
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

// Of all tracked keys of a node. Beyond it, some are invalidated although they have not changed.
inline constexpr size_t kTrackedBytesMax = size_t{64} << 20;

struct TrackingMetrics : FigureSet {
  Gauge clients{this, "henge_tracking_clients", "Connections of the Redis port with CLIENT TRACKING."};
  Gauge keys{this, "henge_tracking_keys", "Keys that these connections have read, and that have not changed since."};
};

struct TrackingClient {
  std::vector<std::string> prefixes;  // it hears of all keys with these; none: only of those that it has read
  // Without keys: all. It must not call the tracker.
  std::function<void(int database, std::vector<std::string> keys)> invalidate;
};

class KeyTracker {
 public:
  // `members` and `dispatcher` outlive the loop.
  KeyTracker(ShardEnvironment environment, ReplicaCaller& members, CommandDispatcher& dispatcher, RingPtr ring)
      : env_(environment), members_(members), dispatcher_(dispatcher), ring_(std::move(ring)) {}

  // Also changes a client. After `ready`, it hears of the changes in `database`.
  void Begin(uint64_t id, TrackingClient client, int database, Closure ready);
  void End(uint64_t id);
  // Before the commands run. A client hears of its own writes at once, so that it never reads behind them.
  void Track(uint64_t id, int database, const std::vector<std::string>& reads, const std::vector<std::string>& writes);

  void UpdateRing(RingPtr ring);
  // Any thread.
  const TrackingMetrics& metrics() const { return metrics_; }

 private:
  struct Tracked {
    std::set<uint64_t> readers;  // some may have ended
    std::optional<TimerId> expiry;
    uint64_t number = 0;  // of the question for its TTL
  };
  using Keys = std::map<std::pair<int, std::string>, Tracked>;
  struct Database {
    BucketId bucket;
    std::map<MemberId, std::shared_ptr<SignalFeed>> feeds;
    std::set<uint64_t> clients;
    std::set<uint64_t> with_prefixes;
    std::multimap<uint64_t, Closure> waiting;  // for the first answers of the feeds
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
