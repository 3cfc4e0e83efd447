// WatchHub manages the watchers of one node, for all protocols.
//
// Owned by the node; runs on the control loop. Watchers of the same key or prefix share one WatchTopic. A watcher pulls
// its changes when it can send them to its client, so nothing queues up for a client that doesn't read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "coordinator/watch/watch_topic.h"
#include "core/base/figures.h"

namespace henge {

struct WatchQuery {
  std::string bucket;
  std::string key;
  bool prefix = false;
};

struct WatchLimits {
  size_t watchers_max = 16'384;
  size_t topics_max = 2048;
  size_t bytes_max = size_t{64} << 20;  // Maximum memory of all watched keys and values.
};

struct WatchMetrics : FigureSet {
  Gauge watchers{this, "henge_watchers", "Clients that watch a key or a prefix through this node."};
  Gauge topics{this, "henge_watched_scopes", "Distinct keys and prefixes that they watch."};
  Gauge bytes{this, "henge_watch_memory_bytes", "Memory of the watched keys and values."};
  Counter changes{this, "henge_watch_changes_total", "Changes that watchers were told, with those of snapshots."};
  Counter snapshots{this, "henge_watch_snapshots_total", "Snapshots begun, for new watchers and for slow ones."};
};

using WatcherId = StrongId<struct WatcherIdTag, uint64_t>;

class WatchHub {
 public:
  WatchHub(WatchLimits limits, WatchSources sources, RingPtr ring);

  // Opens a watcher. After each Next() that returned nothing, `wake` runs once when there may be changes. `wake` may
  // call the hub. Fails with INVALID_ARGUMENT for a bad key, NOT_FOUND for an unknown bucket, FAILED_PRECONDITION if
  // the cluster version is too low, and RESOURCE_EXHAUSTED at a limit.
  absl::StatusOr<WatcherId> Open(const WatchQuery& query, std::function<void()> wake);
  // Returns the watcher's next changes, or an error that says why the watch has ended. Even after an error, the caller
  // must Close() the watcher.
  absl::StatusOr<WatchNews> Next(WatcherId watcher, size_t bytes_max);
  void Close(WatcherId watcher);

  void UpdateRing(RingPtr ring);
  // Ends all watches with UNAVAILABLE, and refuses further ones.
  void Stop();

  WatchMetrics metrics() const;

 private:
  struct Group {
    WatchScope scope;
    std::shared_ptr<WatchTopic> topic;
    size_t watchers = 0;
    std::set<WatcherId> asleep;
    uint64_t told = 0;  // The topic's count of changes when the watchers were last woken.
    size_t bytes = 0;   // The memory of this group's topic, as counted in `bytes_`.
  };
  struct Watcher {
    std::shared_ptr<Group> group;
    WatchedKeys::Cursor cursor;
    std::function<void()> wake;
  };

  void OnNews(const std::shared_ptr<Group>& group);
  void End(std::shared_ptr<Group> group, absl::Status why);

  const WatchLimits limits_;
  const WatchSources sources_;
  RingPtr ring_;
  std::map<WatchScope, std::shared_ptr<Group>> groups_;  // Holds only the groups whose topics have not ended.
  std::map<WatcherId, Watcher> watchers_;
  uint64_t opened_ = 0;
  size_t bytes_ = 0;
  bool stopped_ = false;
  WatchMetrics metrics_;
};

}  // namespace henge
