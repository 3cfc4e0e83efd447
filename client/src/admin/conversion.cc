#include "henge/conversion.h"

#include "client/src/admin/admin_call.h"
#include "client/src/calls/wire.h"
#include "core/base/status_macros.h"

namespace henge {
inline namespace v0 {

absl::StatusOr<ConversionView> ConvertBucket(std::string_view endpoints, std::string_view bucket,
                                             ConversionAction action, const AdminOptions& options) {
  return ConvertBucketTo(endpoints, bucket, BucketLayout(), action, options);
}

absl::StatusOr<ConversionView> ConvertBucketTo(std::string_view endpoints, std::string_view bucket,
                                               const BucketLayout& goal, ConversionAction action,
                                               const AdminOptions& options) {
  // A node of release 0.4 ignores `goal`, and always makes one tablet for each hash slot. Only that goal is safe to
  // send to any node.
  const bool suits_any_node =
      (goal.placement.empty() || goal.placement == "spread") && (goal.tablets.empty() || goal.tablets == "per-slot");
  v1::ConvertBucketRequest request;
  request.set_placement(goal.placement);
  request.set_tablets(goal.tablets);
  request.set_name(std::string(bucket));
  if (action == ConversionAction::kBegin)
    request.set_action(suits_any_node ? v1::CONVERSION_ACTION_BEGIN : v1::CONVERSION_ACTION_BEGIN_EXACTLY);
  if (action == ConversionAction::kCancel) request.set_action(v1::CONVERSION_ACTION_CANCEL);
  const sdk::AdminMethod<v1::ConvertBucketRequest, v1::ConvertBucketReply> method = &v1::Admin::Stub::ConvertBucket;
  const sdk::Repeat repeat = action == ConversionAction::kCancel ? sdk::Repeat::kChange : sdk::Repeat::kQuestion;
  HENGE_ASSIGN_OR_RETURN(const v1::ConvertBucketReply reply,
                         sdk::AskFirst(endpoints, method, request, options, repeat));
  const bool knows_no_goals =
      reply.code() == 0 ? reply.placement().empty() : reply.message().starts_with("unknown action");
  if (knows_no_goals && !suits_any_node && action != ConversionAction::kCancel) {
    return absl::UnimplementedError(
        "this conversion needs cluster version 0.5, and the node that was asked runs an earlier henged: install the "
        "same one on all nodes");
  }
  if (reply.code() != 0) return sdk::StatusOf(reply.code(), reply.message());
  ConversionView view{reply.phase(),
                      reply.share(),
                      reply.records(),
                      reply.behind(),
                      reply.waits_for(),
                      {},
                      {reply.silent().begin(), reply.silent().end()}};
  for (const v1::ConvertBucketReply::CrossSlotCommand& command : reply.cross_slot()) {
    view.cross_slot.push_back({command.name(), command.calls(), command.seconds_ago()});
  }
  view.present = {reply.placement(), reply.tablets()};
  view.goal = {reply.goal_placement(), reply.goal_tablets()};
  if (knows_no_goals) {
    view.goal = {.placement = "spread", .tablets = "per-slot"};
    view.present = view.phase == "spread" ? view.goal : BucketLayout{.placement = "together"};
  }
  return view;
}

}  // namespace v0
}  // namespace henge
