#include "tools/cli/cluster/upgrade_command.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

std::optional<UpgradeOrder> UpgradeOrderNamed(const std::string& name) {
  if (name == "hold") return UpgradeOrder::kHold;
  if (name == "resume") return UpgradeOrder::kResume;
  if (name == "finish") return UpgradeOrder::kFinish;
  return std::nullopt;
}

}  // namespace

std::string UpgradeText(const UpgradeView& upgrade) {
  const std::string works = absl::StrCat("cluster version ", upgrade.release);
  if (upgrade.next.empty()) return absl::StrCat(works, ": its members know no newer formats");
  if (!upgrade.held_by.empty()) {
    return absl::StrCat(works, ". The upgrade to ", upgrade.next, " waits: ", absl::StrJoin(upgrade.held_by, "; "));
  }
  if (!upgrade.left.has_value()) {
    return absl::StrCat(works, ". The upgrade to ", upgrade.next,
                        " waits until all members have reported their release");
  }
  return absl::StrCat(works, ". All members have ", upgrade.next, ", which becomes the cluster version in ",
                      HumanDuration(static_cast<double>(upgrade.left->count()) / 1e3),
                      ". After that none of them can go back. 'henge cluster upgrade hold' gives more time, and "
                      "'henge cluster upgrade finish' ends the wait");
}

Json UpgradeJson(const UpgradeView& upgrade) {
  Json json = {{"release", upgrade.release}, {"next", upgrade.next}, {"held_by", upgrade.held_by}};
  json["left_ms"] = upgrade.left.has_value() ? Json(upgrade.left->count()) : Json(nullptr);
  return json;
}

ExitCode RunUpgrade(Context& context, const std::string& step) {
  const std::optional<UpgradeOrder> order = step.empty() ? UpgradeOrder::kLook : UpgradeOrderNamed(step);
  if (!order.has_value()) {
    return context.UsageError("usage: henge cluster upgrade [hold|resume|finish]");
  }
  if (*order == UpgradeOrder::kLook) {
    if (const absl::Status one = CheckOneCluster(context); !one.ok()) return context.Fail(one);
  }
  auto upgrade = OrderUpgrade(context.flags().endpoints, *order, context.ForAdmin());
  // A script ends each upgrade so, also one to a release without new formats.
  if (*order == UpgradeOrder::kFinish && absl::IsFailedPrecondition(upgrade.status()) &&
      CheckOneCluster(context).ok()) {
    auto now = OrderUpgrade(context.flags().endpoints, UpgradeOrder::kLook, context.ForAdmin());
    if (now.ok() && now->next.empty()) upgrade = std::move(now);
  }
  if (!upgrade.ok()) return context.Fail(upgrade.status());
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(UpgradeJson(*upgrade)) << '\n';
  } else {
    context.out() << UpgradeText(*upgrade) << '\n';
  }
  return ExitCode::kOk;
}

}  // namespace henge::cli
