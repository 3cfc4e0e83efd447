// Takes out of another member's reply what this node would not show to the client. That member may have no access file
// yet, or have answered as to a peer.
//
// A value, which keeps no reference to the caller. Any thread.
#pragma once

#include "absl/status/status.h"
#include "core/model/messages/bucket_sight.h"
#include "core/model/ring/cluster_state.h"
#include "henge/v1/admin.pb.h"
#include "node/frontend/grpc/hot_key_report.h"
#include "node/shards/door.h"

namespace henge {

class ReplyFilter {
 public:
  ReplyFilter(const Door& door, const Caller& caller);

  // `state` is that of this node. An error if the reply can't be read.
  absl::Status Apply(const ClusterState& state, const v1::ClusterStateRequest& request,
                     v1::ClusterStateReply* reply) const;
  absl::Status Apply(const ClusterState& state, const v1::NodeStatusRequest& request, v1::NodeStatusReply* reply) const;
  absl::Status Apply(const ClusterState& state, const v1::BackupsRequest& request, v1::BackupsReply* reply) const;

  // A client with the role for one of these calls may see all of its reply.
  static absl::Status Apply(const ClusterState&, const v1::CompareReplicasRequest&, v1::CompareReplicasReply*) {
    return absl::OkStatus();
  }
  static absl::Status Apply(const ClusterState&, const v1::BackupRequest&, v1::BackupReply*) {
    return absl::OkStatus();
  }
  static absl::Status Apply(const ClusterState&, const v1::DiagnoseRequest&, v1::DiagnoseReply*) {
    return absl::OkStatus();
  }

 private:
  BucketSight sight_;
  BucketFilter readable_;
};

}  // namespace henge
