// Takes out of the replies of henge.v1.Admin all that tells of a bucket in which the caller has no role.
//
// The functions are pure. Figures of the whole node, such as its memory or its disk, stay.
#pragma once

#include "core/model/messages/bucket_sight.h"
#include "core/model/ring/cluster_state.h"
#include "henge/v1/admin.pb.h"

namespace henge {

// Returns `state` as a client with `sight` gets it, before EncodeForClients().
ClusterState WithShownBuckets(const BucketSight& sight, ClusterState state);

void HideBuckets(const BucketSight& sight, const ClusterState& state, v1::RingReply* reply);
void HideBuckets(const BucketSight& sight, const ClusterState& state, v1::NodeStatusReply* reply);
void HideBuckets(const BucketSight& sight, const ClusterState& state, v1::PlanReply* reply);
void HideBuckets(const BucketSight& sight, const ClusterState& state, v1::SitesReply* reply);
void HideBuckets(const BucketSight& sight, const ClusterState& state, v1::BackupsReply* reply);
void HideBuckets(const BucketSight& sight, const ClusterState& state, v1::ConvertBucketReply* reply);

}  // namespace henge
