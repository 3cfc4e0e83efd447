#include "node/frontend/grpc/orders/conversion_call.h"

#include <utility>

#include "node/rpc/status_convert.h"
#include "node/shards/node.h"

namespace henge {
namespace {

// The names of the phases, indexed by ConversionReport::Phase.
constexpr const char* kConversionPhases[] = {"together", "copying", "paused", "spread"};

void ConversionToProto(const absl::StatusOr<ConversionReport>& report, v1::ConvertBucketReply* reply) {
  reply->set_code(static_cast<uint32_t>(report.status().code()));
  reply->set_message(MessageToWire(report.status()));
  if (!report.ok()) return;
  reply->set_phase(kConversionPhases[static_cast<size_t>(report->phase)]);
  reply->set_placement(report->tablets.is_together() ? "together" : "spread");
  reply->set_tablets(report->tablets.CountInWords());
  reply->set_goal_placement(report->goal.is_together() ? "together" : "spread");
  reply->set_goal_tablets(report->goal.CountInWords());
  reply->set_share(static_cast<double>(report->progress.segments) / KeySelection::kSegments);
  reply->set_records(report->progress.records);
  reply->set_behind(report->progress.behind);
  reply->set_waits_for(MessageToWire(absl::UnavailableError(report->progress.waits_for)));
  for (const CrossSlotUse& use : report->crossed) {
    v1::ConvertBucketReply::CrossSlotCommand* const command = reply->add_cross_slot();
    command->set_name(use.command);
    command->set_calls(use.calls);
    command->set_seconds_ago(use.seconds_ago);
  }
  for (const std::string& name : report->silent) reply->add_silent(name);
}

}  // namespace

void ConvertBucketOf(Node& node, const v1::ConvertBucketRequest& request, v1::ConvertBucketReply* reply, Closure done) {
  auto answer = [reply, done = std::move(done)](const absl::StatusOr<ConversionReport>& report) mutable {
    ConversionToProto(report, reply);
    done();
  };
  if (!v1::ConversionAction_IsValid(request.action())) {
    return answer(absl::InvalidArgumentError("unknown action: a conversion can be begun or cancelled"));
  }
  ConversionOrder order{.bucket = request.name(), .placement = request.placement(), .tablets = request.tablets()};
  if (request.action() == v1::CONVERSION_ACTION_BEGIN || request.action() == v1::CONVERSION_ACTION_BEGIN_EXACTLY)
    order.action = ConversionOrder::Action::kBegin;
  if (request.action() == v1::CONVERSION_ACTION_CANCEL) order.action = ConversionOrder::Action::kCancel;
  node.OrderConversion(std::move(order), std::move(answer));
}

}  // namespace henge
