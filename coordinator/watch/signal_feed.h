// The subscription of one scope at one member: polls it for signals, again and again.
//
// Owned by the scope's topic; runs on the control loop. It calls its listener no more once it is gone.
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
    // Signals may be missing: the member has begun a session, or has stopped answering (T29).
    std::function<void()> on_gap;
  };

  SignalFeed(ShardEnvironment environment, ReplicaCaller& members, MemberId member, WatchScope scope,
             Listener listener);

  void Poll();
  // Tells the member. It would also find out by itself.
  void End();
  // Whether a poll has ended, with an answer or without.
  bool tried() const { return tried_; }

 private:
  void OnAnswer(absl::StatusOr<PeerReply> reply);

  ShardEnvironment env_;
  ReplicaCaller& members_;
  const MemberId member_;
  const Listener listener_;
  SignalPoll poll_;
  bool tried_ = false;
  int failures_ = 0;  // in a row
};

}  // namespace henge
