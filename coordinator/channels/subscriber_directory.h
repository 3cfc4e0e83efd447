// SubscriberDirectory keeps the subscriber counts of the whole cluster on each node, so that a script can read them
// without waiting.
//
// Each member sends the changes of its own counts to all others, one call at a time, and retries a call until it is
// answered. A receiver that has missed a call refuses the next call, and the sender then sends all its counts. A member
// with subscribers also sends a heartbeat every kDirectoryTick, and the others drop its counts when the heartbeats
// stop. A member without subscribers sends nothing.
//
// Owned by the ChannelHub; control loop only, except for latest().
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/channels/channel_call.h"
#include "coordinator/channels/member_wait.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"

namespace henge {

inline constexpr Duration kDirectoryTick = std::chrono::seconds(1);
// A member's counts expire after this many ticks without a call. Ticks are used because, unlike time, they don't pass
// while this node is frozen.
inline constexpr int kDirectorySilentTicksMax = 5;

// Returns how many of the subscribers in `counts` would get `message`.
uint32_t CountReceivers(const SubscriberCounts& counts, const ChannelMessage& message);

class SubscriberDirectory {
 public:
  // `bytes_max` limits the memory of the channel names and patterns that the clients of all members subscribe to.
  SubscriberDirectory(MemberId self, ShardEnvironment environment, size_t bytes_max)
      : self_(self), env_(environment), bytes_max_(bytes_max) {}

  // Returns how many bytes this node's subscribed channel names and patterns may take, after those of the other
  // members.
  size_t bytes_left() const { return bytes_max_ - std::min(bytes_max_, heard_bytes_); }

  void UpdateMembers(const ClusterState& state);
  // Announces that this node's process has just started. The other members drop the subscriber counts of its previous
  // process, and send their own counts at once.
  void Greet();
  // Returns the latest snapshot of the cluster's counts. Any thread may call it.
  SubscriberCountsPtr latest() const { return latest_.load(std::memory_order_acquire); }

  // Returns the subscriptions at `member`, as far as this node has heard. Below kLevelOfSharedClients it hears nothing,
  // so it assumes one to all channels.
  const SubscriberCounts& CountsAt(MemberId member) const;
  // Returns whether `member` has subscribers, and its heartbeats arrive.
  bool HearsFrom(MemberId member) const;
  // Registers `changed`, which runs when the subscriptions of the cluster have changed.
  void OnChange(std::function<void()> changed) { changed_ = std::move(changed); }

  void SetOwn(std::vector<ChannelCount> counts);
  // Runs `then` once all members have this node's current counts. It doesn't wait for a member whose answer is late, or
  // whose last call failed.
  void AwaitKnown(Closure then);
  absl::Status Receive(MemberId from, const ChannelCall& call);

 private:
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
    bool is_late = false;  // True if the call in flight has taken longer than clients wait.
    MemberWait wait;
  };
  // The counts received from one member.
  struct Heard {
    uint64_t session = 0;
    uint64_t sequence = 0;
    SubscriberCounts counts;
    int silent_ticks = 0;
  };

  static SubscriberCounts AllChannels();
  void Send(MemberId member, Feed& feed);
  void OnAnswer(MemberId member, const absl::Status& status, MonotonicTime sent_at);
  void OnLate(MemberId member);
  void ReleaseWaiters();
  void Flush();
  void TickLater();
  void Tick();
  // Empties `heard`, and returns the channels and patterns for which it had counts.
  std::vector<ChannelCount> TakeNames(Heard& heard);
  void Hear(const ChannelCount& count, Heard* heard);
  // Publishes a new snapshot in which the cluster-wide subscriber counts of `names` are up to date.
  void Recount(std::vector<ChannelCount> names);

  const MemberId self_;
  ShardEnvironment env_;
  const size_t bytes_max_;
  size_t heard_bytes_ = 0;  // The memory of all names in `heard_`.
  SubscriberCounts own_;
  // Buffers the changed counts during one iteration of the event loop, so that they share one snapshot and one call.
  std::vector<ChannelCount> unflushed_;
  uint64_t version_ = 0;  // Rises with each change of `own_`.
  uint64_t session_ = 0;
  uint64_t sequence_ = 0;
  std::map<MemberId, Feed> feeds_;  // Empty below kLevelOfSharedClients.
  std::map<MemberId, Heard> heard_;
  // Each closure runs once the other members have received the version of `own_` that is paired with it.
  std::deque<std::pair<uint64_t, Closure>> waiters_;
  bool ticking_ = false;
  std::function<void()> changed_ = [] {};
  const SubscriberCounts no_counts_;
  const SubscriberCounts all_channels_ = AllChannels();
  std::atomic<SubscriberCountsPtr> latest_{std::make_shared<const SubscriberCounts>()};
};

}  // namespace henge
