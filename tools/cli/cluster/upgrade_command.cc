#include "tools/cli/cluster/upgrade_command.h"

#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "tools/cli/common/cluster_version.h"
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

absl::StatusOr<UpgradeView> OrderAtEndpoint(Context& context, UpgradeOrder order) {
  auto upgrade = OrderUpgrade(context.flags().endpoints, order, context.ForAdmin());
  // A script ends each upgrade so, also one to a release without new formats.
  if (order == UpgradeOrder::kFinish && absl::IsFailedPrecondition(upgrade.status()) && CheckOneCluster(context).ok()) {
    auto now = OrderUpgrade(context.flags().endpoints, UpgradeOrder::kLook, context.ForAdmin());
    if (now.ok() && now->next.empty()) return now;
  }
  return upgrade;
}

// A node of a release before 0.7 answers only for its own program. So if it knows of no upgrade, a member that does
// gets the order too, and answers instead. A repeated order does no harm. Only a resume may end a hold for good, so it
// is sent only where it is sure to be taken.
absl::StatusOr<UpgradeView> OrderForCluster(Context& context, UpgradeOrder order) {
  const bool resumes = order == UpgradeOrder::kResume;
  HENGE_ASSIGN_OR_RETURN(const UpgradeView upgrade, OrderAtEndpoint(context, resumes ? UpgradeOrder::kLook : order));
  const ReleaseLevel level = LevelOfRelease(upgrade.release).value_or(kKnownLevels.newest);
  if (!upgrade.next.empty() || level == kKnownLevels.newest) return resumes ? OrderAtEndpoint(context, order) : upgrade;
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  std::vector<MemberId> silent;
  for (const MemberAnswer& answer : AskMembers(ring.state(), context.ForAdmin())) {
    if (answer.member->status == MemberStatus::kRemoved) continue;
    if (!answer.status.ok()) {
      silent.push_back(answer.member->id);
    } else if (LevelOfRelease(answer.status->version).value_or(kKnownLevels.newest) > level) {
      // If only another node reaches the member, its status is the best answer. No upgrade ends beside the former
      // release.
      if (!answer.status->relay.empty()) return resumes ? OrderAtEndpoint(context, order) : answer.status->upgrade;
      return OrderUpgrade(answer.member->client_address, order, context.ForAdmin());
    }
  }
  if (silent.empty()) return resumes ? OrderAtEndpoint(context, order) : upgrade;
  const std::string doubt = absl::StrCat("no answer from ", ring.state().NamesOf(silent),
                                         ", where a later release than ", upgrade.release, " may be installed");
  if (order == UpgradeOrder::kFinish) {
    return absl::FailedPreconditionError(
        absl::StrCat("the upgrade can't end yet: ", doubt, ". Repeat the command once all members answer"));
  }
  if (resumes) {
    return absl::UnavailableError(
        absl::StrCat("nothing was changed: ", doubt, ". Repeat the command once all members answer"));
  }
  context.Say(doubt);
  return upgrade;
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
  const absl::StatusOr<UpgradeView> upgrade = OrderForCluster(context, *order);
  if (!upgrade.ok()) return context.Fail(upgrade.status());
  // The cluster was two releases behind, and only the first step was possible.
  if (*order == UpgradeOrder::kFinish && !upgrade->next.empty()) {
    return context.Fail(absl::FailedPreconditionError(UpgradeText(*upgrade)));
  }
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(UpgradeJson(*upgrade)) << '\n';
  } else {
    context.out() << UpgradeText(*upgrade) << '\n';
  }
  return ExitCode::kOk;
}

}  // namespace henge::cli
