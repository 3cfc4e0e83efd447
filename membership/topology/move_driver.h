// Brings the moves of partitions from step to step, until every partition is settled (P25). Members that are leaving go
// once they own nothing (P19).
//
// Owned by the node; control loop only. While anything moves, the first living member asks all others how far they are,
// and has the next steps decided. It may not reach all of them, so the others do the same now and then. Each step is
// still taken once (TakeSteps). Without moves there is no timer.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/functional/any_invocable.h"
#include "core/model/ring/ring.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/environment.h"
#include "core/runtime/task_scope.h"
#include "membership/state/state_proposer.h"
#include "membership/topology/move_pace.h"
#include "membership/topology/move_report.h"

namespace henge {

struct MoveDriverOptions {
  // Between two questions to all members. Each costs them a walk over all moves, so the pause grows to eight times as
  // much while no step is taken.
  Duration pause = std::chrono::milliseconds(500);
  Duration answer_time = std::chrono::seconds(2);
  Duration decision_time = std::chrono::seconds(5);
  // How often the second living member acts. The third one does so half as often, and so on.
  Duration stand_in_time = std::chrono::seconds(10);
  // Partitions that move at the same time. Each of them costs further copies of its writes, so more of them move only
  // if their copies are small and soon there.
  size_t under_way_max = 2048;
  size_t under_way_small_max = 8192;
  uint64_t under_way_bytes = uint64_t{1} << 30;
  // Ready moves wait so long for others, unless two thirds are ready. Fewer than a fifth wait four times as long. Each
  // change of the cluster state costs every member a new ring, and clients' requests wait meanwhile.
  Duration gather_time = std::chrono::seconds(5);
  // A removed member counts as stopped after this time without an answer. Then the others forget it.
  Duration forget_time = std::chrono::hours(1);
};

struct MoveDriverHooks {
  std::function<MoveReport()> report;      // of this node, now
  std::function<bool(MemberId)> is_alive;  // as far as this node knows
  std::function<void(StateChange, Duration, StateProposer::Done)> propose;
};

class MoveDriver : public ControlService {
 public:
  MoveDriver(MoveDriverOptions options, MemberId self, const ShardEnvironment& home, RingPtr ring,
             MoveDriverHooks hooks);

  // Takes a new cluster state. To be called once at the start, too.
  void UpdateRing(RingPtr ring);

  // Answers a member with this node's report. FAILED_PRECONDITION for a caller that is no member of this cluster.
  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

  // Asks all members how far the moves are.
  void Look(absl::AnyInvocable<void(MoveProgress)> done);

  // Proposes no further step; `idle` runs when nothing is under way.
  void Drain(Closure idle);

 private:
  struct Gathering;

  Task<void> Run();
  Completion<absl::Status> Propose(StateChange change);
  Task<void> Decide(StateChange change, const char* event);
  void CountTheCopies();
  Task<void> RunLook(absl::AnyInvocable<void(MoveProgress)> done);
  std::shared_ptr<Gathering> AskOthers();
  Task<std::shared_ptr<const MoveReports>> Gather();
  Duration NextPause();
  bool IsItsTurn() const;
  bool WaitsForMore(const NextSteps& next) const;
  std::set<MemberId> FindStopped(const MoveReports& reports);
  size_t AtOnce(const MoveReports& reports) const;

  const MoveDriverOptions options_;
  const MemberId self_;
  const ShardEnvironment home_;
  RingPtr ring_;
  MoveDriverHooks hooks_;
  // MoveProgress::copies, and when they began; none while nothing moves.
  uint32_t copies_ = 0;
  uint32_t listed_copies_ = 0;  // of these, the ones of moves in the present state
  std::optional<MonotonicTime> begun_;
  std::optional<MonotonicTime> paused_at_;
  bool paused_before_start_ = false;
  MovePace pace_;
  MonotonicTime stepped_at_{};                      // it learned of the last steps, whoever took them
  MonotonicTime acted_at_{};                        // it last asked the others, or began to watch the moves
  std::map<MemberId, MonotonicTime> silent_since_;  // removed members without an answer
  bool running_ = false;
  bool draining_ = false;
  TaskScope tasks_;
};

}  // namespace henge
