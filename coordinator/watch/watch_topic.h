// Keeps the values of one scope current, for all watchers of that scope on this node (T28, T29).
//
// Owned by the WatchHub; runs on the control loop. It subscribes at the members that may hold the keys. Each signal and
// each expiry leads to a read that begins after it. After a gap in the signals it reads the whole scope again.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/coordinator.h"
#include "coordinator/model/watched_keys.h"
#include "coordinator/scan/scan_coordinator.h"
#include "coordinator/watch/signal_feed.h"

namespace henge {

// How a topic reaches the cluster. All outlives it. The callbacks run on the control loop, never inside the call.
struct WatchSources {
  ShardEnvironment env;
  ReplicaCaller& members;
  std::function<void(ClientRequest, Coordinator::ReplyFn)> get;
  std::function<void(ScanQuery, ScanCoordinator::Done)> scan;
};

class WatchTopic : public std::enable_shared_from_this<WatchTopic> {
 public:
  // `on_news` runs when keys() or ready() may have changed, or when status() has. It may end the topic.
  WatchTopic(const WatchSources& sources, WatchScope scope, const Bucket& bucket, std::function<void()> on_news);

  // Also starts the topic.
  void UpdateRing(RingPtr ring);
  // Stops all work, and frees the values.
  void End(absl::Status why);

  // Whether each key has been read once.
  bool ready() const { return ready_; }
  // Why it has ended. UNAVAILABLE: its reads have failed for seconds.
  const absl::Status& status() const { return status_; }
  const WatchedKeys& keys() const { return keys_; }
  size_t bytes() const { return keys_.bytes() + listed_bytes_; }

 private:
  template <class Step>
  void After(Duration pause, Step step);
  void Subscribe(MemberId member);
  void MarkStale(const std::string& key);
  void GoOn();
  void Scan(std::string cursor);
  void OnPage(ScanResultPage page);
  void EndScan();
  void Read(const std::string& key);
  void Take(const std::string& key, WatchedValue value, const std::vector<int64_t>& expires_at_ms, int64_t now_ms);
  void ArmExpiry();
  // Pauses the reads, or ends the topic.
  void OnFailure(const absl::Status& why, MonotonicTime asked);

  const WatchSources& sources_;
  const WatchScope scope_;
  Bucket bucket_;  // its tablets follow the ring
  const std::function<void()> on_news_;
  RingPtr ring_;
  absl::Status status_;
  std::map<MemberId, std::shared_ptr<SignalFeed>> feeds_;
  WatchedKeys keys_;

  bool begun_ = false;  // the members have had time to subscribe
  bool scan_wanted_ = true;
  bool scanning_ = false;
  bool scanned_ = false;
  bool paused_ = false;
  bool ready_ = false;
  std::set<std::string> unseen_;  // by the scan under way
  std::set<std::string> stale_;   // to be read
  std::set<std::string> reading_;
  std::set<std::string> owed_;  // stale at the end of the last scan, and not read since
  std::string read_last_;       // so that each stale key gets its turn
  size_t listed_bytes_ = 0;     // of stale_
  std::optional<MonotonicTime> failing_since_;

  std::map<std::string, MonotonicTime> expiries_;
  std::set<std::pair<MonotonicTime, std::string>> expiries_by_time_;
  std::optional<std::pair<MonotonicTime, TimerId>> expiry_timer_;
};

}  // namespace henge
