#include "henge/conversion.h"

#include "client/src/admin/admin_call.h"
#include "client/src/calls/wire.h"
#include "core/base/status_macros.h"

namespace henge {
inline namespace v0 {

absl::StatusOr<ConversionView> ConvertBucket(std::string_view endpoints, std::string_view bucket,
                                             ConversionAction action, const AdminOptions& options) {
  v1::ConvertBucketRequest request;
  request.set_name(std::string(bucket));
  if (action == ConversionAction::kBegin) request.set_action(v1::CONVERSION_ACTION_BEGIN);
  if (action == ConversionAction::kCancel) request.set_action(v1::CONVERSION_ACTION_CANCEL);
  const sdk::AdminMethod<v1::ConvertBucketRequest, v1::ConvertBucketReply> method = &v1::Admin::Stub::ConvertBucket;
  const sdk::Repeat repeat = action == ConversionAction::kCancel ? sdk::Repeat::kChange : sdk::Repeat::kQuestion;
  HENGE_ASSIGN_OR_RETURN(const v1::ConvertBucketReply reply,
                         sdk::AskFirst(endpoints, method, request, options, repeat));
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
  return view;
}

}  // namespace v0
}  // namespace henge
