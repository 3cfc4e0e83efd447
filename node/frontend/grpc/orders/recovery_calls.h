// The call of henge.v1.Admin about lost partitions.
#pragma once

#include "core/base/time.h"
#include "core/runtime/executor.h"
#include "henge/v1/admin.pb.h"

namespace henge {

class Node;

// Any thread. `done` runs on the control loop within `budget`, once `reply` is filled in.
void AcknowledgeLossOf(Node& node, Duration budget, v1::AcknowledgeLossReply* reply, Closure done);

}  // namespace henge
