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

}  // namespace

absl::Status CheckClusterOf(const std::shared_ptr<grpc::Channel>& channel, uint64_t cluster, SteadyTime deadline,
                            const Credentials& credentials) {
  HENGE_ASSIGN_OR_RETURN(const ClusterId theirs, OriginAt(channel, deadline, credentials));
  return theirs == ClusterId(cluster) ? absl::OkStatus() : OtherCluster(theirs, ClusterId(cluster));
}

absl::Status CheckOneCluster(const std::vector<std::string>& endpoints, SteadyTime deadline,
                             const Credentials& credentials) {
  if (endpoints.size() == 1) return absl::OkStatus();
  const SteadyTime until = std::min(deadline, SteadyClock::now() + kCheckTime);
  Dials dials(endpoints, until, /*insist_until=*/SteadyTime::min(), credentials);
  std::string first;
  ClusterId cluster;
  for (size_t i = 0; i < endpoints.size(); ++i) {
    const Dials::Dial& node = dials.Next();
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

}  // namespace henge::sdk
