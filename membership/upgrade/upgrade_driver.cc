#include "membership/upgrade/upgrade_driver.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/backoff.h"
#include "core/model/ring/fence.h"
#include "core/runtime/timer_await.h"
#include "membership/state/state_change.h"
#include "membership/upgrade/hold_notes.h"

namespace henge {
namespace {

using std::chrono::milliseconds;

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
                             MetaStore& store, MemberHold hold, RingPtr ring, UpgradeHooks hooks)
    : options_(options),
      self_(self),
      home_(home),
      store_(store),
      hooks_(std::move(hooks)),
      ring_(std::move(ring)),
      hold_(std::move(hold)),
      view_{.level = ring_->state().level},
      clock_(options.delay) {}

bool UpgradeDriver::GoesOn() const {
  if (ring_->version() == StateVersion(1)) return true;
  return options_.levels.Has(LevelAfter(ring_->state().level));
}

void UpgradeDriver::UpdateRing(RingPtr ring) {
  const ReleaseLevel before = ring_->state().level;
  const bool has_other_members = ring->state().members != ring_->state().members;
  ring_ = std::move(ring);
  // The members that know the order may all be gone before the next regular question.
  if (has_other_members && hold_.order.number != 0 && !stopped_) tasks_.Spawn(SpreadHold());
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
      const std::shared_ptr<const LevelReports> reports = co_await Survey();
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
  if (!options_.levels.Has(LevelAfter(ring_->state().level))) return GateClock::Verdict::kClosed;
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
    const std::shared_ptr<const LevelReports> reports = co_await Survey();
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

int64_t UpgradeDriver::WallMs() const { return home_.clock.WallNow().time_since_epoch().count(); }

HoldOrder UpgradeDriver::NewOrder(LevelAsk ask) const {
  return ask == LevelAsk::kHold ? HoldAfter(hold_.order, WallMs()) : ResumeOf(hold_.order, ring_->state().MemberIds());
}

Task<std::shared_ptr<const LevelReports>> UpgradeDriver::GiveOrder(LevelAsk ask) {
  hold_ = {.order = LaterOf(hold_.order, NewOrder(ask))};
  std::shared_ptr<const LevelReports> reports = co_await Survey(ask);
  if (hold_.order.holds() == (ask == LevelAsk::kHold)) co_return reports;
  // This node had missed an order, and knows it now.
  hold_ = {.order = NewOrder(ask)};
  co_return co_await Survey(ask);
}

Task<std::shared_ptr<const LevelReports>> UpgradeDriver::Survey(LevelAsk ask) {
  const HoldOrder asked_with = hold_.order;
  const std::shared_ptr<const LevelReports> told = co_await Ask(ask);
  const MemberHold before = hold_;
  // If an order has come meanwhile, a report from before it would pass for a later hold.
  const bool is_current = hold_.order == asked_with;
  if (is_current) hold_.Learn(LastHoldOrder(ring_->state(), *told, hold_.order, WallMs()), self_, WallMs());
  for (const auto& [member, report] : *told) hold_.Learn(report.order, self_, WallMs());
  if (hold_ != before) CommitHoldNotes(store_, hold_, home_.executor, [](const absl::Status&) {});
  auto reports = std::make_shared<LevelReports>(*told);
  for (auto& [member, report] : *reports) {
    const bool holds = ShouldHold(hold_.order, member, report);
    if (std::exchange(report.holds, holds) == holds || member == self_ || hold_.order.number == 0) continue;
    // A member of an earlier release can't read the order, so it needs the matching kind of call.
    const LevelCall call{.ask = holds ? LevelAsk::kHold : LevelAsk::kResume,
                         .cluster = ring_->cluster(),
                         .version = ring_->version(),
                         .level = {},
                         .order = hold_.order};
    home_.transport.Call(member, ControlRequest{ControlKind::kLevels, call.Encode()},
                         home_.clock.Now() + options_.answer_time, [](const absl::StatusOr<PeerReply>&) {});
  }
  co_return reports;
}

Task<void> UpgradeDriver::SpreadHold() { co_await Survey(); }

Task<std::shared_ptr<const LevelReports>> UpgradeDriver::Ask(LevelAsk ask, ReleaseLevel level) {
  const RingPtr ring = ring_;
  const LevelCall call{
      .ask = ask, .cluster = ring->cluster(), .version = ring->version(), .level = level, .order = hold_.order};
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
  if (call->ask == LevelAsk::kResume && call->order.number == 0) {
    return ObeyUnnumberedResume(from, *call, std::move(reply));
  }
  Obey(*call, [reply = std::move(reply)](const MemberLevels& levels) mutable { reply(levels.Encode()); });
}

// Such a call doesn't say which hold it ends. If it came late, it would end a later one at all members.
void UpgradeDriver::ObeyUnnumberedResume(MemberId from, const LevelCall& call, ReplyFn reply) {
  const LevelCall question{
      .ask = LevelAsk::kTell, .cluster = ring_->cluster(), .version = ring_->version(), .level = {}};
  auto obey = [this, alive = std::weak_ptr<bool>(alive_), call, asked_with = hold_.order.number,
               reply = std::move(reply)](const absl::StatusOr<PeerReply>& answer) mutable {
    if (alive.expired()) return;
    const std::optional<MemberLevels> sender = LevelsIn(answer);
    if (!sender.has_value() || sender->holds || hold_.order.number != asked_with) return reply(Own().Encode());
    Obey(call, [reply = std::move(reply)](const MemberLevels& levels) mutable { reply(levels.Encode()); });
  };
  home_.transport.Call(from, ControlRequest{ControlKind::kLevels, question.Encode()},
                       home_.clock.Now() + options_.answer_time, std::move(obey));
}

void UpgradeDriver::Obey(const LevelCall& call, absl::AnyInvocable<void(MemberLevels)> done) {
  auto told = [this, alive = std::weak_ptr<bool>(alive_), done = std::move(done)](const absl::Status&) mutable {
    if (!alive.expired()) done(Own());
  };
  const bool stores_hold = HearHold(call);
  // A member that lacks a version may also lack the operator's change of mind.
  const bool marks = call.ask == LevelAsk::kMark && !hold_.holds() && call.version == ring_->version() &&
                     options_.levels.Has(call.level);
  if (marks) {
    if (stores_hold) CommitHoldNotes(store_, hold_, home_.executor, [](const absl::Status&) {});
    return store_.CommitLevel(call.level, home_.executor, std::move(told));
  }
  if (stores_hold) return CommitHoldNotes(store_, hold_, home_.executor, std::move(told));
  told(absl::OkStatus());
}

bool UpgradeDriver::HearHold(const LevelCall& call) {
  const MemberHold before = hold_;
  const bool is_order = call.ask == LevelAsk::kHold || call.ask == LevelAsk::kResume;
  if (is_order) hold_.unnumbered = false;
  if (is_order && call.order.number == 0) {
    // The operator has asked a node of an earlier release. Each member numbers the order itself, and then they compare.
    hold_.order = LaterOf(hold_.order, NewOrder(call.ask));
    if (!stopped_) tasks_.Spawn(SpreadHold());
  } else {
    hold_.Learn(call.order, self_, WallMs());
  }
  return is_order || hold_ != before;
}

MemberLevels UpgradeDriver::Own() const {
  MemberLevels own{
      .version = ring_->version(), .known = options_.levels, .mark = store_.level(), .holds = hold_.holds()};
  own.order = hold_.order;
  if (clock_.since().has_value()) {
    const MonotonicTime now = home_.clock.Now();
    own.left_s = SecondsOf(*clock_.due() - now);
    own.waited_s = SecondsOf(now - *clock_.since());
  }
  return own;
}

UpgradeProgress UpgradeDriver::progress() const { return ProgressBy(view_); }

UpgradeProgress UpgradeDriver::ProgressBy(const GateView& view) const {
  UpgradeProgress progress{.level = view.level, .next = view.next};
  for (const GateView::Hold& hold : view.holds) {
    std::string text = TextOf(hold, view.next, ring_->state());
    // Each member says the same of an operator.
    const bool said = std::find(progress.holds.begin(), progress.holds.end(), text) != progress.holds.end();
    if (!said) progress.holds.push_back(std::move(text));
  }
  if (const std::optional<MonotonicTime> due = clock_.due(); due.has_value() && options_.levels.Has(view.next)) {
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
  std::shared_ptr<const LevelReports> reports;
  // A resume that is stored anywhere spreads, and may end the upgrade for good. So it is not stored in a minority.
  if (order == Order::kResume) {
    reports = co_await Survey();
    if (!IsOfMajority(ring_->state(), *reports)) {
      co_return done(absl::UnavailableError(
          "most members don't answer, so nothing was changed: repeat the command once they are back"));
    }
  }
  if (order == Order::kHold || order == Order::kResume) {
    reports = co_await GiveOrder(order == Order::kHold ? LevelAsk::kHold : LevelAsk::kResume);
  } else {
    reports = co_await Survey();
  }
  Look(*reports);
  const UpgradeProgress now = ProgressBy(LookAtGate(ring_->state(), *reports, options_.levels));
  if (order == Order::kResume && !IsOfMajority(ring_->state(), *reports)) {
    co_return done(absl::UnavailableError(
        "most members have stopped answering, so the hold may or may not end: once they are back, repeat the command, "
        "or run 'henge cluster upgrade hold'"));
  }
  if (order != Order::kFinish) co_return done(now);
  if (now.next == ReleaseLevel()) {
    co_return done(absl::FailedPreconditionError(absl::StrCat("there is nothing to finish: the cluster version is ",
                                                              ReleaseOf(now.level),
                                                              ", and no member that answers knows a later one")));
  }
  if (!now.holds.empty()) {
    co_return done(absl::FailedPreconditionError(
        absl::StrCat("the upgrade can't end yet, nothing was changed: ", absl::StrJoin(now.holds, "; "))));
  }
  absl::Status raised = co_await Finish();
  if (!raised.ok()) co_return done(std::move(raised));
  done(progress());
}

Task<absl::Status> UpgradeDriver::Finish() {
  absl::Status raised = co_await Raise();
  // A cluster that has skipped a release has further levels to go.
  while (raised.ok() && GoesOn()) {
    co_await LookOnceAllKnow();
    if (stopped_ || view_.next == ReleaseLevel() || !view_.holds.empty()) break;
    raised = co_await Raise();
  }
  co_return raised;
}

}  // namespace henge
