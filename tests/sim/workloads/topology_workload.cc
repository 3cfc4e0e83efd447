#include "tests/sim/workloads/topology_workload.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "membership/topology/move_report.h"
#include "membership/topology/replica_change.h"

namespace henge::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kChangeTimeout = seconds(3);
constexpr Duration kReadingTimeMax = milliseconds(200);  // of an operator who looks at a plan
constexpr Duration kSettleMax = seconds(300);
constexpr Duration kReturnTime = seconds(10);
constexpr uint32_t kWeights[] = {80, 100, 125};
constexpr const char* kZones[] = {"", "east", "west", "north"};

}  // namespace

TopologyWorkload::TopologyWorkload(TopologyWorkloadOptions options, uint64_t seed, Duration duration,
                                   TopologyPlace place)
    : options_(std::move(options)),
      duration_(duration),
      place_(std::move(place)),
      random_(SimRandom(seed).Split("topology")),
      tracer_(place_.scheduler, "world", place_.serious),
      joins_(options_.joins, seed, duration, place_, [this] { Plan(AnyNode()); }) {
  tracer_.ShowLines(place_.show);
}

void TopologyWorkload::Start() {
  joins_.Start();
  // The first orders come early, so that their moves go on among the faults.
  for (int i = 0; i < options_.orders; ++i) {
    place_.scheduler.After(random_.Between(Duration(0), i < 2 ? duration_ / 4 : duration_), [this] { Act(); });
  }
  // No plan can follow while partitions move, so N would seldom fall again without further orders.
  for (int i = 0; options_.changes_replicas && i < options_.orders; ++i) {
    place_.scheduler.After(random_.Between(duration_ / 4, duration_), [this] {
      if (!healed_ && Newest() != nullptr) Tell(AnyNode(), Order::kSetReplicas, "");
    });
  }
  if (!options_.sides_shrink) return;
  place_.scheduler.After(random_.Between(Duration(0), duration_), [this] { ShrinkBothSides(); });
}

TopologyWorkload::Order TopologyWorkload::DrawOrder() {
  if (options_.changes_replicas && random_.OneIn(2)) return Order::kSetReplicas;
  const uint64_t dice = random_.Below(100);
  return dice < 40   ? Order::kWeigh
         : dice < 50 ? Order::kMoveToZone
         : dice < 75 ? Order::kLeave
         : dice < 85 ? Order::kStay
                     : Order::kTurnBack;
}

void TopologyWorkload::Act() {
  const RingPtr ring = Newest();
  if (healed_ || ring == nullptr) return;
  const std::vector<Member>& members = ring->state().members;
  const Order order = DrawOrder();
  Tell(AnyNode(), order, members[random_.Below(members.size())].name);
}

StateChange TopologyWorkload::ChangeOf(Order order, const std::string& name) {
  switch (order) {
    case Order::kWeigh:
      return SetMember(name, {.weight = kWeights[random_.Below(std::size(kWeights))]});
    case Order::kMoveToZone:
      return SetMember(name, {.zone = kZones[random_.Below(std::size(kZones))]});
    case Order::kLeave:
      return LetLeave(name);
    case Order::kStay:
      return LetStay(name);
    case Order::kTurnBack:
      return TurnMovesBack();
    case Order::kSetReplicas: {
      const bool is_raised = Newest()->state().replicas > kReplicasDefault;
      return SetReplicas(kReplicasDefault + (is_raised && !random_.OneIn(4) ? 0 : 1 + random_.Below(2)));
    }
  }
  return nullptr;
}

void TopologyWorkload::Tell(size_t at, Order order, const std::string& name) {
  SimNode& node = *place_.nodes[at];
  if (!node.running()) return;
  node.ChangeState(ChangeOf(order, name), kChangeTimeout,
                   [this, at, order, name](const absl::StatusOr<StateVersion>& version) {
                     if (order == Order::kTurnBack) {
                       turned_back_ += version.ok() ? 1 : 0;
                       return;
                     }
                     if (order == Order::kLeave && version.ok() && !healed_) CopyDiskOf(name);
                     Plan(at);
                   });
}

void TopologyWorkload::CopyDiskOf(const std::string& leaver) {
  const RingPtr newest = Newest();
  const Member* member = newest->state().FindMemberByName(leaver);
  if (member != nullptr && copied_.insert(member->id).second) place_.nodes[member->id.value() - 1]->CopyDisk();
}

void TopologyWorkload::Plan(size_t at) {
  if (healed_ || !place_.nodes[at]->running()) return;
  absl::StatusOr<TopologyPlan> plan = PlanTopology(place_.nodes[at]->node().ring()->state());
  if (!plan.ok() || (plan->copies == 0 && plan->resized.empty())) return;
  place_.scheduler.After(random_.Between(Duration(0), kReadingTimeMax),
                         [this, plan = *std::move(plan)] { Commit(plan); });
}

void TopologyWorkload::Commit(TopologyPlan plan) {
  const size_t at = AnyNode();
  SimNode& node = *place_.nodes[at];
  if (healed_ || !node.running()) return;
  node.ChangeState(CommitPlan(std::move(plan), /*force=*/random_.OneIn(2)), kChangeTimeout,
                   [this, at](const absl::StatusOr<StateVersion>& version) {
                     committed_ += version.ok() ? 1 : 0;
                     if (!absl::IsAborted(version.status())) return;
                     tracer_.Event(Severity::kInfo, "PlanOutdated", {});
                     Plan(at);
                   });
}

// Cuts the members into two sides, and lets each side order the other one to leave.
void TopologyWorkload::ShrinkBothSides() {
  if (healed_ || Newest() == nullptr) return;
  const std::vector<Member> members = Newest()->state().members;
  const size_t half = members.size() / 2;
  std::vector<std::pair<HostId, HostId>> cuts;
  for (size_t a = 0; a < half; ++a) {
    for (size_t b = half; b < members.size(); ++b) {
      const HostId one = HostOf(members[a].id), other = HostOf(members[b].id);
      cuts.insert(cuts.end(), {{one, other}, {other, one}});
    }
  }
  for (const auto& [from, to] : cuts) place_.network.Cut(from, to);
  tracer_.Event(Severity::kInfo, "BothSidesShrink", {});
  for (size_t i = 0; i < members.size(); ++i) {
    const size_t of_other_side = i < half ? half : 0;
    Tell(members[of_other_side].id.value() - 1, Order::kLeave, members[i].name);
  }
  place_.scheduler.After(random_.Between(milliseconds(500), seconds(3)), [this, cuts] {
    if (healed_) return;
    for (const auto& [from, to] : cuts) place_.network.Mend(from, to);
  });
}

// ---- After the heal

bool TopologyWorkload::IsSettled() const {
  const RingPtr ring = Newest();
  if (ring == nullptr || GoesOn(ring->state()) || !place_.watch.MembersAgree() || !joins_.IsDone()) return false;
  const std::vector<Member>& members = ring->state().members;
  return std::all_of(members.begin(), members.end(),
                     [this](const Member& member) { return place_.nodes[member.id.value() - 1]->running(); });
}

RingPtr TopologyWorkload::Settle(Violations* violations) {
  healed_ = true;
  joins_.Heal();
  if (!place_.scheduler.RunUntilTrue([this] { return IsSettled(); }, place_.scheduler.now() + kSettleMax)) {
    violations->push_back({"I17", "partitions still move, or members still join or leave, long after the heal"});
  }
  for (const std::unique_ptr<SimNode>& node : place_.nodes) {
    if (!node->taken_away() && Newest()->state().FindMember(node->member()) == nullptr) SeeOff(*node, violations);
  }
  violations->insert(violations->end(), joins_.violations().begin(), joins_.violations().end());
  return Newest();
}

void TopologyWorkload::SeeOff(SimNode& leaver, Violations* violations) {
  ++left_;
  JoinWorkload::CheckLeaver(leaver, violations);
  if (options_.leavers_return && copied_.contains(leaver.member())) Return(leaver, violations);
  leaver.TakeAway();
}

// Only a member can tell a node that it was removed. A node that knows none is like one that is cut off.
bool TopologyWorkload::KnowsAMember(SimNode& leaver) const {
  const RingPtr newest = Newest();
  const std::vector<MemberId> known = leaver.node().ring()->state().MemberIds();
  return std::any_of(known.begin(), known.end(),
                     [&newest](MemberId id) { return newest->state().FindMember(id) != nullptr; });
}

// Starts the machine as it was when its member was told to leave.
void TopologyWorkload::Return(SimNode& leaver, Violations* violations) {
  if (leaver.running()) leaver.PowerLoss();
  leaver.GoBackToCopy();
  leaver.NoteRemoved();
  returned_.insert(leaver.name());
  tracer_.Event(Severity::kInfo, "RemovedMemberBack", {{"member", uint64_t{leaver.member().value()}}});
  if (!leaver.Start().ok()) return;
  place_.scheduler.RunFor(kReturnTime);
  if (leaver.running() && leaver.node().door().Check().ok() && KnowsAMember(leaver)) {
    violations->push_back({"P19", absl::StrCat("node ", leaver.member().value(),
                                               " was removed, came back with old data, and serves clients")});
  }
  if (leaver.running()) leaver.PowerLoss();
  leaver.Wipe();
}

}  // namespace henge::sim
