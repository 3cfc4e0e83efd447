// The calls that wait until one node has room for them.
//
// A part of the connection to that node, guarded by its lock. Each call belongs to a lane, and a refusal slows down one
// lane only. Reads and writes have a lane each, because a node under overload refuses writes before reads. If the node
// says that a single key is busy, the conditional writes of that key get a lane of their own.
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <list>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "client/src/calls/call.h"
#include "client/src/calls/send_window.h"
#include "client/src/calls/steady_time.h"
#include "henge/v1/client.pb.h"

namespace henge::sdk {

struct Lane {
  SendWindow window;
  std::deque<CallPtr> waiting;  // for room in the window
};

class Lanes {
 public:
  // If the node calls more keys busy at once, it has too much to do itself. All writes then slow down.
  static constexpr size_t kBusyKeysMax = 64;

  Lanes() = default;
  // Calls in flight point to their lanes.
  Lanes(const Lanes&) = delete;
  Lanes& operator=(const Lanes&) = delete;

  // Whether the call may be sent now. It then counts as in flight. Otherwise it is moved here, and waits.
  bool Enter(CallPtr& call, SteadyTime now);
  // The next waiting call that may be sent now. It then counts as in flight. Null if there is none.
  CallPtr Next(SteadyTime now);
  // Each call in flight ends by one of these: with a reply, or because nobody waits for one any more.
  void OnReply(const Call& call, const v1::Reply& reply, SteadyTime now);
  void OnEnded(const Call& call) { call.lane->window.OnEnded(call.weight()); }
  // The connection has ended, and all calls in flight with it. Moves those that wait to `unsent`.
  void OnAllEnded(std::vector<CallPtr>* unsent);

  bool AnyWaits() const;
  // Moves the waiting calls for which `leaves` returns true to `taken`.
  void TakeWaiting(absl::FunctionRef<bool(const Call&)> leaves, std::vector<CallPtr>* taken);

 private:
  struct BusyKey {
    std::string bucket;
    std::string key;
    Lane lane;
  };

  // The lane of the call's key; null if the key isn't busy, or if that doesn't concern the call.
  Lane* FindBusy(const Call& call);
  // The lane of a key that the node has just called busy in its answer to `call`.
  Lane& LaneOfBusyKey(const Call& call);

  std::array<Lane, 2> lanes_;     // reads, writes
  std::list<BusyKey> busy_keys_;  // at most kBusyKeysMax
};

}  // namespace henge::sdk
