// SignalFeed subscribes at one member to the changes of one watched key or prefix. It long-polls the member in a loop
// for *signals*: the names of changed keys.
//
// Owned by a WatchTopic or the KeyTracker; runs on the control loop. Once the SignalFeed is destroyed, its listener
// gets no more calls.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "coordinator/model/signal_message.h"
#include "coordinator/replica_caller.h"
#include "core/runtime/environment.h"

namespace henge {

class SignalFeed : public std::enable_shared_from_this<SignalFeed> {
 public:
  struct Listener {
    std::function<void(const std::vector<std::string>& keys)> on_signals;
    // Runs when changes may have been missed: the member has started the subscription afresh, or has stopped answering
    // (T29).
    std::function<void()> on_gap;
  };

  SignalFeed(ShardEnvironment environment, ReplicaCaller& members, MemberId member, WatchScope scope,
             Listener listener);

  void Poll();
  // Tells the member that the subscription has ended. Without this call, the subscription would expire there.
  void End();
  // Returns true once a poll has finished, successfully or not.
  bool tried() const { return tried_; }

 private:
  void OnAnswer(absl::StatusOr<PeerReply> reply);

  ShardEnvironment env_;
  ReplicaCaller& members_;
  const MemberId member_;
  const Listener listener_;
  SignalPoll poll_;
  bool tried_ = false;
  int failures_ = 0;  // The number of consecutive failed polls.
};

}  // namespace henge
