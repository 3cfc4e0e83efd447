// How much one client may have in flight at one node. It shrinks when the node has no room, and grows again.
//
// A plain value, guarded by the connection's lock. It follows TCP: half as much after a refusal, a little more after
// each success. There is no limit before the first refusal, so a node that is never full costs its clients nothing.
#pragma once

#include <cstddef>
#include <limits>

#include "client/src/calls/steady_time.h"

namespace henge::sdk {

class SendWindow {
 public:
  // Whether a call of `weight` may be sent. One call may always be in flight, however large it is.
  bool Admits(size_t weight, SteadyTime now) const {
    return now >= closed_until_ && (in_flight_ == 0 || in_flight_ + weight <= limit_);
  }

  void OnSent(size_t weight) { in_flight_ += weight; }
  // Once for each OnSent: the call is no longer in flight, for whatever reason.
  void OnEnded(size_t weight) { in_flight_ -= weight; }
  // The connection has ended, and all its calls with it.
  void OnAllEnded() { in_flight_ = 0; }

  // Before OnEnded of the same call: the node served it.
  void OnServed(size_t weight);
  // Before OnEnded of the same call: the node had no room for it, and asked for a pause. Refusals of calls that were
  // sent before the window last shrank tell nothing new.
  void OnRefused(SteadyTime sent, SteadyTime now, SteadyDuration pause);

  size_t in_flight() const { return in_flight_; }
  size_t limit() const { return limit_; }
  // The time of the last refusal that told anything new; min() if there was none.
  SteadyTime shrunk_at() const { return shrunk_at_; }

  static constexpr size_t kUnlimited = std::numeric_limits<size_t>::max();

 private:
  size_t in_flight_ = 0;
  size_t limit_ = kUnlimited;
  SteadyTime shrunk_at_ = SteadyTime::min();
  SteadyTime closed_until_ = SteadyTime::min();  // no call may be sent before
  SteadyDuration pause_{0};                      // the last one, if nothing was served since
};

}  // namespace henge::sdk
