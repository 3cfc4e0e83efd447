#include "henge/losses.h"

#include "client/src/admin/admin_call.h"
#include "client/src/calls/wire.h"
#include "core/base/status_macros.h"

namespace henge {
inline namespace v0 {

absl::StatusOr<AcknowledgedLoss> AcknowledgeLoss(std::string_view endpoints, const AdminOptions& options) {
  const sdk::AdminMethod<v1::AcknowledgeLossRequest, v1::AcknowledgeLossReply> method =
      &v1::Admin::Stub::AcknowledgeLoss;
  HENGE_ASSIGN_OR_RETURN(const v1::AcknowledgeLossReply reply,
                         sdk::AskFirst(endpoints, method, v1::AcknowledgeLossRequest(), options, sdk::Repeat::kChange));
  AcknowledgedLoss loss{.members = {}, .partitions = {reply.partitions().begin(), reply.partitions().end()}};
  for (const v1::AcknowledgeLossReply::OfMember& member : reply.members()) {
    loss.members.push_back({.name = member.name(),
                            .status = sdk::StatusOf(member.code(), member.message()),
                            .partitions = member.partitions()});
  }
  return loss;
}

}  // namespace v0
}  // namespace henge
