#include "node/frontend/grpc/orders/topology_calls.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/cluster_health.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/ring/replica_count.h"
#include "core/model/tablets/split_changes.h"
#include "membership/model/gossip/liveness.h"
#include "membership/topology/lost_member.h"
#include "membership/topology/replica_change.h"
#include "membership/topology/topology_changes.h"
#include "membership/topology/topology_plan.h"
#include "node/peer/peer_hub.h"
#include "node/shards/node.h"

namespace henge {
namespace {

const char* NameOfWait(MoveWait wait) {
  switch (wait) {
    case MoveWait::kSilent:
      return "silent";
    case MoveWait::kSettling:
      return "settling";
    case MoveWait::kCopying:
      return "copying";
    case MoveWait::kGivingUp:
      return "giving-up";
    case MoveWait::kNoRoom:
      return "no-room";
    case MoveWait::kStopped:
      return "stopped";
  }
  return "unknown";
}

void ProgressToProto(const ClusterState& state, const MoveProgress& progress, v1::PlanReply* out) {
  out->set_planned(progress.planned);
  out->set_copying(progress.copying);
  out->set_ending(progress.ending);
  for (const MoveProgress::Wait& wait : progress.waits) {
    v1::PlanReply::Wait* to = out->add_waits();
    to->set_name(state.NameOf(wait.member));
    to->set_reason(NameOfWait(wait.what));
    to->set_partitions(wait.partitions);
  }
  out->set_replicas(state.WantedReplicas());
  for (const auto& [replicas, partitions] : CountByReplicas(state)) {
    if (replicas != state.WantedReplicas()) (*out->mutable_other_replicas())[replicas] = partitions;
  }
  out->set_paused(progress.paused);
  out->set_paused_ms(static_cast<uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(progress.paused_for).count()));
  out->set_paused_longer(progress.paused_longer);
  out->set_copies_begun(progress.copies);
  out->set_copies_left(progress.copies_left);
  out->set_copy_bytes(progress.copy_bytes);
  out->set_short_of_copies(static_cast<uint32_t>(CountShortOfCopies(state)));
  out->set_time_ms(static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(progress.time).count()));
  out->set_left_ms(static_cast<uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(progress.time_left).count()));
}

uint32_t CountReordered(const ClusterState& state, const TopologyPlan& plan) {
  uint32_t count = 0;
  for (size_t p = 0; p < plan.owners.size(); ++p) {
    const PreferenceList& now = state.owners[p];
    const PreferenceList& then = plan.owners[p];
    if (now != then && std::is_permutation(now.begin(), now.end(), then.begin(), then.end())) ++count;
  }
  return count;
}

void PlanToProto(const ClusterState& state, absl::StatusOr<TopologyPlan> plan, const MoveProgress& progress,
                 v1::PlanReply* out) {
  out->set_state_version(state.version.value());
  if (!plan.ok()) {
    out->set_refusal(std::string(plan.status().message()));
    return;
  }
  AddSpace(state, progress.spaces, &*plan);
  out->set_copies(plan->copies);
  out->set_copy_bytes(plan->copy_bytes);
  out->set_reordered(CountReordered(state, *plan));
  out->set_only_tablets(plan->only_tablets);
  for (const std::string& rule : plan->broken_rules) out->add_broken_rules(rule);
  for (const std::string& rule : plan->unkept_rules) out->add_unkept_rules(rule);
  for (const TopologyPlan::OfMember& row : plan->members) {
    const Member* member = state.FindMember(row.id);
    v1::PlanReply::OfMember* to = out->add_members();
    to->set_name(member->name);
    to->set_status(NameOfStatus(member->status));
    to->set_zone(member->zone);
    to->set_weight(member->weight);
    to->set_owned_before(row.owned_before);
    to->set_owned_after(row.owned_after);
    to->set_gains(row.gains);
    to->set_gives(row.gives);
    to->set_share_permille(row.share_permille);
    to->set_holds_up(row.holds_up);
    to->set_gains_bytes(row.gains_bytes);
    to->set_gives_bytes(row.gives_bytes);
    const auto space = progress.spaces.find(row.id);
    if (space == progress.spaces.end()) continue;
    to->set_data_bytes(space->second.data_bytes);
    to->set_room_bytes(space->second.room_bytes);
  }
}

// Refuses `change`, which gives up the member `name`, until gossip has found that member dead. This node may be the
// only one that can't reach it.
StateChange OnlyIfDead(Node& node, std::string name, StateChange change) {
  return [&node, name = std::move(name),
          change = std::move(change)](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    const Member* const member = state.FindMemberByName(name);
    if (member == nullptr || node.gossip().liveness()->Of(member->id) == Liveness::kDead) return change(state);
    return absl::FailedPreconditionError(
        absl::StrCat("this node can't reach ", name, ", but other members may: nothing was changed. If ", name,
                     " is lost, the members find that out within seconds: try again then. Else let it hand over its "
                     "data: 'henge cluster leave ",
                     name, "'"));
  };
}

// `answers`: whether this node reaches the named member.
absl::StatusOr<StateChange> TopologyChangeOf(Node& node, const v1::ChangeTopologyRequest& request,
                                             const ClusterState& state, bool answers) {
  switch (request.action()) {
    case v1::TOPOLOGY_ACTION_SET: {
      MemberSettings settings;
      if (request.has_weight()) settings.weight = request.weight();
      if (request.has_zone()) settings.zone = request.zone();
      return SetMember(request.name(), std::move(settings));
    }
    case v1::TOPOLOGY_ACTION_SET_REPLICAS:
      return SetReplicas(request.replicas());
    case v1::TOPOLOGY_ACTION_LEAVE:
      return LetLeave(request.name());
    case v1::TOPOLOGY_ACTION_STAY:
      return LetStay(request.name());
    case v1::TOPOLOGY_ACTION_ABORT:
      return TurnMovesBack();
    case v1::TOPOLOGY_ACTION_PAUSE:
      return PauseMoves(true);
    case v1::TOPOLOGY_ACTION_RESUME:
      return PauseMoves(false);
    case v1::TOPOLOGY_ACTION_PAUSE_SPLITS:
      return StateChange([](const ClusterState& newest) { return PauseSplits(newest, /*paused=*/true); });
    case v1::TOPOLOGY_ACTION_RESUME_SPLITS:
      return StateChange([](const ClusterState& newest) { return PauseSplits(newest, /*paused=*/false); });
    case v1::TOPOLOGY_ACTION_REMOVE:
      HENGE_RETURN_IF_ERROR(CheckLost(state, request.name(), answers, request.force()));
      return OnlyIfDead(node, request.name(), RemoveLost(request.name()));
    case v1::TOPOLOGY_ACTION_REPLACE:
      if (!answers || request.force()) {
        HENGE_RETURN_IF_ERROR(CheckLost(state, request.name(), answers, request.force()));
      }
      if (request.force()) {
        return OnlyIfDead(node, request.name(), ReplaceMember(request.name(), request.successor(), /*lost=*/true));
      }
      return ReplaceMember(request.name(), request.successor(), /*lost=*/false);
    default:
      return absl::InvalidArgumentError("the request names no change of the topology");
  }
}

absl::StatusOr<TopologyPlan> PlanToCommit(const v1::ChangeTopologyRequest& request, const ClusterState& state,
                                          StateVersion valid_since) {
  const StateVersion planned(request.planned());
  if (planned >= valid_since && planned <= state.version) return PlanTopology(state);
  return absl::AbortedError(absl::StrCat("there is no plan ", request.planned(),
                                         " now: the cluster state is at version ", state.version.value(),
                                         ". Nothing was changed. Look at 'henge cluster plan' again"));
}

// Asks the members for their free space first.
void Commit(Node& node, TopologyPlan plan, bool force, Duration budget, StateProposer::Done done) {
  node.LookAtMoves([&node, ring = node.ring(), plan = std::move(plan), force, budget,
                    done = std::move(done)](const MoveProgress& progress) mutable {
    AddSpace(ring->state(), progress.spaces, &plan);
    node.ChangeState(CommitPlan(std::move(plan), force), budget, std::move(done));
  });
}

// Asks the members for their free space first.
void Replace(Node& node, StateChange change, const v1::ChangeTopologyRequest& request, Duration budget,
             StateProposer::Done done) {
  node.LookAtMoves([&node, ring = node.ring(), change = std::move(change), old = request.name(),
                    next = request.successor(), budget, done = std::move(done)](const MoveProgress& progress) mutable {
    const absl::Status room = CheckRoomToReplace(ring->state(), progress.spaces, old, next);
    if (!room.ok()) return done(room);
    node.ChangeState(std::move(change), budget, std::move(done));
  });
}

}  // namespace

void GetPlanOf(Node& node, v1::PlanReply* reply, Closure done) {
  const RingPtr ring = node.ring();
  reply->set_valid_since(node.plans_valid_since().value());
  node.LookAtMoves(
      [ring, plan = PlanTopology(ring->state()), reply, done = std::move(done)](const MoveProgress& progress) mutable {
        ProgressToProto(ring->state(), progress, reply);
        PlanToProto(ring->state(), std::move(plan), progress, reply);
        done();
      });
}

void GetProgressOf(Node& node, v1::PlanReply* reply, Closure done) {
  node.LookAtMoves([ring = node.ring(), reply, done = std::move(done)](const MoveProgress& progress) mutable {
    ProgressToProto(ring->state(), progress, reply);
    done();
  });
}

void ChangeTopologyOf(Node& node, const PeerHub& peers, const v1::ChangeTopologyRequest& request, Duration budget,
                      StateProposer::Done done) {
  const RingPtr ring = node.ring();
  if (request.action() == v1::TOPOLOGY_ACTION_COMMIT) {
    absl::StatusOr<TopologyPlan> plan = PlanToCommit(request, ring->state(), node.plans_valid_since());
    if (!plan.ok()) return done(plan.status());
    return Commit(node, *std::move(plan), request.force(), budget, std::move(done));
  }
  const Member* member = ring->state().FindMemberByName(request.name());
  const bool answers = member != nullptr && (member->id == node.self() || peers.IsConnected(member->id));
  absl::StatusOr<StateChange> change = TopologyChangeOf(node, request, ring->state(), answers);
  if (!change.ok()) return done(change.status());
  if (request.action() == v1::TOPOLOGY_ACTION_REPLACE) {
    return Replace(node, *std::move(change), request, budget, std::move(done));
  }
  node.ChangeState(*std::move(change), budget, std::move(done));
}

}  // namespace henge
