// The failure detector of this node: drives SWIM (membership/model/gossip/swim.h) with the control loop's clock, timers
// and transport.
//
// Owned by the node. Control loop only, except for the constructor and the destructor, which run while no loop runs.
// Its opinion only helps to choose which members to ask. The ring alone decides on membership.
//
// The peers keep a member's incarnation, its own disk does not. A new process starts at the lowest incarnation. The
// first peer that knows a higher one tells the process which to exceed. A wiped disk or a clock that went back
// therefore can't make it regress.
//
// Invariants: the machine gets exactly one answer for each SwimSend; at most one timer is armed, and none in a cluster
// of one; the machine's time stops while this process does.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/model/ring/ring.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/environment.h"
#include "core/runtime/repeat_guard.h"
#include "membership/gossip/gossip_figures.h"
#include "membership/model/gossip/clock_watch.h"
#include "membership/model/gossip/gossip_envelope.h"
#include "membership/model/gossip/swim.h"

namespace henge {

class Gossip : public ControlService {
 public:
  // Gets each new opinion.
  using LivenessFn = absl::AnyInvocable<void(LivenessPtr)>;
  // Runs for each message of a peer, with the cluster state that the peer has: newer, older or the same.
  using StateFn = absl::AnyInvocable<void(MemberId from, StateVersion version, uint64_t digest)>;

  Gossip(SwimSettings settings, MemberId self, ShardEnvironment environment, RingPtr ring, LivenessFn on_liveness);
  ~Gossip() override = default;

  // Sets the receiver of the peers' cluster states. Before Start.
  void OnState(StateFn on_state) { on_state_ = std::move(on_state); }
  // Runs when `from` belongs to another cluster. If that one shuts this node out (ShutsOut), `refusal` says so, and
  // `cluster` is none. Before Start.
  using StrangerFn = absl::AnyInvocable<void(MemberId from, ClusterId cluster, const absl::Status& refusal)>;
  void OnStranger(StrangerFn on_stranger) { on_stranger_ = std::move(on_stranger); }
  // Runs when `peer` doesn't know this member yet (SaysNotKnownYet). Before Start.
  using BehindFn = absl::AnyInvocable<void(MemberId peer)>;
  void OnBehind(BehindFn on_behind) { on_behind_ = std::move(on_behind); }
  void Start();
  // Sends no more calls, and answers the peers' calls with UNAVAILABLE. Idempotent.
  void Stop();
  // Takes a new cluster state: its members, and the version to tell the peers.
  void UpdateRing(RingPtr ring);

  // UNAVAILABLE while this node shuts down, and for a member that it doesn't know yet; RESOURCE_EXHAUSTED if too many
  // calls wait. A message that this node doesn't understand, or of another cluster, changes nothing and gets
  // INVALID_ARGUMENT, FAILED_PRECONDITION or PERMISSION_DENIED.
  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

  // Tells the peers of how many partitions this node is an owner that answers no reads (P15).
  void SetRecovering(size_t partitions) { recovering_ = static_cast<uint32_t>(partitions); }
  // The number that a live peer told last; none before its first message.
  std::optional<uint32_t> RecoveringAt(MemberId peer) const;
  // ClockWatch::AheadMs; 0 while unknown.
  int64_t clock_ahead_ms() const { return clock_ahead_ms_; }

  LivenessPtr liveness() const { return swim_.Snapshot(); }
  const GossipFigures& figures() const { return figures_; }
  const SwimFigures& swim_figures() const { return swim_.figures(); }

 private:
  MonotonicTime Now();
  void Act(MemberId from, SwimOutput out);
  void Send(SwimSend send);
  void OnReply(MemberId from, uint64_t id, MonotonicTime sent, absl::StatusOr<PeerReply> reply);
  std::optional<SwimAnswer> AnswerOf(MemberId from, MonotonicTime sent, const absl::StatusOr<PeerReply>& reply);
  // Looks at this node's clock beside those of the live peers. Says once that it is off, and once that it is right.
  void JudgeClock();
  void Report(MemberId from, const SwimEvent& event);
  void ReportForged(MemberId from, const SwimEvent& event);
  void Arm();

  // Opens a message of `from`, and checks that it belongs to this cluster.
  absl::StatusOr<GossipEnvelope> Open(MemberId from, std::string_view body);
  std::string Seal(std::string message);
  void NoteState(MemberId from, const GossipEnvelope& envelope);
  // Counts a message that can't be understood, and logs it from time to time.
  void NoteBadMessage(MemberId from, const absl::Status& why);
  std::string NameOf(MemberId member) const;

  const MemberId self_;
  const SwimSettings settings_;
  const ShardEnvironment env_;
  LivenessFn on_liveness_;
  StateFn on_state_;
  StrangerFn on_stranger_;
  BehindFn on_behind_;
  RingPtr ring_;
  Swim swim_;
  bool running_ = false;
  bool stopped_ = false;

  std::optional<TimerId> timer_;
  MonotonicTime wake_at_;
  MonotonicTime machine_now_;
  Duration stood_still_{0};

  uint64_t next_token_ = 1;
  std::map<uint64_t, ReplyFn> waiting_;  // calls of the peers, by token
  std::set<MemberId> differing_;         // members whose state has the present version, but another digest
  ClockWatch clocks_;
  int64_t clock_ahead_ms_ = 0;
  int64_t clock_said_ms_ = 0;  // as of the last warning; 0: the clock was right since
  uint32_t recovering_ = 0;
  std::map<MemberId, uint32_t> told_recovering_;
  RepeatGuard bad_said_;
  RepeatGuard forged_said_;
  GossipFigures figures_;
  // Callbacks check it before they touch this object.
  std::shared_ptr<const bool> alive_ = std::make_shared<const bool>(true);
};

}  // namespace henge
