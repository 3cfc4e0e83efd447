// The change of a bucket on the connections of a Client.
#pragma once

#include "absl/status/statusor.h"
#include "client/src/transport/engine.h"
#include "henge/v1/admin.pb.h"

namespace henge::sdk {

// Blocks until a node has decided, or until the deadline. Must not run on an IO thread.
absl::StatusOr<v1::ChangeBucketReply> ChangeBucketThrough(Engine& engine, const v1::ChangeBucketRequest& request,
                                                          SteadyTime deadline);

}  // namespace henge::sdk
