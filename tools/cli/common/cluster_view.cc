#include "tools/cli/common/cluster_view.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"

namespace henge::cli {
namespace {

// For an endpoint whose answer is only compared.
constexpr std::chrono::milliseconds kCheckTime{500};

// One that doesn't answer may be a member that is down.
bool IsForeign(const std::string& endpoint, const ClusterState& state, AdminOptions options) {
  options.timeout = std::min(options.timeout, kCheckTime);
  const auto encoded = FetchClusterState(endpoint, options);
  if (!encoded.ok()) return false;
  const auto theirs = ClusterState::Decode(encoded->state);
  return theirs.ok() && theirs->origin() != state.origin();
}

std::vector<std::string> EndpointsOf(const Context& context) {
  std::vector<std::string> endpoints = absl::StrSplit(context.flags().endpoints, ',', absl::SkipWhitespace());
  for (std::string& endpoint : endpoints) absl::StripAsciiWhitespace(&endpoint);
  return endpoints;
}

}  // namespace

std::string ForeignEndpoint(const Context& context, const ClusterState& state) {
  const std::vector<std::string> endpoints = EndpointsOf(context);
  if (endpoints.size() < 2) return "";
  for (const std::string& endpoint : endpoints) {
    const bool known = std::any_of(state.members.begin(), state.members.end(),
                                   [&endpoint](const Member& member) { return member.client_address == endpoint; });
    if (!known && IsForeign(endpoint, state, context.ForAdmin())) return endpoint;
  }
  return "";
}

absl::StatusOr<Ring> FetchRing(Context& context) {
  absl::StatusOr<Ring> ring = FetchRingFrom(context.flags().endpoints, context.ForAdmin());
  if (!ring.ok()) return ring;
  const std::string foreign = ForeignEndpoint(context, ring->state());
  if (foreign.empty()) return ring;
  return absl::FailedPreconditionError(absl::StrCat("the endpoints belong to two clusters: ", foreign,
                                                    " is in another one than the node that answered. Name nodes of "
                                                    "one cluster only"));
}

absl::Status CheckOneCluster(Context& context) {
  return EndpointsOf(context).size() < 2 ? absl::OkStatus() : FetchRing(context).status();
}

absl::StatusOr<Ring> FetchRingFrom(const std::string& endpoints, const AdminOptions& options) {
  auto encoded = FetchClusterState(endpoints, options);
  if (absl::IsUnauthenticated(encoded.status()) || absl::IsPermissionDenied(encoded.status()) ||
      absl::IsInvalidArgument(encoded.status()) || absl::IsFailedPrecondition(encoded.status())) {
    return encoded.status();
  }
  if (!encoded.ok()) {
    return absl::Status(
        encoded.status().code(),
        absl::StrCat(encoded.status().message(),
                     ". Is henged running there? Name another node with --endpoint or HENGE_ENDPOINTS"));
  }
  auto state = ClusterState::Decode(encoded->state);
  if (state.ok()) return Ring(*std::move(state));
  return absl::InternalError(absl::StrCat("the node sent a cluster state that this program can't read (",
                                          state.status().message(), "): use a henge of the node's version"));
}

std::vector<Ownership> CountOwnership(const ClusterState& state) {
  std::vector<Ownership> counts(state.members.size());
  auto of = [&](MemberId id) -> Ownership* {
    auto at =
        std::find_if(state.members.begin(), state.members.end(), [&](const Member& member) { return member.id == id; });
    return at == state.members.end() ? nullptr : &counts[static_cast<size_t>(at - state.members.begin())];
  };
  for (const auto& owners : state.owners) {
    for (size_t i = 0; i < owners.size(); ++i) {
      Ownership* count = of(owners[i]);
      if (count == nullptr) continue;
      ++count->owned;
      if (i == 0) ++count->first;
    }
  }
  return counts;
}

std::vector<MemberAnswer> AskMembers(const ClusterState& state, const AdminOptions& options) {
  std::vector<std::future<absl::StatusOr<NodeStatus>>> pending;
  pending.reserve(state.members.size());
  for (const Member& member : state.members) {
    pending.push_back(std::async(std::launch::async, FetchNodeStatus, member.client_address, options));
  }
  const std::vector<Ownership> ownership = CountOwnership(state);
  std::vector<MemberAnswer> answers;
  answers.reserve(pending.size());
  for (size_t i = 0; i < pending.size(); ++i) {
    answers.push_back({&state.members[i], ownership[i], pending[i].get()});
  }
  return answers;
}

uint64_t HintsOf(const NodeStatus& status) {
  uint64_t hints = 0;
  for (const PendingHintsView& pending : status.hints) hints += pending.hints;
  return hints;
}

Json FiguresJson(const NodeStatus& status, std::string_view prefix) {
  Json json = Json::object();
  for (const FigureView& figure : status.figures) {
    if (!figure.name.starts_with(prefix)) continue;
    std::string labels;
    for (const auto& [label, value] : figure.labels) {
      absl::StrAppend(&labels, labels.empty() ? "{" : ",", label, "=\"", value, "\"");
    }
    Json& shown = json[absl::StrCat(figure.name, labels, labels.empty() ? "" : "}")];
    if (figure.kind != FigureView::Kind::kHistogram) {
      shown = figure.value;
      continue;
    }
    shown = {{"count", figure.value}, {"sum", figure.sum}, {"up_to", Json::object()}};
    for (const FigureView::Bucket& bucket : figure.buckets) shown["up_to"][absl::StrCat(bucket.up_to)] = bucket.count;
  }
  return json;
}

Json ReapingWaitJson(const ReapingWaitView& wait) {
  return {{"why", wait.why},
          {"member", wait.member},
          {"target", wait.target},
          {"partitions", wait.partitions},
          {"text", wait.text}};
}

std::string Percent(double part, double whole) {
  return whole > 0 ? absl::StrFormat("%.1f %%", part * 100 / whole) : "-";
}

}  // namespace henge::cli
