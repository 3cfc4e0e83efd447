#include "tools/chaos/cluster/topology_orders.h"

#include <algorithm>
#include <functional>
#include <thread>

#include "absl/strings/str_cat.h"
#include "henge/admin.h"

namespace henge::chaos {
namespace {

using Action = TopologyOrder::Action;

constexpr std::chrono::seconds kAdminPatience{10};
constexpr std::chrono::milliseconds kAskPause{250};
constexpr uint32_t kHeavyWeight = 130;
constexpr int kCommitAttempts = 20;

AdminOptions OptionsFor(const AskedNode& node) { return {kAdminPatience, node.tls}; }

std::string ProgressOf(const PlanView& plan) {
  std::string text = absl::StrCat(plan.members.size(), " members; ", plan.planned, " partitions wait, ", plan.copying,
                                  " are copied, ", plan.ending, " end their move");
  for (const PlanView::OfMember& member : plan.members) {
    if (member.status != "member") absl::StrAppend(&text, "; ", member.name, " is ", member.status);
  }
  for (const PlanView::Wait& wait : plan.waits) {
    absl::StrAppend(&text, "; ", wait.partitions, " wait for ", wait.name, " (", wait.reason, ")");
  }
  return text;
}

absl::Status Await(const AskedNode& node, TimeLimit limit, const std::function<bool(const PlanView&)>& holds) {
  for (;;) {
    const auto plan = GetPlan(node.endpoint, OptionsFor(node));
    if (plan.ok() && holds(*plan)) return absl::OkStatus();
    if (std::chrono::steady_clock::now() >= limit) {
      return absl::DeadlineExceededError(plan.ok() ? ProgressOf(*plan) : plan.status().ToString());
    }
    std::this_thread::sleep_for(kAskPause);
  }
}

}  // namespace

absl::Status OrderMoves(const AskedNode& node, const std::string& heavy, const std::string& leaver) {
  const auto weighed =
      ChangeTopology(node.endpoint, {.action = Action::kSet, .name = heavy, .weight = kHeavyWeight}, OptionsFor(node));
  if (!weighed.ok()) return weighed.status();
  return OrderLeaves(node, {leaver});
}

absl::Status OrderLeaves(const AskedNode& node, const std::vector<std::string>& leavers) {
  for (const std::string& leaver : leavers) {
    const auto leaving = ChangeTopology(node.endpoint, {.action = Action::kLeave, .name = leaver}, OptionsFor(node));
    if (!leaving.ok()) return leaving.status();
  }
  return OrderPlan(node);
}

absl::Status OrderPlan(const AskedNode& node) {
  absl::Status committed;
  for (int attempt = 0; attempt < kCommitAttempts; ++attempt) {
    const auto plan = GetPlan(node.endpoint, OptionsFor(node));
    if (!plan.ok()) return plan.status();
    committed =
        ChangeTopology(node.endpoint, {.action = Action::kCommit, .planned = plan->state_version}, OptionsFor(node))
            .status();
    if (!absl::IsAborted(committed)) return committed;
  }
  return committed;
}

absl::Status AwaitMembers(const AskedNode& node, size_t members, TimeLimit limit) {
  return Await(node, limit, [members](const PlanView& plan) {
    return plan.members.size() == members &&
           std::all_of(plan.members.begin(), plan.members.end(),
                       [](const PlanView::OfMember& member) { return member.status == "member"; });
  });
}

absl::Status AwaitCopies(const AskedNode& node, TimeLimit limit) {
  return Await(node, limit, [](const PlanView& plan) { return plan.copying > 0; });
}

absl::Status AwaitMoved(const AskedNode& node, size_t members, TimeLimit limit) {
  return Await(node, limit, [members](const PlanView& plan) {
    return plan.members.size() == members && plan.planned + plan.copying + plan.ending == 0;
  });
}

}  // namespace henge::chaos
