#include "client/src/admin/admin_call.h"

#include <algorithm>

#include "client/src/transport/other_cluster.h"
#include "core/model/messages/cluster_header.h"
#include "core/model/ring/cluster_state.h"

namespace henge::sdk {
namespace {

// For nodes that connect slowly or not at all. The change itself then waits for one as long as it may.
constexpr SteadyDuration kCheckTime = std::chrono::milliseconds(500);

absl::StatusOr<ClusterId> OriginAt(const std::shared_ptr<grpc::Channel>& channel, SteadyTime deadline,
                                   const Credentials& credentials) {
  grpc::ClientContext context;
  context.set_deadline(ToGprTime(deadline));
  credentials.Show(&context);
  v1::ClusterStateReply reply;
  HENGE_RETURN_IF_ERROR(
      FromGrpc(v1::Admin::NewStub(channel)->GetClusterState(&context, v1::ClusterStateRequest(), &reply)));
  HENGE_ASSIGN_OR_RETURN(const ClusterState state, ClusterState::Decode(reply.state()));
  return state.origin();
}

// FAILED_PRECONDITION if the node belongs to another cluster than `cluster`, or the reason why it can't tell. Nodes
// don't check that for calls of operators, so the client asks first, on the connection that the call will use.
absl::Status CheckClusterOf(const std::shared_ptr<grpc::Channel>& channel, uint64_t cluster, SteadyTime deadline,
                            const Credentials& credentials) {
  HENGE_ASSIGN_OR_RETURN(const ClusterId theirs, OriginAt(channel, deadline, credentials));
  return theirs == ClusterId(cluster) ? absl::OkStatus() : OtherCluster(theirs, ClusterId(cluster));
}

// FAILED_PRECONDITION if the endpoints that can be reached belong to different clusters. A change would else be made in
// one of them, by chance.
absl::Status CheckOneCluster(const std::vector<std::string>& endpoints, SteadyTime deadline,
                             const Credentials& credentials) {
  if (endpoints.size() == 1) return absl::OkStatus();
  const SteadyTime until = std::min(deadline, SteadyClock::now() + kCheckTime);
  Dials dials(endpoints, until, /*insist_until=*/SteadyTime::min(), credentials);
  std::string first;
  ClusterId cluster;
  for (size_t i = 0; i < endpoints.size(); ++i) {
    const Dials::Dial& node = dials.Next();
    if (node.channel == nullptr) continue;
    const absl::StatusOr<ClusterId> origin = OriginAt(node.channel, until, credentials);
    if (!origin.ok()) continue;
    if (first.empty()) {
      first = node.endpoint;
      cluster = *origin;
    } else if (*origin != cluster) {
      return absl::FailedPreconditionError(
          absl::StrCat("the endpoints belong to two clusters: ", first, " to ", ClusterHeaderValue(cluster), ", ",
                       node.endpoint, " to ", ClusterHeaderValue(*origin), ". Name nodes of one cluster only"));
    }
  }
  return absl::OkStatus();
}

}  // namespace

SteadyTime InsistUntil(Repeat repeat, SteadyTime deadline) {
  return repeat == Repeat::kChange ? std::min(deadline, SteadyClock::now() + kInsistence) : SteadyTime::min();
}

Attempt AskNode(const Dials::Dial& node, const AdminCall& call, uint64_t cluster, SteadyTime deadline,
                const Credentials& credentials) {
  if (node.channel == nullptr) return {node.unfound};
  const bool connected = node.connected();
  if (cluster != 0) {
    if (absl::Status ours = CheckClusterOf(node.channel, cluster, deadline, credentials); !ours.ok()) return {ours};
  }
  grpc::ClientContext context;
  context.set_deadline(ToGprTime(deadline));
  credentials.Show(&context);
  return {FromGrpc(call.send(node.channel, &context)), connected || cluster != 0};
}

absl::Status AskInTurn(std::string_view endpoints, const AdminCall& call, const AdminOptions& options) {
  HENGE_ASSIGN_OR_RETURN(auto list, ParseEndpoints(endpoints));
  HENGE_ASSIGN_OR_RETURN(const Credentials credentials, CredentialsOf(options.tls, options.token_file, options.token));
  const SteadyTime deadline = SteadyClock::now() + options.timeout;
  const bool is_change = call.repeat == Repeat::kChange;
  if (is_change && options.cluster == 0) HENGE_RETURN_IF_ERROR(CheckOneCluster(list, deadline, credentials));
  Dials dials(list, deadline, InsistUntil(call.repeat, deadline), credentials);
  std::vector<std::string> errors;
  absl::StatusCode code = absl::StatusCode::kUnavailable;
  for (size_t left = list.size(); left > 0; --left) {
    const Dials::Dial& node = dials.Next();
    const SteadyTime now = SteadyClock::now();
    const bool shares = node.connected() && left > 1 && !is_change;
    const auto [why, sent] =
        AskNode(node, call, options.cluster, shares ? now + (deadline - now) / 2 : deadline, credentials);
    if (why.ok()) return why;
    code = why.code();
    errors.push_back(absl::StrCat(node.endpoint, ": ", why.message()));
    if (is_change && sent && (absl::IsDeadlineExceeded(why) || absl::IsUnavailable(why))) break;
  }
  const std::string joined = absl::StrJoin(errors, "; ");
  return {code, absl::StrCat(joined, AdviceOn(joined, credentials.tls))};
}

}  // namespace henge::sdk
