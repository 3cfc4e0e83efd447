// WatchTopic keeps the values of one watched key or prefix current, for all its watchers on this node (T28, T29).
//
// Owned by the WatchHub; runs on the control loop. It subscribes to changes at the members that may hold the keys. It
// reads a key again whenever a member reports a change of the key, or the key expires. If reports may have been lost,
// it reads all watched keys again.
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

// What a WatchTopic uses to reach the cluster. These objects outlive the topic. The callbacks run on the control loop,
// and never inside the call that was given them.
struct WatchSources {
  ShardEnvironment env;
  ReplicaCaller& members;
  std::function<void(ClientRequest, Coordinator::ReplyFn)> get;
  std::function<void(ScanQuery, ScanCoordinator::Done)> scan;
};

class WatchTopic : public std::enable_shared_from_this<WatchTopic> {
 public:
  // `on_news` runs when keys() or ready() may have changed, or when status() has changed. It may end the topic.
  WatchTopic(const WatchSources& sources, WatchScope scope, const Bucket& bucket, std::function<void()> on_news);

  // Adopts `ring`. The first call starts the topic.
  void UpdateRing(RingPtr ring);
  // Stops all work, and frees the values.
  void End(absl::Status why);

  // Returns true once each key has been read at least once.
  bool ready() const { return ready_; }
  // Returns OK while the topic runs, or else why it has ended. UNAVAILABLE means that its reads have failed for
  // seconds.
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
  // Pauses the reads after a failure, or ends the topic if they have been failing for too long.
  void OnFailure(const absl::Status& why, MonotonicTime asked);

  const WatchSources& sources_;
  const WatchScope scope_;
  Bucket bucket_;  // Its tablets are updated with each ring.
  const std::function<void()> on_news_;
  RingPtr ring_;
  absl::Status status_;
  std::map<MemberId, std::shared_ptr<SignalFeed>> feeds_;
  WatchedKeys keys_;

  // True once the subscription at each member has succeeded or failed, or the time for that has passed.
  bool begun_ = false;
  bool scan_wanted_ = true;
  bool scanning_ = false;
  bool scanned_ = false;
  bool paused_ = false;
  bool ready_ = false;
  std::set<std::string> unseen_;  // The known keys that the running scan has not returned yet.
  std::set<std::string> stale_;   // The keys that have to be read again.
  std::set<std::string> reading_;
  std::set<std::string> owed_;  // The keys that were stale when the last scan ended, and have not been read since.
  std::string read_last_;       // The key read last. Reads continue after it, so that each stale key gets its turn.
  size_t listed_bytes_ = 0;     // The memory of `stale_`.
  std::optional<MonotonicTime> failing_since_;

  std::map<std::string, MonotonicTime> expiries_;
  std::set<std::pair<MonotonicTime, std::string>> expiries_by_time_;
  std::optional<std::pair<MonotonicTime, TimerId>> expiry_timer_;
};

}  // namespace henge
