// The call of henge.v1.Admin that converts a bucket to another placement of its keys, such as from one partition to all
// nodes.
#pragma once

#include "core/runtime/executor.h"
#include "henge/v1/admin.pb.h"

namespace henge {

class Node;

// Serves `request`, from any thread. Fills in `reply` and then runs `done`, within a few seconds.
void ConvertBucketOf(Node& node, const v1::ConvertBucketRequest& request, v1::ConvertBucketReply* reply, Closure done);

}  // namespace henge
