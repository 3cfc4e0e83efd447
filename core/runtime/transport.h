// The seam to the peers, at the level of messages. Each shard has a transport of its own.
//
// A call may be refused or lost, run twice, lose its reply, or be answered late. Calls to one peer keep no order. A
// node can't call itself: its coordinators reach it through LocalReplica and LocalHints.
#pragma once

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/cord.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/model/messages/frame_size.h"
#include "core/model/messages/messages.h"

namespace henge {

// Large messages keep a peer busy once they have been on their way for so long, and until so long after each progress.
inline constexpr Duration kTransferNoticedAfter = std::chrono::milliseconds(50);
inline constexpr Duration kBusyAfterProgress = std::chrono::milliseconds(300);
// A busy peer gets at most this much time beyond a deadline. A call looks again after each pause.
inline constexpr Duration kBusyExtensionMax = std::chrono::seconds(60);
inline constexpr Duration kBusyLookPause = std::chrono::milliseconds(20);

// Whether a call whose deadline has passed goes on waiting (T50).
constexpr bool WaitsForBusyPeer(MonotonicTime deadline, MonotonicTime busy_until, MonotonicTime now) {
  return now < busy_until && now - deadline < kBusyExtensionMax;
}

// From this size on, small messages may overtake the call. A list says by itself whether they may.
inline size_t BytesOfLargeCall(const PeerRequest& request) {
  const auto* const list = std::get_if<ListRequest>(&request);
  if (list == nullptr) return kLargeMessageBytes;
  return list->is_large ? 0 : SIZE_MAX;
}

// The failure of a call that was not sent. A peer with a full disk answers with the same code, but without the mark.
inline constexpr char kQueueFullMark[] = "henge/queue-full";
inline absl::Status QueueFullError(const std::string& message) {
  absl::Status full = absl::ResourceExhaustedError(message);
  full.SetPayload(kQueueFullMark, absl::Cord());
  return full;
}
inline bool IsQueueFull(const absl::Status& why) { return why.GetPayload(kQueueFullMark).has_value(); }

class Transport {
 public:
  using Callback = absl::AnyInvocable<void(absl::StatusOr<PeerReply>)>;

  virtual ~Transport() = default;

  // Sends `request` to the shard of `to` that owns the request's partition. `done` runs on this shard's loop, exactly
  // once, never inside Call:
  //   a reply, whose alternative matches the request's; or the status that the peer answered;
  //   UNAVAILABLE: no connection, or it broke (the request may have run);
  //   DEADLINE_EXCEEDED: no answer by `deadline`, and the peer is not busy (the request may have run);
  //   RESOURCE_EXHAUSTED: the bounded queue to this peer is full (not sent). That is a failure of the replica, not
  //   of the client (P39).
  // Only for a ListRequest it runs before that, too: for each ListReply that is not the last. Loop only.
  virtual void Call(MemberId to, PeerRequest request, MonotonicTime deadline, Callback done) = 0;

  // Whether there is a connection to `to`. If not, a call at this instant fails and is never sent. A transport that
  // can't tell says yes. Loop only.
  virtual bool IsConnected([[maybe_unused]] MemberId to) const { return true; }

  // Until when `peer` is busy: large messages to or from it make progress, or it has announced large work (T50). Its
  // silence says nothing until then. All shards of a node share this. Loop only.
  virtual MonotonicTime BusyUntil([[maybe_unused]] MemberId peer) const { return MonotonicTime::min(); }
  virtual void NoteBusy([[maybe_unused]] MemberId peer, [[maybe_unused]] MonotonicTime until) {}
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
