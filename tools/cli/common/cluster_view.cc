#include "tools/cli/common/cluster_view.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "client/src/admin/no_relay.h"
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

bool IsOf(const NodeStatus& status, const ClusterState& state, const Member& member) {
  return status.name == member.name && status.cluster == state.cluster.value();
}

MemberAnswer AskOneMember(const ClusterState& state, const Member& member, Ownership ownership,
                          const AdminOptions& any) {
  const AdminOptions options = ForMember(any, state.origin(), member.id);
  MemberAnswer answer{&member, ownership, FetchNodeStatus(member.client_address, options)};
  if (!answer.status.ok() || !answer.status->relay.empty() || IsOf(*answer.status, state, member)) return answer;
  answer.stranger = MemberAnswer::Stranger{answer.status->name, answer.status->cluster};
  if (absl::StatusOr<NodeStatus> own = FetchNodeStatus("", options); own.ok()) answer.status = std::move(own);
  return answer;
}

// Nodes before release 0.7 pass no question on, but each tells of itself, and whom it reaches. It is asked only now,
// so that it has had time to notice a member that hangs.
void AskWitness(const ClusterState& state, const AdminOptions& options, std::vector<MemberAnswer>* answers) {
  const auto is_unasked = [](const MemberAnswer& answer) { return sdk::HadNoRelay(answer.status.status()); };
  if (std::ranges::none_of(*answers, is_unasked)) return;
  absl::StatusOr<NodeStatus> witness = FetchNodeStatus(options.relays, options);
  if (!witness.ok() || witness->cluster != state.cluster.value()) return;
  witness->relay = options.relays;
  for (MemberAnswer& answer : *answers) {
    if (!is_unasked(answer)) continue;
    if (IsOf(*witness, state, *answer.member)) {
      answer.status = *witness;
    } else if (answer.member->status != MemberStatus::kRemoved && ReachesMember(*witness, answer.member->id)) {
      answer.seen_by = witness->name;
    }
  }
}

}  // namespace

std::vector<std::string> EndpointsOf(const Context& context) {
  std::vector<std::string> endpoints = absl::StrSplit(context.flags().endpoints, ',', absl::SkipWhitespace());
  for (std::string& endpoint : endpoints) absl::StripAsciiWhitespace(&endpoint);
  return endpoints;
}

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

AdminOptions ForMember(AdminOptions options, ClusterId origin, MemberId member) {
  options.member = {.id = member.value(), .origin = origin.value()};
  return options;
}

bool ReachesMember(const NodeStatus& status, MemberId member) {
  return std::ranges::any_of(status.peers, [member](const PeerView& peer) {
    return peer.member == member.value() && peer.connected && peer.liveness == "alive";
  });
}

std::vector<MemberAnswer> AskMembers(const ClusterState& state, const AdminOptions& options) {
  const std::vector<Ownership> ownership = CountOwnership(state);
  std::vector<std::future<MemberAnswer>> pending;
  pending.reserve(state.members.size());
  for (size_t i = 0; i < state.members.size(); ++i) {
    pending.push_back(std::async(std::launch::async,
                                 [&, i] { return AskOneMember(state, state.members[i], ownership[i], options); }));
  }
  std::vector<MemberAnswer> answers;
  answers.reserve(pending.size());
  for (std::future<MemberAnswer>& answer : pending) answers.push_back(answer.get());
  AskWitness(state, options, &answers);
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
