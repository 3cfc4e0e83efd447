// The functions of henge/admin.h that plan and move.

#include "client/src/admin/admin_call.h"
#include "client/src/calls/wire.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "henge/admin.h"

namespace henge {
inline namespace v0 {
namespace {

v1::TopologyAction ToWire(TopologyOrder::Action action) {
  switch (action) {
    case TopologyOrder::Action::kSet:
      return v1::TOPOLOGY_ACTION_SET;
    case TopologyOrder::Action::kLeave:
      return v1::TOPOLOGY_ACTION_LEAVE;
    case TopologyOrder::Action::kStay:
      return v1::TOPOLOGY_ACTION_STAY;
    case TopologyOrder::Action::kCommit:
      return v1::TOPOLOGY_ACTION_COMMIT;
    case TopologyOrder::Action::kAbort:
      return v1::TOPOLOGY_ACTION_ABORT;
    case TopologyOrder::Action::kRemove:
      return v1::TOPOLOGY_ACTION_REMOVE;
    case TopologyOrder::Action::kReplace:
      return v1::TOPOLOGY_ACTION_REPLACE;
    case TopologyOrder::Action::kPause:
      return v1::TOPOLOGY_ACTION_PAUSE;
    case TopologyOrder::Action::kResume:
      return v1::TOPOLOGY_ACTION_RESUME;
    case TopologyOrder::Action::kPauseSplits:
      return v1::TOPOLOGY_ACTION_PAUSE_SPLITS;
    case TopologyOrder::Action::kResumeSplits:
      return v1::TOPOLOGY_ACTION_RESUME_SPLITS;
    case TopologyOrder::Action::kSetReplicas:
      return v1::TOPOLOGY_ACTION_SET_REPLICAS;
  }
  return v1::TOPOLOGY_ACTION_UNSPECIFIED;
}

}  // namespace

absl::StatusOr<PlanView> GetPlan(std::string_view endpoints, const AdminOptions& options) {
  HENGE_ASSIGN_OR_RETURN(
      auto reply, sdk::AskFirst(endpoints, sdk::AdminMethod<v1::PlanRequest, v1::PlanReply>(&v1::Admin::Stub::GetPlan),
                                v1::PlanRequest(), options));
  PlanView view{.state_version = reply.state_version(),
                .refusal = reply.refusal(),
                .copies = reply.copies(),
                .broken_rules = {reply.broken_rules().begin(), reply.broken_rules().end()},
                .unkept_rules = {reply.unkept_rules().begin(), reply.unkept_rules().end()},
                .planned = reply.planned(),
                .copying = reply.copying(),
                .ending = reply.ending()};
  for (const v1::PlanReply::OfMember& member : reply.members()) {
    view.members.push_back(
        {.name = member.name(),
         .status = member.status(),
         .zone = member.zone(),
         .weight = member.weight(),
         .owned_before = member.owned_before(),
         .owned_after = member.owned_after(),
         .gains = member.gains(),
         .gives = member.gives(),
         .share_permille = member.share_permille(),
         .data_bytes = member.data_bytes(),
         .room_bytes = member.room_bytes(),
         .holds_up = member.holds_up(),
         // Nodes before release 0.4 tell only the average.
         .gains_bytes = member.gains_bytes() > 0 ? member.gains_bytes() : member.gains() * reply.copy_bytes(),
         .gives_bytes = member.gives_bytes() > 0 ? member.gives_bytes() : member.gives() * reply.copy_bytes()});
  }
  for (const v1::PlanReply::Wait& wait : reply.waits()) {
    view.waits.push_back({.name = wait.name(), .reason = wait.reason(), .partitions = wait.partitions()});
  }
  view.paused = reply.paused();
  view.paused_for = std::chrono::milliseconds(reply.paused_ms());
  view.paused_longer = reply.paused_longer();
  view.copies_begun = reply.copies_begun();
  view.copies_left = reply.copies_left();
  view.copy_bytes = reply.copy_bytes();
  view.time = std::chrono::milliseconds(reply.time_ms());
  view.time_left = std::chrono::milliseconds(reply.left_ms());
  view.short_of_copies = reply.short_of_copies();
  view.reordered = reply.reordered();
  view.only_tablets = reply.only_tablets();
  view.valid_since = reply.valid_since();
  view.replicas = reply.replicas();
  view.other_replicas = {reply.other_replicas().begin(), reply.other_replicas().end()};
  return view;
}

absl::StatusOr<uint64_t> ChangeTopology(std::string_view endpoints, const TopologyOrder& order,
                                        const AdminOptions& options) {
  v1::ChangeTopologyRequest request;
  request.set_action(ToWire(order.action));
  request.set_name(order.name);
  if (order.weight.has_value()) request.set_weight(*order.weight);
  if (order.zone.has_value()) request.set_zone(*order.zone);
  request.set_planned(order.planned);
  request.set_force(order.force);
  request.set_successor(order.successor);
  request.set_replicas(order.replicas);
  HENGE_ASSIGN_OR_RETURN(auto reply, sdk::AskFirst(endpoints,
                                                   sdk::AdminMethod<v1::ChangeTopologyRequest, v1::ChangeTopologyReply>(
                                                       &v1::Admin::Stub::ChangeTopology),
                                                   request, options, sdk::Repeat::kChange));
  const bool is_about_splits =
      order.action == TopologyOrder::Action::kPauseSplits || order.action == TopologyOrder::Action::kResumeSplits;
  if (is_about_splits && reply.code() == static_cast<uint32_t>(absl::StatusCode::kInvalidArgument)) {
    return absl::FailedPreconditionError(
        "nothing was changed, because the node runs a release that splits no tablets: finish the upgrade first");
  }
  // A node that knows the action has no other reason to call a number in this range invalid.
  const bool is_about_replicas = order.action == TopologyOrder::Action::kSetReplicas && order.replicas >= 1 &&
                                 order.replicas <= static_cast<uint32_t>(kReplicasMax);
  if (is_about_replicas && reply.code() == static_cast<uint32_t>(absl::StatusCode::kInvalidArgument)) {
    return absl::FailedPreconditionError(
        "nothing was changed, because the node runs a release before 0.6, which can't change the number of copies: "
        "finish the upgrade first");
  }
  if (reply.code() != 0) return sdk::StatusOf(reply.code(), reply.message());
  return reply.state_version();
}

}  // namespace v0
}  // namespace henge
