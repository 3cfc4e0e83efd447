#include "membership/topology/move_driver.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/model/ring/fence.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr int kQuietForEachPause = 4;  // the pause is at most this part of the time since the last steps
constexpr int kPauseGrowthMax = 8;
constexpr size_t kWaitingForEachOfFew = 4;  // with more moves that wait for each ready one, the ready ones are few
constexpr int kGatherTimesOfFew = 4;

bool HasPausedMoves(const ClusterState& state) {
  return std::ranges::any_of(state.moves, [](const auto& one) { return one.second.paused; });
}

}  // namespace

struct MoveDriver::Gathering {
  std::shared_ptr<MoveReports> reports = std::make_shared<MoveReports>();
  size_t missing = 0;
  Completion<bool> over;
};

MoveDriver::MoveDriver(MoveDriverOptions options, MemberId self, const ShardEnvironment& home, RingPtr ring,
                       MoveDriverHooks hooks)
    : options_(options), self_(self), home_(home), ring_(std::move(ring)), hooks_(std::move(hooks)) {}

void MoveDriver::UpdateRing(RingPtr ring) {
  const RingPtr former = std::exchange(ring_, std::move(ring));
  const ClusterState &before = former->state(), &state = ring_->state();
  if (!running_ || state.epochs != before.epochs || state.moves.size() != before.moves.size()) {
    stepped_at_ = home_.clock.Now();
  }
  if (!HasPausedMoves(state)) {
    paused_at_.reset();
  } else if (!paused_at_.has_value()) {
    paused_at_ = home_.clock.Now();
    paused_before_start_ = HasPausedMoves(before);
  }
  CountTheCopies();
  if (running_ || draining_ || !GoesOn(ring_->state())) return;
  running_ = true;
  tasks_.Spawn(Run());
}

// Settled moves are no longer in the state, but still count. Further ones may come before all have ended.
void MoveDriver::CountTheCopies() {
  const uint32_t before = std::exchange(listed_copies_, CountCopies(ring_->state()));
  if (ring_->state().moves.empty()) {
    copies_ = 0;
    begun_.reset();
    return;
  }
  copies_ += listed_copies_ - std::min(listed_copies_, before);
  if (!begun_.has_value()) begun_ = home_.clock.Now();
}

void MoveDriver::Drain(Closure idle) {
  draining_ = true;
  tasks_.Close(std::move(idle));
}

void MoveDriver::Serve(MemberId from, std::string body, MonotonicTime, ReplyFn reply) {
  const absl::StatusOr<MoveAsk> ask = MoveAsk::Decode(body);
  if (!ask.ok()) return reply(ask.status());
  if (absl::Status known = CheckPeerCluster(ring_->state(), ask->cluster, from); !known.ok()) return reply(known);
  reply(hooks_.report().Encode());
}

Duration MoveDriver::NextPause() {
  const Duration quiet = home_.clock.Now() - stepped_at_;
  const Duration pause = std::clamp(quiet / kQuietForEachPause, options_.pause, kPauseGrowthMax * options_.pause);
  return pause - Duration(static_cast<int64_t>(home_.random.Below(static_cast<uint64_t>(pause.count() / 4 + 1))));
}

bool MoveDriver::WaitsForMore(const NextSteps& next) const {
  if (next.ready.size() >= 2 * next.waiting) return false;
  const bool few = next.ready.size() * kWaitingForEachOfFew < next.waiting;
  return home_.clock.Now() < stepped_at_ + (few ? kGatherTimesOfFew : 1) * options_.gather_time;
}

// The first living voter acts all the time.
bool MoveDriver::IsItsTurn() const {
  const std::vector<Member>& members = ring_->state().members;
  const auto before = std::count_if(members.begin(), members.end(), [this](const Member& member) {
    return member.id < self_ && member.HasVote() && hooks_.is_alive(member.id);
  });
  return home_.clock.Now() >= acted_at_ + before * options_.stand_in_time;
}

size_t MoveDriver::AtOnce(const MoveReports& reports) const {
  const uint64_t bytes = std::max<uint64_t>(1, CopyBytes(ring_->state(), SpacesOf(ring_->state(), reports)));
  const auto small = static_cast<size_t>(std::min<uint64_t>(options_.under_way_bytes / bytes, kPartitionCount));
  return std::max(options_.under_way_max, std::min(options_.under_way_small_max, small));
}

// The removed members that have not answered for `forget_time`.
std::set<MemberId> MoveDriver::FindStopped(const MoveReports& reports) {
  const MonotonicTime now = home_.clock.Now();
  const std::map<MemberId, MonotonicTime> before = std::exchange(silent_since_, {});
  std::set<MemberId> stopped;
  for (const Member& member : ring_->state().members) {
    if (member.status != MemberStatus::kRemoved || reports.contains(member.id)) continue;
    const auto known = before.find(member.id);
    const MonotonicTime since = known == before.end() ? now : known->second;
    silent_since_.emplace(member.id, since);
    if (now >= since + options_.forget_time) stopped.insert(member.id);
  }
  return stopped;
}

Task<void> MoveDriver::Run() {
  acted_at_ = home_.clock.Now();
  while (!draining_ && GoesOn(ring_->state())) {
    co_await SleepUntil(home_.executor, home_.clock.Now() + NextPause());
    if (draining_ || !IsItsTurn()) continue;
    acted_at_ = home_.clock.Now();
    const std::shared_ptr<const MoveReports> reports = co_await Gather();
    const StateVersion seen = ring_->version();
    NextSteps next = NextStepsOf(ring_->state(), *reports, AtOnce(*reports));
    const bool gathers = WaitsForMore(next);
    const Departures departures = DeparturesOf(ring_->state(), *reports, FindStopped(*reports));
    if (!departures.to_remove.empty()) co_await Decide(RemoveMembers(departures.to_remove, seen), "MembersRemoved");
    if (!next.ready.empty() && !gathers) {
      stepped_at_ = home_.clock.Now();  // also if the decision fails
      co_await Decide(TakeSteps(std::move(next.ready)), "MovesWentOn");
    }
    if (!departures.to_forget.empty()) co_await Decide(ForgetMembers(departures.to_forget), "MembersForgotten");
  }
  running_ = false;
}

Completion<absl::Status> MoveDriver::Propose(StateChange change) {
  Completion<absl::Status> decided;
  hooks_.propose(std::move(change), options_.decision_time,
                 [decided](const absl::StatusOr<StateVersion>& version) mutable { decided.Set(version.status()); });
  return decided;
}

Task<void> MoveDriver::Decide(StateChange change, const char* event) {
  if (draining_) co_return;
  const absl::Status status = co_await Propose(std::move(change));
  if (status.ok()) {
    home_.tracer.Event(Severity::kInfo, event, {{"version", ring_->version().value()}});
  } else {
    home_.tracer.Event(Severity::kDebug, "TopologyWaits", {{"status", status.ToString()}});
  }
}

std::shared_ptr<MoveDriver::Gathering> MoveDriver::AskOthers() {
  auto gathering = std::make_shared<Gathering>();
  std::vector<MemberId> others = ring_->state().MemberIds();
  std::erase(others, self_);
  gathering->missing = others.size();
  const std::string ask = MoveAsk{ring_->cluster()}.Encode();
  const MonotonicTime deadline = home_.clock.Now() + options_.answer_time;
  for (MemberId other : others) {
    home_.transport.Call(other, ControlRequest{ControlKind::kMoves, ask}, deadline,
                         [gathering, other](const absl::StatusOr<PeerReply>& reply) {
                           const auto* control = reply.ok() ? std::get_if<ControlReply>(&*reply) : nullptr;
                           if (control != nullptr) {
                             absl::StatusOr<MoveReport> report = MoveReport::Decode(control->body);
                             if (report.ok()) gathering->reports->emplace(other, *std::move(report));
                           }
                           if (--gathering->missing == 0) gathering->over.Set(true);
                         });
  }
  if (others.empty()) gathering->over.Set(true);
  return gathering;
}

Task<std::shared_ptr<const MoveReports>> MoveDriver::Gather() {
  const std::shared_ptr<Gathering> gathering = AskOthers();
  co_await gathering->over;
  // This node's own report comes last, so that it is as old as the oldest answer at most.
  gathering->reports->emplace(self_, hooks_.report());
  co_return gathering->reports;
}

void MoveDriver::Look(absl::AnyInvocable<void(MoveProgress)> done) {
  if (draining_) return done(ProgressOf(ring_->state(), {}));
  tasks_.Spawn(RunLook(std::move(done)));
}

Task<void> MoveDriver::RunLook(absl::AnyInvocable<void(MoveProgress)> done) {
  const std::shared_ptr<const MoveReports> reports = co_await Gather();
  MoveProgress progress = ProgressOf(ring_->state(), *reports);
  progress.copies = copies_;
  if (paused_at_.has_value()) {
    progress.paused_for = home_.clock.Now() - *paused_at_;
    progress.paused_longer = paused_before_start_;
  }
  if (begun_.has_value()) {
    progress.time = home_.clock.Now() - *begun_;
    progress.time_left = pace_.TimeLeft(*begun_, home_.clock.Now(), copies_, progress.copies_left);
  }
  done(std::move(progress));
}

}  // namespace henge
