// The right that each request of henge.v1.Admin needs.
//
// A client that only looks at the cluster has to be known. A request that shows data or changes something needs a role.
#pragma once

#include <grpcpp/server_context.h>

#include "core/model/messages/access_rules.h"
#include "henge/v1/admin.pb.h"
#include "membership/state/state_change.h"
#include "node/frontend/grpc/call_identity.h"
#include "node/shards/door.h"

namespace henge {

Need NeedOf(const v1::RingRequest& request);
Need NeedOf(const v1::ClusterStateRequest& request);
Need NeedOf(const v1::NodeStatusRequest& request);  // for the whole status
Need NeedOf(const v1::CompareReplicasRequest& request);
Need NeedOf(const v1::ExplainRequest& request);
Need NeedOf(const v1::ChangeBucketRequest& request);
Need NeedOf(const v1::BootstrapRequest& request);
Need NeedOf(const v1::RecoverRequest& request);
Need NeedOf(const v1::PlanRequest& request);
Need NeedOf(const v1::ChangeTopologyRequest& request);
Need NeedOf(const v1::BackupRequest& request);
Need NeedOf(const v1::BackupsRequest& request);
Need NeedOf(const v1::DiagnoseRequest& request);
Need NeedOf(const v1::UpgradeRequest& request);
Need NeedOf(const v1::AcknowledgeLossRequest& request);
Need NeedOf(const v1::ConvertBucketRequest& request);
Need NeedOf(const v1::SitesRequest& request);

// As RefuseCall(), for each request that has a rule here.
template <class Request>
grpc::ServerUnaryReactor* Refuse(const Door& door, grpc::CallbackServerContext* context, const Request& request) {
  return RefuseCall(door, context, NeedOf(request));
}

// `change` is that of a request which Refuse() has let pass. Database numbers and the sharing of buckets may change
// until it is decided. So the result checks the roles that depend on those, in each state that it is given.
// `door` must outlive it.
StateChange WithinRights(const Door& door, const grpc::CallbackServerContext& context,
                         const v1::ChangeBucketRequest& request, StateChange change);

// Whether the client may see the whole status of a node. Supervisors have no credentials: everybody may see the rest,
// which says whether the node serves.
bool MaySeeStatus(const Door& door, const Caller& caller);
void KeepHealth(v1::NodeStatusReply* status);

}  // namespace henge
