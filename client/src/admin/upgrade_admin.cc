#include "client/src/admin/upgrade_admin.h"

#include "client/src/admin/admin_call.h"
#include "client/src/calls/wire.h"
#include "core/base/status_macros.h"

namespace henge {
namespace sdk {

UpgradeView UpgradeOf(const v1::UpgradeProgress& progress) {
  UpgradeView view{.release = progress.release(),
                   .next = progress.next(),
                   .held_by = {progress.held_by().begin(), progress.held_by().end()}};
  if (progress.has_left_ms()) view.left = std::chrono::milliseconds(progress.left_ms());
  return view;
}

}  // namespace sdk

inline namespace v0 {
namespace {

v1::UpgradeAction UpgradeActionOf(UpgradeOrder order) {
  switch (order) {
    case UpgradeOrder::kHold:
      return v1::UPGRADE_ACTION_HOLD;
    case UpgradeOrder::kResume:
      return v1::UPGRADE_ACTION_RESUME;
    case UpgradeOrder::kFinish:
      return v1::UPGRADE_ACTION_FINISH;
    case UpgradeOrder::kLook:
      break;
  }
  return v1::UPGRADE_ACTION_UNSPECIFIED;
}

}  // namespace

absl::StatusOr<UpgradeView> OrderUpgrade(std::string_view endpoints, UpgradeOrder order, const AdminOptions& options) {
  v1::UpgradeRequest request;
  request.set_action(UpgradeActionOf(order));
  HENGE_ASSIGN_OR_RETURN(
      auto reply,
      sdk::AskFirst(endpoints, sdk::AdminMethod<v1::UpgradeRequest, v1::UpgradeReply>(&v1::Admin::Stub::OrderUpgrade),
                    request, options, order == UpgradeOrder::kLook ? sdk::Repeat::kQuestion : sdk::Repeat::kChange));
  if (reply.code() != 0) return sdk::StatusOf(reply.code(), reply.message());
  return sdk::UpgradeOf(reply.progress());
}

}  // namespace v0
}  // namespace henge
