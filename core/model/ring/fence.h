// Pure checks of the partition, bucket and cluster that a message names against the cluster state (P32, P33, P34).
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "core/model/ring/record_key.h"
#include "core/model/ring/ring.h"

namespace henge {

// ABORTED if `epoch` is not the partition's, nor that of the step before in its move: one of the two nodes must catch
// up. INVALID_ARGUMENT: no such partition.
absl::Status CheckEpoch(const Ring& ring, PartitionId partition, LayoutEpoch epoch);

// INVALID_ARGUMENT for an empty key and one that is too long for a record with this id.
absl::Status CheckKeyIn(BucketId bucket, std::string_view key);
// The same, and FAILED_PRECONDITION for a dropped bucket, ABORTED for one that this node doesn't know yet.
absl::Status CheckRecordKey(const Ring& ring, const RecordKey& key);

// Whether `from`, which has the cluster id `theirs` and `version` of the cluster state, may speak to a member of
// `state`'s cluster (P32). PERMISSION_DENIED: it has left, or a recovery has given it up; no other error between peers
// has that code. UNAVAILABLE: it may have joined in a version that is later than `state`. FAILED_PRECONDITION: it is a
// survivor that has yet to take over the new id, or no member of this cluster.
absl::Status CheckPeerCluster(const ClusterState& state, ClusterId theirs, MemberId from, StateVersion version = {});

// Whether `from` was a member under the present id of this cluster. It calls until it is refused, and so learns that.
bool IsFormerMember(const ClusterState& state, ClusterId theirs, MemberId from);

// Whether a member's `refusal` to talk is that PERMISSION_DENIED. A proxy before the member, or a stranger that has its
// address, may answer with the same code, and says nothing about this node.
bool SaysGivenUp(const absl::Status& refusal);
// The same, or that the cluster was recovered with this node, which still has the state from before. A survivor whose
// disk was replaced keeps it (P32).
bool ShutsOut(const absl::Status& refusal);
// Whether a member's `refusal` is that UNAVAILABLE: its state is from before this node joined.
bool SaysNotKnownYet(const absl::Status& refusal);

}  // namespace henge
