// SignalService tells the nodes that have watchers which of their keys have changed on this node's disk (T28).
//
// Owned by the node; runs on the control loop. Each notification, a *signal*, carries only the key, whatever has
// changed the record. Subscriptions are kept in memory. If a subscription is lost, or its signals take too much memory,
// its next answer has a new session id, which tells the subscriber that it may have missed changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/model/signal_message.h"
#include "coordinator/watch/watched_buckets.h"
#include "core/model/ring/record_key.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/environment.h"

namespace henge {

class SignalService : public ControlService {
 public:
  static constexpr size_t kSubscriptionsMax = 65'536;
  // Maximum memory of the keys that wait to be signalled: for one subscription, and for all together.
  static constexpr size_t kSubscriptionBytesMax = size_t{1} << 20;
  static constexpr size_t kBytesMax = size_t{16} << 20;

  // `watched` must outlive this object.
  SignalService(ShardEnvironment environment, WatchedBuckets& watched) : env_(environment), watched_(watched) {}

  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;
  // Notifies the subscribers that `keys` have changed: durably on disk or, in a cache, in memory. An empty key stands
  // for a flush of its bucket.
  void OnChanged(const std::vector<RecordKey>& keys);
  // Fails the long polls that are waiting for changes, and refuses all later polls.
  void Stop();

 private:
  using Id = std::pair<MemberId, uint64_t>;
  struct Subscription {
    WatchScope scope;
    SignalAnswer last;  // The last answer, kept until a poll shows that it has arrived.
    std::set<std::string> changed;
    size_t bytes = 0;  // The memory of the keys in `last` and `changed`.
    ReplyFn held;
    MonotonicTime polled_at;
  };
  using Subscriptions = std::map<Id, Subscription>;

  void Remove(Subscriptions::iterator at);
  void BeginSession(Subscription& subscription);
  void Signal(const WatchScope& scope, const std::string& key, std::set<Id>* signalled);
  void Answer(Subscription& subscription);
  void SweepLater();

  ShardEnvironment env_;
  WatchedBuckets& watched_;
  Subscriptions subscriptions_;
  std::set<std::pair<WatchScope, Id>> by_scope_;
  std::map<size_t, size_t> prefixes_;  // The number of prefix subscriptions for each prefix length.
  size_t bytes_ = 0;
  bool sweeps_ = false;
  bool stopped_ = false;
};

}  // namespace henge
