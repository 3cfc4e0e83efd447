// The seam to the peers, at the level of messages. Each shard has a transport of its own.
//
// A call may be refused or lost, run twice, lose its reply, or be answered late. Calls to one peer keep no order. A
// node can't call itself: its coordinators reach it through LocalReplica and LocalHints.
#pragma once

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/model/messages/messages.h"

namespace henge {

class Transport {
 public:
  using Callback = absl::AnyInvocable<void(absl::StatusOr<PeerReply>)>;

  virtual ~Transport() = default;

  // Sends `request` to the shard of `to` that owns the request's partition. `done` runs on this shard's loop, exactly
  // once, never inside Call:
  //   a reply, whose alternative matches the request's; or the status that the peer answered;
  //   UNAVAILABLE: no connection, or it broke (the request may have run);
  //   DEADLINE_EXCEEDED: no answer by `deadline` (up to a timer's grain later; the request may have run);
  //   RESOURCE_EXHAUSTED: the bounded queue to this peer is full (not sent). That is a failure of the replica, not
  //   of the client (P39).
  // Only for a ListRequest it runs before that, too: for each ListReply that is not the last. Loop only.
  virtual void Call(MemberId to, PeerRequest request, MonotonicTime deadline, Callback done) = 0;

  // Whether there is a connection to `to`. If not, a call at this instant fails and is never sent. A transport that
  // can't tell says yes. Loop only.
  virtual bool IsConnected([[maybe_unused]] MemberId to) const { return true; }
};

// Serves the calls of peers on one loop.
class PeerHandler {
 public:
  using ReplyFn = absl::AnyInvocable<void(absl::StatusOr<PeerReply>)>;

  virtual ~PeerHandler() = default;

  // `reply` is called exactly once, on the loop, now or later. `deadline` is the caller's, by this node's clock. The
  // answer to a ListRequest may have parts before its last one.
  virtual void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) = 0;
};

}  // namespace henge
