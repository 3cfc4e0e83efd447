// Fits a bucket's R and W to the number of copies of this cluster, and tells the user of each change and each risk.
#pragma once

#include "core/model/ring/cluster_state.h"
#include "henge/admin.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

// Lowers the quorums that the cluster `now` can't meet. If they overlapped in the backup's cluster `then` and don't
// here, gives the bucket majorities.
void FitRestoredQuorums(Context& context, const ClusterState& then, const ClusterState& now, BucketOptions* bucket);

// The same for an export, which doesn't say how many copies its cluster had. The default is assumed. As that may be
// wrong, only a strict bucket gets majorities, and a sloppy one a warning.
void FitImportedQuorums(Context& context, const ClusterState& now, BucketOptions* bucket);

// Warns if the bucket's quorums don't overlap, and it is strict, or the number of copies is about to cause that.
void WarnOfQuorumGap(Context& context, const ClusterState& state, const Bucket& bucket);

}  // namespace henge::cli
