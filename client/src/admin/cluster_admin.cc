// The functions of henge/admin.h that decide about the cluster as a whole.
#include <string>

#include "client/src/admin/admin_call.h"
#include "client/src/calls/wire.h"
#include "core/base/status_macros.h"
#include "henge/admin.h"

namespace henge {
inline namespace v0 {

absl::StatusOr<uint64_t> BootstrapWithout(std::string_view endpoints, const std::vector<std::string>& without,
                                          const AdminOptions& options) {
  v1::BootstrapRequest request;
  for (const std::string& name : without) request.add_without(name);
  HENGE_ASSIGN_OR_RETURN(
      auto reply,
      sdk::AskFirst(endpoints, sdk::AdminMethod<v1::BootstrapRequest, v1::BootstrapReply>(&v1::Admin::Stub::Bootstrap),
                    request, options, sdk::Repeat::kChange));
  if (reply.code() != 0) return sdk::StatusOf(reply.code(), reply.message());
  return reply.state_version();
}

absl::StatusOr<RecoverView> RecoverCluster(std::string_view endpoints, const std::vector<std::string>& survivors,
                                           bool force, const AdminOptions& options) {
  v1::RecoverRequest request;
  for (const std::string& name : survivors) request.add_survivors(name);
  request.set_force(force);
  HENGE_ASSIGN_OR_RETURN(
      auto reply,
      sdk::AskFirst(endpoints, sdk::AdminMethod<v1::RecoverRequest, v1::RecoverReply>(&v1::Admin::Stub::Recover),
                    request, options, sdk::Repeat::kChange));
  if (reply.code() != 0) return sdk::StatusOf(reply.code(), reply.message());
  RecoverView view{.done = reply.done(),
                   .begun = reply.begun(),
                   .cluster = reply.cluster(),
                   .state_version = reply.state_version(),
                   .partitions_lost = reply.partitions_lost(),
                   .partitions_at_risk = reply.partitions_at_risk(),
                   .unconfirmed = {reply.unconfirmed().begin(), reply.unconfirmed().end()}};
  for (const v1::RecoverReply::OfMember& member : reply.members()) {
    view.members.push_back({.name = member.name(),
                            .stays = member.stays(),
                            .disk_replaced = member.disk_replaced(),
                            .owned_before = member.owned_before(),
                            .owned_after = member.owned_after(),
                            .recovering = member.recovering()});
  }
  return view;
}

}  // namespace v0
}  // namespace henge
