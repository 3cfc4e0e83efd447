// Requests of peers that know a newer layout of their partition than this node does. They wait until it has caught up,
// so that the start of a move fails no request (P27).
//
// Loop-affine, owned by the shard. Bounded; a request that finds no room or waits for too long is served as it is, and
// the fence refuses it.
#pragma once

#include <optional>
#include <vector>

#include "core/model/ring/ring.h"
#include "core/runtime/clock.h"
#include "core/runtime/executor.h"
#include "core/runtime/transport.h"

namespace henge {

class EarlyRequests {
 public:
  EarlyRequests(Clock& clock, Executor& loop, PeerHandler& handler) : clock_(clock), loop_(loop), handler_(handler) {}
  ~EarlyRequests() { Disarm(); }

  // Whether `request` belongs to a layout that `ring` doesn't know yet, and there is room for it.
  bool ShouldWait(const Ring& ring, const PeerRequest& request) const;
  void Add(MemberId from, PeerRequest request, MonotonicTime deadline, PeerHandler::ReplyFn reply);
  // Serves all that wait. To be called once the new ring is in use everywhere in the shard.
  void Release();

 private:
  static constexpr size_t kWaitingMax = 1024;
  static constexpr Duration kPatience = std::chrono::milliseconds(500);

  struct Waiting {
    MemberId from;
    PeerRequest request;
    MonotonicTime deadline;
    PeerHandler::ReplyFn reply;
  };

  void Disarm();

  Clock& clock_;
  Executor& loop_;
  PeerHandler& handler_;
  bool releasing_ = false;  // what waited once does not wait again
  std::vector<Waiting> waiting_;
  std::optional<TimerId> timer_;
};

}  // namespace henge
