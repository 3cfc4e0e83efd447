#include "tests/sim/workloads/join_workload.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/ring/replica_count.h"
#include "membership/topology/lost_member.h"
#include "membership/topology/replica_change.h"
#include "membership/topology/topology_changes.h"

namespace henge::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kDecisionTime = seconds(3);
constexpr Duration kPauseMin = seconds(1), kPauseMax = seconds(4);  // before somebody tries again

}  // namespace

JoinWorkload::JoinWorkload(int joins, uint64_t seed, Duration duration, const TopologyPlace& place,
                           std::function<void()> plan)
    : joins_(joins),
      duration_(duration),
      place_(place),
      plan_(std::move(plan)),
      random_(SimRandom(seed).Split("join workload")) {}

void JoinWorkload::Start() {
  // The first one comes early, so that it gets data in the run.
  for (int i = 0; i < joins_; ++i) After(Duration(0), i == 0 ? duration_ / 3 : duration_, [this] { Join(""); });
  if (joins_ > 0) Tend();
}

void JoinWorkload::Heal() {
  healed_ = true;
  // A member that has left may have come back, and need an operator too.
  if (joins_ == 0) Tend();
}

// ---- Coming in

void JoinWorkload::Join(std::string name) {
  if (healed_ || machines_.size() == kJoinsMax) return;
  machines_.push_back({.name = std::move(name), .disk = MakeBlankDisk(random_, machines_.size())});
  Ask(machines_.size() - 1);
}

void JoinWorkload::Ask(size_t machine) {
  const Machine& one = machines_[machine];
  if (one.admitted) return;
  if (SimNode& seed = AnyNode(); seed.running()) {
    seed.Admit({.token = {}, .member = {.name = one.name}, .store = one.disk.store}, kDecisionTime,
               [this, machine](const absl::StatusOr<Newcomer>& answer) {
                 if (!answer.ok()) return;
                 After(Duration(0), milliseconds(100),
                       [this, machine, member = answer->member] { Begin(machine, member); });
               });
  }
  After(kPauseMin, kPauseMax, [this, machine] { Ask(machine); });
}

void JoinWorkload::OnVersion(const ClusterState& before, const ClusterState& now) {
  for (const Member& member : now.members) {
    if (member.id.value() > place_.nodes.size()) MakeNode(member, now);
    const Member* was = before.FindMember(member.id);
    const bool settled =
        was != nullptr && was->status == MemberStatus::kJoining && member.status == MemberStatus::kMember;
    if (!settled) continue;
    ++joined_;
    After(Duration(0), seconds(1), plan_);
  }
  for (const Member& member : before.members) {
    const bool forgotten = member.status == MemberStatus::kRemoved && now.FindMember(member.id) == nullptr;
    if (!forgotten || !random_.OneIn(2)) continue;
    After(Duration(0), seconds(1), [this, n = member.id.value() - 1, name = member.name] { ComeBack(n, name); });
  }
}

void JoinWorkload::MakeNode(const Member& listed, const ClusterState& state) {
  HENGE_CHECK(listed.id.value() == place_.nodes.size() + 1);
  const auto machine = std::find_if(machines_.begin(), machines_.end(), [&listed](const Machine& one) {
    return one.disk.store == listed.store && !one.listed;
  });
  SimNodeOptions options{.member = listed.id, .state = state, .auto_commit_joins = random_.OneIn(3)};
  if (options.auto_commit_joins) self_serving_.insert(listed.id);
  if (machine != machines_.end()) {
    machine->listed = true;
    options.disk = machine->disk.files;
    return place_.add_node(std::move(options));
  }
  // A late order has listed a machine that is no member any more.
  place_.add_node(std::move(options));
  Lose(place_.nodes.size() - 1);
}

void JoinWorkload::Begin(size_t machine, MemberId member) {
  if (std::exchange(machines_[machine].admitted, true)) return;
  const size_t n = member.value() - 1;
  if (!healed_ && random_.OneIn(6)) return Lose(n);
  place_.start_later(n);
  if (!random_.OneIn(2)) return;
  After(Duration(0), seconds(3), [this, n] {
    if (healed_ || !place_.nodes[n]->running()) return;
    place_.nodes[n]->PowerLoss();
    place_.start_later(n);
  });
}

// ---- Coming back

void JoinWorkload::CheckLeaver(SimNode& leaver, Violations* violations) {
  // A process that a fault ended may be starting again.
  if (!leaver.running() || leaver.hint_figures().hints == 0) return;
  violations->push_back({"P19", absl::StrCat("node ", leaver.member().value(), " has left with hints for others")});
}

void JoinWorkload::ComeBack(size_t n, const std::string& name) {
  SimNode& leaver = *place_.nodes[n];
  if (healed_ || leaver.taken_away()) return;
  // It empties its disk only once it knows that it has left.
  if (!leaver.running() || !leaver.node().door().left()) {
    return After(kPauseMin, kPauseMax, [this, n, name] { ComeBack(n, name); });
  }
  CheckLeaver(leaver, &violations_);
  leaver.TakeAway();
  ++came_back_;
  Join(name);
}

// ---- Members that are lost

void JoinWorkload::Lose(size_t node) {
  SimNode& lost = *place_.nodes[node];
  lost.TakeAway();
  lost_.insert(lost.member());
  After(kPauseMin, kPauseMax, [this, member = lost.member()] { TakeOut(member); });
}

void JoinWorkload::TakeOut(MemberId lost) {
  const RingPtr newest = place_.Newest();
  const Member* listed = newest->state().FindMember(lost);
  if (listed == nullptr) {
    lost_.erase(lost);
    return Join("");
  }
  if (SimNode& node = AnyNode(); node.running()) {
    // Its removal is refused while all others are to leave.
    const ClusterState& state = newest->state();
    const auto stays = [lost](const Member& member) { return member.id != lost && member.MayOwn(); };
    if (std::none_of(state.members.begin(), state.members.end(), stays)) KeepOne(node, state);
    node.ChangeState(RemoveLost(listed->name), kDecisionTime, [](const absl::StatusOr<StateVersion>&) {});
  }
  After(kPauseMin, kPauseMax, [this, lost] { TakeOut(lost); });
}

bool JoinWorkload::LacksCopies() const {
  const RingPtr newest = place_.Newest();
  const ClusterState& state = newest->state();
  const auto may_own =
      std::count_if(state.members.begin(), state.members.end(), [](const Member& member) { return member.MayOwn(); });
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    if (state.owners[p].size() < std::min<size_t>(state.ReplicasOf(PartitionId(p)), may_own)) return true;
  }
  return false;
}

// Whether a member will still commit a plan for its own share. It would do so among the last checks. An operator's plan
// may break rules, a member's plan may not.
bool JoinWorkload::OwesData() const {
  const RingPtr newest = place_.Newest();
  return std::any_of(self_serving_.begin(), self_serving_.end(), [&newest](MemberId id) {
    const Member* member = newest->state().FindMember(id);
    return member != nullptr && member->MayOwn() && (member->is_new || OwnsNothing(newest->state(), id));
  });
}

// ---- The operator who looks after them

// For when too many members are to leave, or too few are left for the N that is asked for.
void JoinWorkload::KeepOne(SimNode& at, const ClusterState& state) {
  std::vector<std::string> leavers;
  for (const Member& member : state.members) {
    if (member.status == MemberStatus::kLeaving) leavers.push_back(member.name);
  }
  if (leavers.empty() && ChangesReplicas(state)) {
    at.ChangeState(SetReplicas(kReplicasDefault), kDecisionTime, [](const absl::StatusOr<StateVersion>&) {});
  }
  if (leavers.empty()) return;
  at.ChangeState(LetStay(leavers[random_.Below(leavers.size())]), kDecisionTime,
                 [](const absl::StatusOr<StateVersion>&) {});
}

void JoinWorkload::Tend() {
  // Moves that turn back may yet leave a new member with nothing.
  if (healed_ && place_.Newest()->state().moves.empty() && IsDone()) return;
  SimNode& node = AnyNode();
  if (node.running() && (LacksCopies() || (healed_ && OwesData()))) {
    const ClusterState& state = node.node().ring()->state();
    absl::StatusOr<TopologyPlan> plan = PlanTopology(state);
    if (!plan.ok()) {
      KeepOne(node, state);
    } else if (plan->copies > 0 || !plan->resized.empty()) {
      node.ChangeState(CommitPlan(*std::move(plan), /*force=*/true), kDecisionTime,
                       [](const absl::StatusOr<StateVersion>&) {});
    }
  }
  After(kPauseMin, kPauseMax, [this] { Tend(); });
}

bool JoinWorkload::IsDone() const {
  const RingPtr newest = place_.Newest();
  const std::vector<Member>& members = newest->state().members;
  return lost_.empty() && !LacksCopies() && !OwesData() &&
         std::all_of(machines_.begin(), machines_.end(), [](const Machine& one) { return one.admitted; }) &&
         std::none_of(members.begin(), members.end(),
                      [](const Member& member) { return member.status == MemberStatus::kJoining; });
}

}  // namespace henge::sim
