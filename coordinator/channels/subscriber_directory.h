// The subscriber counts of the whole cluster, kept on each node, so that a script reads them without a wait.
//
// Each member sends the changes of its own counts to all others, one call at a time, and repeats a call until it is
// answered. A receiver that lacks the call before refuses it, and then gets all counts. A member with subscribers also
// calls at each tick, and the others drop its counts once it falls silent. Without subscribers nothing is sent.
//
// Owned by the ChannelHub; control loop only, but for latest().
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
// A member's counts end after so many ticks without a call. Unlike a time, they don't pass while this node is frozen.
inline constexpr int kDirectorySilentTicksMax = 5;

class SubscriberDirectory {
 public:
  // `bytes_max` is for the names of all members.
  SubscriberDirectory(MemberId self, ShardEnvironment environment, size_t bytes_max)
      : self_(self), env_(environment), bytes_max_(bytes_max) {}

  // Returns the memory that the other members' names leave for those of this node.
  size_t bytes_left() const { return bytes_max_ - std::min(bytes_max_, heard_bytes_); }

  void UpdateMembers(const ClusterState& state);
  // For a process that has just started: the others drop the counts of the one before, and send theirs at once.
  void Greet();
  // Any thread.
  SubscriberCountsPtr latest() const { return latest_.load(std::memory_order_acquire); }

  void SetOwn(std::vector<ChannelCount> counts);
  // Runs `then` once all members have the own counts so far, but for those whose last call has failed.
  void AwaitKnown(Closure then);
  absl::Status Receive(MemberId from, const ChannelCall& call);

 private:
  using Counts = std::map<std::pair<ChannelKind, std::string>, uint32_t>;
  // The own counts on their way to one member.
  struct Feed {
    SubscriberCounts sent;  // what it has after `call`
    uint64_t sent_version = 0;
    uint64_t known_version = 0;
    uint64_t base = 0;
    std::optional<ChannelCall> call;  // until it is answered
    bool in_flight = false;
    bool due = false;  // even without changes
    bool failing = false;
  };
  // The counts of one member.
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
  // Empties `heard`, and returns its names.
  std::vector<ChannelCount> TakeNames(Heard& heard);
  void Hear(const ChannelCount& count, Heard* heard);
  // Makes a snapshot with the present sums of these names.
  void Recount(std::vector<ChannelCount> names);

  const MemberId self_;
  ShardEnvironment env_;
  const size_t bytes_max_;
  size_t heard_bytes_ = 0;  // of all names in heard_
  SubscriberCounts own_;
  std::vector<ChannelCount> unflushed_;  // the changes of one turn share a snapshot and a call
  uint64_t version_ = 0;                 // of own_
  uint64_t session_ = 0;
  uint64_t sequence_ = 0;
  std::map<MemberId, Feed> feeds_;  // none below kLevelOfSharedClients
  std::map<MemberId, Heard> heard_;
  std::deque<std::pair<uint64_t, Closure>> waiters_;  // each for a version
  bool ticking_ = false;
  std::atomic<SubscriberCountsPtr> latest_{std::make_shared<const SubscriberCounts>()};
};

}  // namespace henge
