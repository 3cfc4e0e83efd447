#include "tools/autoscale/policy.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"

namespace henge::autoscale {
namespace {

// The looks of a window lie in memory.
constexpr int kLooksMax = 1000;

// With 100 %, no load would ever be too high.
bool IsTarget(double share) { return share > 0 && share < 1; }

absl::Status CheckTargets(const Policy& policy) {
  if (!policy.cpu && !policy.requests && !policy.disk && !policy.p99) {
    return absl::InvalidArgumentError("there is no target: give --cpu, --requests, --disk, --p99 or several of them");
  }
  if (policy.cpu && !IsTarget(*policy.cpu)) {
    return absl::InvalidArgumentError("--cpu must be above 0 % and below 100 %: no node can use more than it may");
  }
  if (policy.cores && !(*policy.cores > 0)) {
    return absl::InvalidArgumentError("--cores must be above 0: give the cores that are reserved for each node");
  }
  if (policy.disk && !IsTarget(*policy.disk)) {
    return absl::InvalidArgumentError("--disk must be above 0 % and below 100 %: no disk can be fuller");
  }
  if (policy.requests && !(*policy.requests > 0)) {
    return absl::InvalidArgumentError("--requests must be above 0: every load would call for another node");
  }
  return absl::OkStatus();
}

}  // namespace

std::optional<uint32_t> NumberInName(const Policy& policy, const std::string& name) {
  absl::string_view rest = name;
  uint32_t number = 0;
  if (!absl::ConsumePrefix(&rest, policy.name_prefix) || !absl::SimpleAtoi(rest, &number)) return std::nullopt;
  return number;
}

absl::Status CheckPolicy(const Policy& policy) {
  HENGE_RETURN_IF_ERROR(CheckTargets(policy));
  if (policy.nodes_max == 0) {
    return absl::InvalidArgumentError("--nodes-max is missing: say how many nodes you are willing to pay for");
  }
  if (policy.nodes_min > policy.nodes_max) {
    return absl::InvalidArgumentError(absl::StrCat("--nodes-min ", policy.nodes_min, " is above --nodes-max ",
                                                   policy.nodes_max, ": no number of nodes fits both"));
  }
  if (!(policy.hysteresis > 0 && policy.hysteresis < 1)) {
    return absl::InvalidArgumentError(
        "--hysteresis must be above 0 % and below 100 %: with 0 % a node would come and go at the same load, with "
        "100 % none would ever go");
  }
  if (policy.window < policy.interval) {
    return absl::InvalidArgumentError(
        "--window is shorter than --interval: it would hold no two looks at the cluster to compare");
  }
  if (policy.window / policy.interval > kLooksMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("--window holds more than ", kLooksMax, " looks at the cluster: give a longer --interval"));
  }
  if (policy.patience < policy.interval) {
    return absl::InvalidArgumentError(
        "--scale-timeout is shorter than --interval: a new node would be late before anybody looks for it");
  }
  return absl::OkStatus();
}

absl::Status CheckPolicyFor(const Policy& policy, uint32_t replicas) {
  const uint32_t least = policy.nodes_min == 0 ? policy.nodes_max : std::min(policy.nodes_min, policy.nodes_max);
  if (least >= replicas) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(policy.nodes_min == 0 ? "--nodes-max " : "--nodes-min ", least, " is below the ", replicas,
                   " replicas of each key, and every replica needs a node of its own: give at least ", replicas));
}

}  // namespace henge::autoscale
