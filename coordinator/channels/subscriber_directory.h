// SubscriberDirectory keeps the subscriber counts of the whole cluster on each node, so that a script can read them
// without waiting.
//
// Each member sends the changes of its own counts to all others, one call at a time, and retries a call until it is
// answered. A receiver that has missed the previous call refuses the next one, and then gets all counts. A member with
// subscribers also calls at each tick, and the others drop its counts when these calls stop. A member without
// subscribers sends nothing.
//
// Owned by the ChannelHub; control loop only, except for latest().
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/channels/channel_call.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"

namespace henge {

inline constexpr Duration kDirectoryTick = std::chrono::seconds(1);
// A member's counts expire after this many ticks without a call. Ticks are used because, unlike time, they don't pass
// while this node is frozen.
inline constexpr int kDirectorySilentTicksMax = 5;

class SubscriberDirectory {
 public:
  // `bytes_max` bounds the memory of the subscribed names of all members together.
  SubscriberDirectory(MemberId self, ShardEnvironment environment, size_t bytes_max)
      : self_(self), env_(environment), bytes_max_(bytes_max) {}

  // Returns the memory that the other members' names leave for those of this node.
  size_t bytes_left() const { return bytes_max_ - std::min(bytes_max_, heard_bytes_); }

  void UpdateMembers(const ClusterState& state);
  // Announces a newly started process. The other members drop the counts of its predecessor, and send their own at
  // once.
  void Greet();
  // Returns the latest snapshot of the cluster's counts. Any thread may call it.
  SubscriberCountsPtr latest() const { return latest_.load(std::memory_order_acquire); }

  void SetOwn(std::vector<ChannelCount> counts);
  // Runs `then` once all members have this node's current counts. It doesn't wait for a member whose last call failed.
  void AwaitKnown(Closure then);
  absl::Status Receive(MemberId from, const ChannelCall& call);

 private:
  using Counts = std::map<std::pair<ChannelKind, std::string>, uint32_t>;
  // The progress of sending this node's counts to one member.
  struct Feed {
    SubscriberCounts sent;  // The counts that the member has once it has received `call`.
    uint64_t sent_version = 0;
    uint64_t known_version = 0;
    uint64_t base = 0;
    std::optional<ChannelCall> call;  // The current call, kept until it is answered.
    bool in_flight = false;
    bool due = false;  // True if a call must be sent even without changes.
    bool failing = false;
  };
  // The counts received from one member.
  struct Heard {
    uint64_t session = 0;
    uint64_t sequence = 0;
    Counts counts;
    int silent_ticks = 0;
  };

  void Send(MemberId member, Feed& feed);
  void OnAnswer(MemberId member, const absl::Status& status);
  void ReleaseWaiters();
  void Flush();
  void TickLater();
  void Tick();
  // Empties `heard`, and returns the names that it held.
  std::vector<ChannelCount> TakeNames(Heard& heard);
  void Hear(const ChannelCount& count, Heard* heard);
  // Publishes a new snapshot in which the sums of `names` are up to date.
  void Recount(std::vector<ChannelCount> names);

  const MemberId self_;
  ShardEnvironment env_;
  const size_t bytes_max_;
  size_t heard_bytes_ = 0;  // The memory of all names in `heard_`.
  SubscriberCounts own_;
  std::vector<ChannelCount> unflushed_;  // Buffers the changes of one turn, so that they share a snapshot and a call.
  uint64_t version_ = 0;                 // Rises with each change of `own_`.
  uint64_t session_ = 0;
  uint64_t sequence_ = 0;
  std::map<MemberId, Feed> feeds_;  // Empty below kLevelOfSharedClients.
  std::map<MemberId, Heard> heard_;
  // Each closure waits until the members have its version of `own_`.
  std::deque<std::pair<uint64_t, Closure>> waiters_;
  bool ticking_ = false;
  std::atomic<SubscriberCountsPtr> latest_{std::make_shared<const SubscriberCounts>()};
};

}  // namespace henge
