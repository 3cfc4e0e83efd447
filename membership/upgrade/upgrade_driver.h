// Brings the cluster to the next release level once all members know it (membership/model/upgrade/release_gate.h).
//
// Owned by the node; control loop only. While there is a later level, each node asks all members about it now and then.
// When the time has run out, the node has each member mark its store, and then has the new level decided. So no member
// can be back at the older release when the cluster begins to use the newer one. If several nodes do this at once, the
// level still rises once.
//
// Each question and each answer carries the last order to hold or resume the upgrade that its sender knows
// (membership/model/upgrade/hold_order.h). So the order reaches the members that were down, have joined since, or have
// lost their disks.
//
// A new cluster has nothing to go back to. Its members mark their stores before they are bound (P31), and it begins at
// the newest level that all of them know.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/base/figures.h"
#include "core/model/ring/ring.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/environment.h"
#include "core/runtime/meta_store.h"
#include "core/runtime/task_scope.h"
#include "membership/model/upgrade/release_gate.h"
#include "membership/state/state_proposer.h"

namespace henge {

struct UpgradeOptions {
  LevelRange levels = kKnownLevels;           // of this program
  Duration delay = std::chrono::days(1);      // from when all members are ready until the level rises
  Duration pause = std::chrono::seconds(10);  // between two questions to all members; longer for many members
  Duration answer_time = std::chrono::seconds(2);
  Duration decision_time = std::chrono::seconds(5);
};

struct UpgradeHooks {
  std::function<void(StateChange, Duration, StateProposer::Done)> propose;
  std::function<void()> on_founding_level;  // founding_level() has its value now
};

struct UpgradeFigures : FigureSet {
  Gauge waits{this, "henge_upgrade_waits", "1 while the cluster's upgrade to this node's release is not finished."};
};

// How far the upgrade is, for people.
struct UpgradeProgress {
  ReleaseLevel level;              // of the cluster
  ReleaseLevel next;               // none: no later one is known
  std::vector<std::string> holds;  // who or what holds it back, and the way out
  std::optional<Duration> left;    // until the level rises, if nobody holds it back
};

class UpgradeDriver : public ControlService {
 public:
  // `hold`: what ReadHoldNotes has returned.
  UpgradeDriver(const UpgradeOptions& options, MemberId self, const ShardEnvironment& home, MetaStore& store,
                MemberHold hold, RingPtr ring, UpgradeHooks hooks);

  // Takes a new cluster state. To be called once at the start, too.
  void UpdateRing(RingPtr ring);

  // The level at which a new cluster begins; none until all members have said what they know.
  std::optional<ReleaseLevel> founding_level() const { return founding_level_; }

  // Answers a member with this one's levels. FAILED_PRECONDITION for a caller that is no member of this cluster.
  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

  // As of the last question to all members. The time that is left is the shortest one among them.
  UpgradeProgress progress() const;
  UpgradeFigures figures() const;

  enum class Order : uint8_t {
    kLook,
    kHold,
    kResume,
    kFinish,  // raise the level now
  };
  // Asks all members, and passes the order on to them. kFinish fails with FAILED_PRECONDITION if somebody holds the
  // upgrade back, or if there is none; and with UNAVAILABLE if too few members take part. kResume
  // fails with UNAVAILABLE if no majority has heard of it.
  using Done = absl::AnyInvocable<void(absl::StatusOr<UpgradeProgress>)>;
  void Take(Order order, Done done);

  // Raises no level any more.
  void Stop() { stopped_ = true; }

 private:
  struct Gathering;

  bool GoesOn() const;
  Task<void> Run();
  Duration PauseNow() const;
  Task<void> Found();
  Task<void> RunOrder(Order order, Done done);
  Task<absl::Status> Finish();
  // Gives all members a new order to hold or to resume, and returns their reports.
  Task<std::shared_ptr<const LevelReports>> GiveOrder(LevelAsk ask);
  // Asks all members, and has them agree on the hold. The reports say who holds once they have done so.
  Task<std::shared_ptr<const LevelReports>> Survey(LevelAsk ask = LevelAsk::kTell);
  Task<void> SpreadHold();
  // Obeys the resume that a member of an earlier release has sent, unless that member holds again.
  void ObeyUnnumberedResume(MemberId from, const LevelCall& call, ReplyFn reply);
  // Takes in the order of a call. Returns whether that has to be stored before the answer.
  bool HearHold(const LevelCall& call);
  HoldOrder NewOrder(LevelAsk ask) const;
  int64_t WallMs() const;
  // Asks all members, this one included.
  Task<std::shared_ptr<const LevelReports>> Ask(LevelAsk ask, ReleaseLevel level = {});
  // Does what a member asks for, and tells this one's levels then.
  void Obey(const LevelCall& call, absl::AnyInvocable<void(MemberLevels)> done);
  GateClock::Verdict Look(const LevelReports& reports);
  // Has all members mark their stores, then has the next level decided.
  Task<absl::Status> Raise();
  Task<void> LookOnceAllKnow();
  MemberLevels Own() const;
  UpgradeProgress ProgressBy(const GateView& view) const;

  const UpgradeOptions options_;
  const MemberId self_;
  const ShardEnvironment home_;
  MetaStore& store_;
  const UpgradeHooks hooks_;
  RingPtr ring_;
  MemberHold hold_;
  GateView view_;  // kept only while this program knows the next level
  GateClock clock_;
  std::optional<MonotonicTime> told_due_;  // when the first member raises the level, as of the last look
  std::optional<ReleaseLevel> founding_level_;
  ReleaseLevel begun_;       // the level that this node has last begun to raise the cluster to
  bool has_warned_ = false;  // of an earlier upgrade that is not finalized
  bool running_ = false;
  bool stopped_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  TaskScope tasks_;
};

}  // namespace henge
