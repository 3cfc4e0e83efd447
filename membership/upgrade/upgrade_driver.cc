#include "membership/upgrade/upgrade_driver.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/backoff.h"
#include "core/base/status_macros.h"
#include "core/model/ring/fence.h"
#include "core/runtime/timer_await.h"
#include "membership/state/state_change.h"

namespace henge {
namespace {

using std::chrono::milliseconds;

// The note is there while an operator holds the upgrade: byte 1. Empty: he doesn't any more.
constexpr std::string_view kHoldNote = "upgrade-hold";
constexpr std::string_view kHeld = "\x01";

// A new cluster waits for this at its first start.
constexpr Duration kFoundingPause = milliseconds(100);
constexpr Duration kFoundingPauseMax = std::chrono::seconds(2);
// A member without an answer may just be starting.
constexpr Duration kPauseOfSilence = std::chrono::seconds(2);
// In a large cluster each node asks and answers no more than ten times a second.
constexpr Duration kPauseOfMember = milliseconds(100);

// The levels that `reply` tells.
std::optional<MemberLevels> LevelsIn(const absl::StatusOr<PeerReply>& reply) {
  const auto* control = reply.ok() ? std::get_if<ControlReply>(&*reply) : nullptr;
  if (control == nullptr) return std::nullopt;
  const absl::StatusOr<MemberLevels> levels = MemberLevels::Decode(control->body);
  return levels.ok() ? std::optional(*levels) : std::nullopt;
}

// Whole seconds; 0 for a time that has passed.
uint32_t SecondsOf(Duration duration) {
  const int64_t seconds = std::chrono::duration_cast<std::chrono::seconds>(duration).count();
  return static_cast<uint32_t>(std::max<int64_t>(seconds, 0));
}

// The members that have not marked their stores for `level`.
std::vector<MemberId> Unmarked(const ClusterState& state, const LevelReports& reports, ReleaseLevel level) {
  std::vector<MemberId> unmarked;
  for (const Member& member : state.members) {
    const auto found = reports.find(member.id);
    const bool marked = found != reports.end() && found->second.mark >= level;
    if (!marked && member.status != MemberStatus::kRemoved) unmarked.push_back(member.id);
  }
  return unmarked;
}

}  // namespace

struct UpgradeDriver::Gathering {
  std::shared_ptr<LevelReports> reports = std::make_shared<LevelReports>();
  size_t missing = 0;
  Completion<bool> over;

  void Add(MemberId member, std::optional<MemberLevels> levels) {
    if (levels.has_value()) reports->emplace(member, *levels);
    if (--missing == 0) over.Set(true);
  }
};

UpgradeDriver::UpgradeDriver(const UpgradeOptions& options, MemberId self, const ShardEnvironment& home,
                             MetaStore& store, bool held, RingPtr ring, UpgradeHooks hooks)
    : options_(options),
      self_(self),
      home_(home),
      store_(store),
      hooks_(std::move(hooks)),
      ring_(std::move(ring)),
      held_(held),
      view_{.level = ring_->state().level},
      clock_(options.delay) {}

absl::StatusOr<bool> UpgradeDriver::ReadHold(MetaStore& store) {
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> note, store.ReadMeta(kHoldNote));
  return note.has_value() && !note->empty();
}

bool UpgradeDriver::GoesOn() const {
  if (ring_->version() == StateVersion(1)) return true;
  return options_.levels.Has(LevelAfter(ring_->state().level));
}

void UpgradeDriver::UpdateRing(RingPtr ring) {
  const ReleaseLevel before = ring_->state().level;
  ring_ = std::move(ring);
  const ReleaseLevel level = ring_->state().level;
  if (level != before) {
    view_ = {.level = level};
    home_.tracer.Event(Severity::kInfo, "ReleaseRaised", {{"release", ReleaseOf(level)}});
  }
  if (running_ || stopped_ || !GoesOn()) return;
  running_ = true;
  tasks_.Spawn(Run());
}

Task<void> UpgradeDriver::Run() {
  Duration founding_pause = kFoundingPause;
  while (!stopped_ && GoesOn()) {
    Duration pause{0};
    if (ring_->version() == StateVersion(1)) {
      co_await Found();
      pause = std::exchange(founding_pause, NextBackoff(founding_pause, kFoundingPauseMax));
    } else {
      const std::shared_ptr<const LevelReports> reports = co_await Ask(LevelAsk::kTell);
      if (Look(*reports) == GateClock::Verdict::kDue && !stopped_) {
        const absl::Status raised = co_await Raise();
        if (!raised.ok()) home_.tracer.Event(Severity::kInfo, "UpgradeWaits", {{"why", std::string(raised.message())}});
      }
      pause = PauseNow();
    }
    if (stopped_ || !GoesOn()) break;
    const auto jitter =
        Duration(static_cast<int64_t>(home_.random.Below(static_cast<uint64_t>(pause.count() / 4 + 1))));
    co_await SleepUntil(home_.executor, home_.clock.Now() + pause - jitter);
  }
  running_ = false;
}

Duration UpgradeDriver::PauseNow() const {
  const bool silent = std::any_of(view_.holds.begin(), view_.holds.end(),
                                  [](const GateView::Hold& hold) { return hold.why == GateHold::kSilent; });
  return std::max<Duration>(silent ? std::min(options_.pause, kPauseOfSilence) : options_.pause,
                            ring_->state().members.size() * kPauseOfMember);
}

Task<void> UpgradeDriver::Found() {
  const std::shared_ptr<const LevelReports> told = co_await Ask(LevelAsk::kTell);
  const ClusterState& state = ring_->state();
  // A member with a later version has met the others before: this node's own disk is new.
  const bool all = told->size() == state.members.size() && std::all_of(told->begin(), told->end(), [](const auto& one) {
                     return one.second.version == StateVersion(1);
                   });
  if (!all || state.version != StateVersion(1)) co_return;
  ReleaseLevel level = options_.levels.newest;
  for (const auto& [member, levels] : *told) {
    // A member that holds the upgrade marks no store, and must not hold up the cluster's beginning.
    level = std::min(level, levels.holds ? levels.known.oldest : levels.known.newest);
  }
  if (level > kLevelFirst) {
    const std::shared_ptr<const LevelReports> marked = co_await Ask(LevelAsk::kMark, level);
    if (!Unmarked(ring_->state(), *marked, level).empty()) co_return;
  }
  founding_level_ = level;
  if (hooks_.on_founding_level) hooks_.on_founding_level();
}

GateClock::Verdict UpgradeDriver::Look(const LevelReports& reports) {
  view_ = LookAtGate(ring_->state(), reports, options_.levels);
  const MonotonicTime now = home_.clock.Now();
  const GateClock::Verdict verdict = clock_.Note(view_, now);
  if (IsAheadOfUnfinalizedUpgrade(ring_->state().level, reports, options_.levels) &&
      !std::exchange(has_warned_, true)) {
    home_.tracer.Event(Severity::kWarning, "UpgradeNotFinalized",
                       {{"release", ReleaseOf(options_.levels.newest)}, {"cluster_version", ReleaseOf(view_.level)}});
  }
  told_due_.reset();
  for (const auto& [member, levels] : reports) {
    if (!levels.left_s.has_value()) continue;
    const MonotonicTime due = now + std::chrono::seconds(*levels.left_s);
    told_due_ = std::min(told_due_.value_or(due), due);
  }
  if (verdict == GateClock::Verdict::kReady) {
    home_.tracer.Event(Severity::kWarning, "UpgradeReady",
                       {{"release", ReleaseOf(view_.next)}, {"in_s", uint64_t{SecondsOf(*clock_.due() - now)}}});
  }
  return verdict;
}

// A member marks its store only under the newest cluster state, which it may be storing just now.
Task<void> UpgradeDriver::LookOnceAllKnow() {
  const MonotonicTime deadline = home_.clock.Now() + options_.answer_time;
  const auto knows = [this](const auto& report) { return report.second.version == ring_->version(); };
  for (;;) {
    const std::shared_ptr<const LevelReports> reports = co_await Ask(LevelAsk::kTell);
    if (stopped_ || home_.clock.Now() >= deadline || std::ranges::all_of(*reports, knows)) {
      Look(*reports);
      co_return;
    }
    co_await SleepUntil(home_.executor, home_.clock.Now() + kPauseOfMember);
  }
}

Task<absl::Status> UpgradeDriver::Raise() {
  const StateVersion seen = ring_->version();
  const ReleaseLevel next = view_.next;
  if (std::exchange(begun_, next) != next) {
    home_.tracer.Event(Severity::kInfo, "UpgradeBegins", {{"release", ReleaseOf(next)}});
  }
  const std::shared_ptr<const LevelReports> reports = co_await Ask(LevelAsk::kMark, next);
  const ClusterState& state = ring_->state();
  if (state.level >= next) co_return absl::OkStatus();  // another member was faster
  if (std::any_of(reports->begin(), reports->end(), [](const auto& one) { return one.second.holds; })) {
    co_return absl::FailedPreconditionError(
        "an operator has held the upgrade meanwhile: 'henge cluster upgrade resume' ends that");
  }
  if (const std::vector<MemberId> unmarked = Unmarked(state, *reports, next); !unmarked.empty()) {
    co_return absl::UnavailableError(absl::StrCat(state.NamesOf(unmarked), " did not get ready for release ",
                                                  ReleaseOf(next), " in time: it is tried again by itself"));
  }
  Completion<absl::Status> decided;
  hooks_.propose(RaiseLevel(next, seen), options_.decision_time,
                 [decided](const absl::StatusOr<StateVersion>& version) mutable { decided.Set(version.status()); });
  const absl::Status raised = co_await decided;
  if (ring_->state().level >= next) co_return absl::OkStatus();
  co_return raised;
}

Task<std::shared_ptr<const LevelReports>> UpgradeDriver::Ask(LevelAsk ask, ReleaseLevel level) {
  const RingPtr ring = ring_;
  const LevelCall call{.ask = ask, .cluster = ring->cluster(), .version = ring->version(), .level = level};
  std::vector<MemberId> members;
  for (const Member& member : ring->state().members) {
    if (member.status != MemberStatus::kRemoved) members.push_back(member.id);
  }
  auto gathering = std::make_shared<Gathering>();
  gathering->missing = members.size();
  if (members.empty()) gathering->over.Set(true);
  const MonotonicTime deadline = home_.clock.Now() + options_.answer_time;
  for (MemberId member : members) {
    if (member == self_) {
      Obey(call, [gathering, member](const MemberLevels& levels) { gathering->Add(member, levels); });
      continue;
    }
    home_.transport.Call(
        member, ControlRequest{ControlKind::kLevels, call.Encode()}, deadline,
        [gathering, member](const absl::StatusOr<PeerReply>& reply) { gathering->Add(member, LevelsIn(reply)); });
  }
  const Completion<bool> over = gathering->over;
  co_await over;
  co_return gathering->reports;
}

void UpgradeDriver::Serve(MemberId from, std::string body, MonotonicTime, ReplyFn reply) {
  const absl::StatusOr<LevelCall> call = LevelCall::Decode(body);
  if (!call.ok()) return reply(call.status());
  if (absl::Status known = CheckPeerCluster(ring_->state(), call->cluster, from, call->version); !known.ok()) {
    return reply(std::move(known));
  }
  Obey(*call, [reply = std::move(reply)](const MemberLevels& levels) mutable { reply(levels.Encode()); });
}

void UpgradeDriver::Obey(const LevelCall& call, absl::AnyInvocable<void(MemberLevels)> done) {
  auto told = [this, alive = std::weak_ptr<bool>(alive_), done = std::move(done)](const absl::Status&) mutable {
    if (!alive.expired()) done(Own());
  };
  if (call.ask == LevelAsk::kMark) {
    // A member that lacks a version may also lack the operator's change of mind.
    const bool ready = !held_ && call.version == ring_->version() && options_.levels.Has(call.level);
    if (ready) return store_.CommitLevel(call.level, home_.executor, std::move(told));
  } else if (call.ask != LevelAsk::kTell) {
    held_ = call.ask == LevelAsk::kHold;
    return store_.CommitMeta(std::string(kHoldNote), std::string(held_ ? kHeld : ""), home_.executor, std::move(told));
  }
  told(absl::OkStatus());
}

MemberLevels UpgradeDriver::Own() const {
  MemberLevels own{.version = ring_->version(), .known = options_.levels, .mark = store_.level(), .holds = held_};
  if (clock_.since().has_value()) {
    const MonotonicTime now = home_.clock.Now();
    own.left_s = SecondsOf(*clock_.due() - now);
    own.waited_s = SecondsOf(now - *clock_.since());
  }
  return own;
}

UpgradeProgress UpgradeDriver::progress() const {
  UpgradeProgress progress{.level = view_.level, .next = view_.next};
  for (const GateView::Hold& hold : view_.holds) {
    std::string text = TextOf(hold, view_.next, ring_->state());
    // Each member says the same of an operator.
    const bool said = std::find(progress.holds.begin(), progress.holds.end(), text) != progress.holds.end();
    if (!said) progress.holds.push_back(std::move(text));
  }
  if (const std::optional<MonotonicTime> due = clock_.due(); due.has_value() && view_.next != ReleaseLevel()) {
    // Another member may have a shorter delay.
    progress.left = std::max<Duration>(std::min(*due, told_due_.value_or(*due)) - home_.clock.Now(), Duration(0));
  }
  return progress;
}

UpgradeFigures UpgradeDriver::figures() const {
  UpgradeFigures figures;
  figures.waits = view_.next == ReleaseLevel() ? 0 : 1;
  return figures;
}

void UpgradeDriver::Take(Order order, Done done) {
  if (stopped_) return done(absl::UnavailableError("this node is shutting down: ask another one"));
  tasks_.Spawn(RunOrder(order, std::move(done)));
}

Task<void> UpgradeDriver::RunOrder(Order order, Done done) {
  const LevelAsk ask = order == Order::kHold     ? LevelAsk::kHold
                       : order == Order::kResume ? LevelAsk::kResume
                                                 : LevelAsk::kTell;
  const std::shared_ptr<const LevelReports> reports = co_await Ask(ask);
  Look(*reports);
  if (order != Order::kFinish) {
    done(progress());
    co_return;
  }
  if (view_.next == ReleaseLevel()) {
    done(absl::FailedPreconditionError(absl::StrCat("there is nothing to finish: the cluster version is ",
                                                    ReleaseOf(view_.level), ", and this node knows no later one")));
    co_return;
  }
  if (const UpgradeProgress now = progress(); !now.holds.empty()) {
    done(absl::FailedPreconditionError(
        absl::StrCat("the upgrade can't end yet, nothing was changed: ", absl::StrJoin(now.holds, "; "))));
    co_return;
  }
  absl::Status raised = co_await Raise();
  // A cluster that has skipped a release has further levels to go.
  while (raised.ok() && GoesOn()) {
    co_await LookOnceAllKnow();
    if (stopped_ || view_.next == ReleaseLevel() || !view_.holds.empty()) break;
    raised = co_await Raise();
  }
  if (raised.ok()) {
    done(progress());
  } else {
    done(std::move(raised));
  }
}

}  // namespace henge
